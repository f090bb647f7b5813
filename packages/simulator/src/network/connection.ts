import type { MemberId } from '@quorate/raft';
import { areOfOtherTimelines, type Peer, timelineHandshakeOf } from '@quorate/replica';
import { hostOfUrl, urlOfHost } from './host-url.ts';
import type { Endpoint, Parcel, Wire } from './wire.ts';

/** If more parcels than this are in flight on a connection, the sender's queue counts as full. */
const inFlightMaxParcels = 8192;
/** The time after which TCP gives up on unacknowledged data, and the pause between attempts to connect. */
const giveUpMinMs = 800;
const giveUpMaxMs = 4000;
const reconnectMinMs = 10;
const reconnectMaxMs = 400;
/** The pause after a refused connection, as in the server's transport. */
const refusedRetryMs = 10_000;

type State =
  /** The process is connecting to the member. */
  | { readonly kind: 'connecting' }
  | {
      readonly kind: 'open';
      readonly peer: Endpoint;
      /** Later messages do not arrive before this time, except those that are reordered on purpose. */
      lastArrivalUs: number;
      /** The connection breaks at this time, so messages that would arrive later are lost. */
      lostAfterUs: number;
      /** Messages on a blocked path. They arrive when the path opens, unless TCP gives up first. */
      held: (readonly Parcel[])[];
      givesUp: boolean;
    }
  | { readonly kind: 'closed' };

/** Commands and calls must not be duplicated, because the transport promises to deliver them at most once. */
const atMostOnce: ReadonlySet<Parcel['type']> = new Set([
  'forwarded-proposals',
  'proposals-refused',
  'call',
  'answer',
]);

/** A connection from a process to a member, for messages in one direction. It reconnects until it is closed. */
export class Connection {
  readonly from: Endpoint;
  readonly to: MemberId;
  /** The number of the member's host, from 0. */
  readonly toHost: number;
  readonly #wire: Wire;
  #state: State = { kind: 'connecting' };
  #inFlight = 0;
  #tellsUnreachable = false;
  #cancelAttempt: () => void = () => undefined;

  constructor(wire: Wire, from: Endpoint, to: Peer) {
    this.#wire = wire;
    this.from = from;
    this.to = to.id;
    this.toHost = hostOfUrl(to.urls[0] ?? '');
    this.#connectAfter(0);
  }

  get inFlightCount(): number {
    return this.#inFlight;
  }

  /** The process at the other end, or null. */
  get peer(): Endpoint | null {
    return this.#state.kind === 'open' ? this.#state.peer : null;
  }

  /** Sends a parcel. Returns false if that is not possible. A sent parcel may still get lost. */
  send(parcels: readonly Parcel[]): boolean {
    const wire = this.#wire;
    wire.watch(parcels);
    if (this.#state.kind !== 'open' || this.#inFlight + parcels.length > inFlightMaxParcels) {
      wire.counts.lost += parcels.length;
      wire.tell(this.from, 'cannot send to', parcels);
      this.#tellUnreachable();
      return false;
    }
    if (wire.random.chance(wire.profile.resetChance * parcels.length)) {
      wire.counts.lost += parcels.length;
      wire.tell(this.from, 'lost to', parcels);
      this.break(wire.random.chance(0.3) ? 'closed' : 'unreachable');
      return true;
    }
    this.#transmit(parcels, this.#state);
    return true;
  }

  /** Breaks the connection. Parcels that would arrive soon may still arrive, later ones are lost. */
  break(notice: 'closed' | 'unreachable'): void {
    if (this.#state.kind !== 'open') {
      return;
    }
    const wire = this.#wire;
    const { from, to } = this;
    const lostAfterUs = wire.kernel.nowUs + wire.random.exponential(wire.profile.delayMeanUs * 0.5);
    this.#state.lostAfterUs = lostAfterUs;
    this.#drop(this.#state.held);
    this.#state.held = [];
    this.#state = { kind: 'connecting' };
    this.#inFlight = 0;
    from.life.after(0, () => {
      from.events[notice](to);
      wire.sideOf(from)?.callsLost(to);
    });
    this.#connectAfter(this.#backoffUs());
  }

  /** Handles the end of the process at the other end. Its host closes the connection, unless it has lost power. */
  peerDied(hostRuns: boolean): void {
    const wire = this.#wire;
    const giveUpUs = this.#giveUpUs();
    const isSilent = !hostRuns || wire.paths.isBlocked(this.toHost, this.from.host);
    const state = this.#state;
    const noticeUs = isSilent ? giveUpUs : wire.paths.delayUs(this.toHost, this.from.host);
    this.from.life.after(noticeUs, () => {
      if (this.#state === state) {
        this.break(isSilent ? 'unreachable' : 'closed');
      }
    });
  }

  /** Connects at once, without waiting for the next attempt. */
  hurry(): void {
    if (this.#state.kind === 'connecting') {
      this.#connectAfter(0);
    }
  }

  close(): void {
    this.#state = { kind: 'closed' };
  }

  /** Sends the parcels that waited for a blocked path, if it is open again. */
  flush(): void {
    const state = this.#state;
    if (state.kind !== 'open' || state.held.length === 0 || this.#isBlocked) {
      return;
    }
    const { held } = state;
    state.held = [];
    for (const parcels of held) {
      this.#inFlight -= parcels.length;
      this.#transmit(parcels, state);
    }
  }

  get #isBlocked(): boolean {
    return this.#wire.paths.isBlocked(this.from.host, this.toHost);
  }

  #transmit(parcels: readonly Parcel[], state: State & { kind: 'open' }): void {
    this.#inFlight += parcels.length;
    if (this.#isBlocked) {
      this.#hold(parcels, state);
      return;
    }
    const wire = this.#wire;
    const { random, profile } = wire;
    const delayUs = wire.paths.delayUs(this.from.host, this.toHost);
    let arrivalUs = wire.kernel.nowUs + delayUs;
    if (!random.chance(profile.reorderChance)) {
      arrivalUs = Math.max(arrivalUs, state.lastArrivalUs);
      state.lastArrivalUs = arrivalUs;
    }
    wire.tell(this.from, 'sends to', parcels);
    const { peer } = state;
    peer.life.after(arrivalUs - wire.kernel.nowUs, () => this.#arrive(parcels, state));
    for (const parcel of parcels) {
      if (!atMostOnce.has(parcel.type) && random.chance(profile.duplicateChance)) {
        wire.counts.duplicated += 1;
        peer.life.after(delayUs + random.exponential(profile.delayMeanUs * 5), () => {
          wire.tell(this.from, 'repeats to', [parcel]);
          this.#deliver(parcel, peer);
        });
      }
    }
  }

  #arrive(parcels: readonly Parcel[], state: State & { kind: 'open' }): void {
    const wire = this.#wire;
    const isCurrent = this.#state === state;
    if (isCurrent) {
      this.#inFlight -= parcels.length;
    }
    if (wire.kernel.nowUs > state.lostAfterUs) {
      this.#drop([parcels]);
      return;
    }
    if (this.#isBlocked) {
      if (isCurrent) {
        this.#inFlight += parcels.length;
        this.#hold(parcels, state);
      } else {
        this.#drop([parcels]);
      }
      return;
    }
    for (const parcel of parcels) {
      if (wire.random.chance(wire.profile.lossChance)) {
        this.#drop([[parcel]]);
      } else {
        wire.counts.delivered += 1;
        wire.tell(this.from, 'reaches', [parcel]);
        this.#deliver(parcel, state.peer);
      }
    }
  }

  #deliver(parcel: Parcel, peer: Endpoint): void {
    if (parcel.type === 'call') {
      this.#wire.sideOf(peer)?.receiveCall(parcel, this.from);
    } else if (parcel.type !== 'answer') {
      peer.events.receive(parcel);
    } else if (parcel.caller === peer) {
      this.#wire.sideOf(peer)?.receiveAnswer(parcel, this.from.id);
    }
  }

  #hold(parcels: readonly Parcel[], state: State & { kind: 'open' }): void {
    state.held.push(parcels);
    if (state.givesUp) {
      return;
    }
    state.givesUp = true;
    this.from.life.after(this.#giveUpUs(), () => {
      state.givesUp = false;
      if (this.#state === state && state.held.length > 0) {
        this.break('unreachable');
      }
    });
  }

  #connectAfter(delayUs: number): void {
    this.#cancelAttempt();
    this.#cancelAttempt = this.from.life.after(delayUs, () => {
      if (this.#state.kind !== 'connecting') {
        return;
      }
      const wire = this.#wire;
      const { from } = this;
      const peer = this.#answering();
      const isOpen = !this.#isBlocked && !wire.paths.isBlocked(this.toHost, from.host);
      if (peer === null || !peer.life.alive || !isOpen) {
        this.#connectAfter(this.#backoffUs());
        return;
      }
      const roundTripUs = wire.paths.delayUs(from.host, peer.host) + wire.paths.delayUs(peer.host, from.host);
      this.#cancelAttempt = from.life.after(roundTripUs, () => this.#opened(peer));
    });
  }

  /** The process at the member's address, unless it is of another cluster, or another member of this timeline. */
  #answering(): Endpoint | null {
    const peer = this.#wire.endpointAt(this.toHost);
    if (peer === null || peer.introduction?.clusterId !== this.from.introduction?.clusterId) return null;
    return peer.id === this.to || haveOtherTimelines(this.from, peer) ? peer : null;
  }

  /** Greets the peer, with the checks of the server's transport in their order. */
  #opened(peer: Endpoint): void {
    if (this.#state.kind !== 'connecting') {
      return;
    }
    if (this.#answering() !== peer) {
      this.#connectAfter(this.#backoffUs());
      return;
    }
    const { talk } = this.from;
    if (
      talk !== undefined &&
      peer.talk !== undefined &&
      (talk.refuses(peer.talk) || peer.talk.refuses(talk))
    ) {
      this.#connectAfter(refusedRetryMs * 1000);
      return;
    }
    if (haveOtherTimelines(this.from, peer)) {
      const theirs = timelineHandshakeOf(peer.events);
      const summary = theirs?.summary() ?? null;
      this.#connectAfter(summary === null ? this.#backoffUs() : refusedRetryMs * 1000);
      if (theirs !== null && summary !== null)
        timelineHandshakeOf(this.from.events)?.met(this.to, summary, theirs.claim());
      return;
    }
    const own = this.#wire.sideOf(this.from);
    const other = this.#wire.sideOf(peer);
    const caller = { id: this.from.id, urls: [urlOfHost(this.from.host)] };
    if (own === null || other === null || !other.recognises(caller, own.asOf)) {
      this.#connectAfter(refusedRetryMs * 1000);
      if (other !== null) {
        this.from.events.turnedAway(this.to, other.asOf);
      }
      return;
    }
    if (
      this.from.introduction?.isUnpublished() === true &&
      peer.introduction?.hasRun(this.from.id) === true
    ) {
      this.#connectAfter(refusedRetryMs * 1000);
      this.#wire.reached(this.from, this.to);
      this.from.events.knownBefore(this.to);
      return;
    }
    this.#state = {
      kind: 'open',
      peer,
      lastArrivalUs: 0,
      lostAfterUs: Number.POSITIVE_INFINITY,
      held: [],
      givesUp: false,
    };
    this.#wire.reached(this.from, this.to);
    this.from.events.connected(this.to);
  }

  /** Reports an unreachable peer, once for all parcels that cannot be sent at this time. */
  #tellUnreachable(): void {
    if (!this.#tellsUnreachable) {
      this.#tellsUnreachable = true;
      this.from.life.after(0, () => {
        this.#tellsUnreachable = false;
        this.from.events.unreachable(this.to);
      });
    }
  }

  #drop(batches: readonly (readonly Parcel[])[]): void {
    for (const parcels of batches) {
      this.#wire.counts.lost += parcels.length;
      this.#wire.tell(this.from, 'lost to', parcels);
    }
  }

  #backoffUs(): number {
    return this.#wire.random.between(reconnectMinMs, reconnectMaxMs) * 1000;
  }

  #giveUpUs(): number {
    return this.#wire.random.between(giveUpMinMs, giveUpMaxMs) * 1000;
  }
}

function haveOtherTimelines(one: Endpoint, other: Endpoint): boolean {
  const [own, theirs] = [one, other].map(({ events }) => timelineHandshakeOf(events)?.claim());
  return own !== undefined && theirs !== undefined && areOfOtherTimelines(own, theirs);
}
