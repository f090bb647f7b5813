import type { Socket } from 'node:net';
import { carryAdvice } from '@quorate/text';
import {
  formatMemberId,
  type LoggedConfiguration,
  type LogIndex,
  type MemberId,
  type Message,
  noIndex,
} from '@quorate/raft';
import {
  type Call,
  type Clock,
  type Description,
  type Logger,
  type Peer,
  PeerCalls,
  type PeerEvents,
  type PeerRequest,
  type PeerTransport,
  type Random,
  type ResponseTo,
  type TimelineHandshake,
  timelineHandshakeOf,
  type Timer,
} from '@quorate/replica';
import { RefusalLog, remoteOf } from '../listen/refusal-log.ts';
import { BatchEncoder } from './batch-encoder.ts';
import type { EndReason } from './framed-socket.ts';
import { PeerInquiries } from './peer-inquiries.ts';
import { encodeFrame } from './frame.ts';
import { type Caller, encodeHelloReply, type MemberIntroduction } from './greeting.ts';
import { type AdmissionRefusal, InboundConnection } from './inbound-connection.ts';
import { type Application, encodeDescription, encodeTooOld, type Verdict } from './inquiry.ts';
import { PeerChannel } from './peer-channel.ts';
import { KnownPeers } from './known-peers.ts';
import type { PeerLinks } from './peer-links.ts';
import { noTraffic, sumOfTraffic, type Traffic } from './traffic.ts';
import { defaultTransportLimits, type TransportLimits } from './transport-limits.ts';

export type TcpPeerTransportOptions = {
  readonly own: Omit<MemberIntroduction, 'asOf' | 'history'>;
  readonly links: PeerLinks;
  readonly events: PeerEvents;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Returns the name of a peer, for log and error messages. */
  readonly nameOf: (id: MemberId) => string;
  /**
   * Returns the members that have started at least once. This member uses the list to tell connecting peers and joining
   * members who has already run.
   */
  readonly startedMembers: () => readonly MemberId[];
  /** Whether this member has applied the log that it had at startup. Until then, `startedMembers` may lack members. */
  readonly hasReadLog: () => boolean;
  /**
   * The peer URLs of the other members in `initial-cluster`. Some of those members may have been removed before this
   * member started. They are still allowed to connect, so that they can learn of their removal. Default: none.
   */
  readonly initialUrls?: readonly string[];
  /**
   * Answers a caller that holds the cluster secret and asks to become a member. If absent, all such callers are
   * refused.
   */
  readonly admit?: (application: Application) => Promise<Verdict>;
  /** What joining members are told about how the cluster was bootstrapped or restored. Default: nothing. */
  readonly beginning?: Pick<Description, 'restoredFrom' | 'restoredRevisions' | 'tokenHash'>;
  readonly limits?: TransportLimits;
};

/** The state of the connection to a peer, and the total traffic with that peer since this member started. */
export type PeerConnection = Traffic &
  Peer &
  Pick<PeerChannel, 'name' | 'isConnected' | 'roundTrips' | 'sendFailures'> & {
    /**
     * Why there is no connection, as plain text, or null. The same message is also attached to the `PeerConnection`
     * object in structured form (see `carryAdvice`).
     */
    readonly problem: string | null;
  };

/**
 * Carries messages between members over TCP. Each member opens an outbound connection to every peer, and sends its
 * messages and calls over that connection. On an inbound connection, a member only receives messages and answers calls.
 * DESIGN.md describes the protocol.
 */
export class TcpPeerTransport implements PeerTransport {
  readonly #options: TcpPeerTransportOptions;
  readonly #limits: TransportLimits;
  readonly #encoder: BatchEncoder;
  readonly #channels = new Map<MemberId, PeerChannel>();
  readonly #inbound = new Map<MemberId, InboundConnection>();
  /** Connections without a valid Hello yet, the oldest first. */
  readonly #greeting = new Set<InboundConnection>();
  /** Connections with a valid Hello whose caller is not verified yet, keyed by the member id that the caller claims. */
  readonly #unconfirmed = new Map<MemberId, Set<InboundConnection>>();
  /** For each peer, the total traffic of its inbound connections that have been closed. */
  readonly #pastInbound = new Map<MemberId, Traffic>();
  /**
   * The peers that are believed to be running. A peer is added when an inbound or outbound connection is established.
   * `#peerClosed` removes the peer.
   */
  readonly #running = new Set<MemberId>();
  /** The peers that a pending microtask will report as unreachable. The set ensures one report per peer. */
  readonly #unreachable = new Set<MemberId>();
  readonly #refusals: RefusalLog;
  readonly #calls: PeerCalls;
  readonly #inquiries: PeerInquiries;
  readonly #timeline: TimelineHandshake | undefined;
  /** True while `#findMembers` is asking the peers, and for `findMembersPauseMs` afterwards. */
  #isFindingMembers = false;
  #findingPause: Timer | null = null;
  readonly #known: KnownPeers;
  #committed: LoggedConfiguration | null = null;
  #closed = false;

  constructor(options: TcpPeerTransportOptions) {
    this.#options = options;
    this.#limits = options.limits ?? defaultTransportLimits;
    this.#encoder = new BatchEncoder(this.#limits.payloadMaxBytes);
    this.#refusals = new RefusalLog(options.clock, options.logger);
    const { links, clock } = options;
    const { clusterId, self } = options.own;
    const timeoutMs = this.#limits.inquiryTimeoutMs;
    this.#timeline = timelineHandshakeOf(options.events) ?? undefined;
    this.#known = new KnownPeers(self, options.initialUrls ?? []);
    this.#inquiries = new PeerInquiries({
      clusterId,
      self,
      links,
      clock,
      timeoutMs,
      history: this.#timeline,
    });
    this.#calls = new PeerCalls({
      clock: options.clock,
      send: (peer, id, request) => this.#channels.get(peer)?.call(id, request) ?? 'not-connected',
      asked: async (from, request) => options.events.asked(from, request),
    });
  }

  setPeers(peers: readonly Peer[], committed: LoggedConfiguration | null): void {
    if (this.#closed) return;
    this.#committed = committed;
    this.#known.setLog(peers, this.#asOf);
    this.#connectToPeers();
  }

  /** Opens, redirects and closes outbound connections, so that each known peer has one, at its current URLs. */
  #connectToPeers(): void {
    const wanted = new Map(this.#known.all.map((peer) => [peer.id, peer]));
    for (const [id, channel] of this.#channels) {
      const urls = wanted.get(id)?.urls;
      if (urls !== undefined) {
        channel.moveTo(urls);
      } else {
        channel.close();
        this.#channels.delete(id);
      }
    }
    for (const [id, connection] of this.#inbound) {
      // Close the connection if its peer was removed. Also close it if the peer's URL has changed, and the certificate
      // of the connection matches only the old URL.
      if (!wanted.has(id) || connection.hasForeignCertificate) {
        this.#addPastTraffic(id, connection);
        connection.close();
        this.#inbound.delete(id);
      }
    }
    for (const id of this.#pastInbound.keys()) {
      if (!wanted.has(id)) this.#pastInbound.delete(id);
    }
    for (const id of this.#running) {
      if (!wanted.has(id)) this.#running.delete(id);
    }
    for (const peer of wanted.values()) {
      if (!this.#channels.has(peer.id)) this.#openChannel(peer);
    }
  }

  send(messages: readonly Message[]): readonly Message[] {
    const dropped = messages.filter((message) => this.#channels.get(message.to)?.send(message) !== true);
    // Flush now, so that the peers work on the messages while this member applies entries.
    for (const channel of this.#channels.values()) channel.flush();
    for (const { to } of dropped) this.#reportUnreachable(to);
    return dropped;
  }

  async call<Request extends PeerRequest>(
    peer: MemberId,
    request: Request,
    call: Call,
  ): Promise<ResponseTo<Request>> {
    return this.#calls.call(peer, request, call);
  }

  /** The connections with all peers, for metrics and error messages. */
  peers(): readonly PeerConnection[] {
    return [...this.#channels].map(([id, channel]) => {
      const inbound = sumOfTraffic(
        this.#pastInbound.get(id) ?? noTraffic,
        this.#inbound.get(id)?.traffic ?? noTraffic,
      );
      const { peer, name, isConnected, problem, roundTrips, sendFailures } = channel;
      const traffic = sumOfTraffic(channel.traffic, inbound);
      const state = { name, isConnected, problem: problem?.toString() ?? null, roundTrips, sendFailures };
      return carryAdvice({ ...peer, ...state, ...traffic }, problem ?? '');
    });
  }

  /** Accepts a connection to this member's peer address. */
  accept(socket: Socket): void {
    if (this.#closed) {
      socket.destroy();
      return;
    }
    const { own, links, clock, events } = this.#options;
    const foreign = links.foreignCertificate(socket, this.#known.everyUrl);
    if (foreign !== null && !links.holdsSecret(socket)) {
      this.#refuseUnknownPeer(socket, foreign);
      return;
    }
    const connection: InboundConnection = InboundConnection.accept(socket, {
      introduction: () => this.#introduction,
      clock,
      limits: this.#limits,
      recognises: (caller) => this.#recognises(caller),
      foreignCertificate: (from) =>
        links.foreignCertificate(socket, this.#channels.get(from)?.peer.urls ?? []),
      hasRun: (member) => this.#options.startedMembers().includes(member),
      describeCluster: async ({ question, versionMax, application }) => {
        if (versionMax < own.requiredVersion()) return encodeTooOld(own.requiredVersion());
        return encodeDescription({
          ...(application && (await this.#judge(application, socket))),
          clusterId: own.clusterId,
          memberId: own.self,
          committed: this.#committed,
          ...this.#options.beginning,
          history: this.#timeline?.claim(),
          started: this.#options.startedMembers(),
          isOwnGreeting:
            question && (this.#channels.get(question.from)?.hasGreeted(question.greeting) ?? false),
          isIncomplete: this.#committed === null || !this.#options.hasReadLog(),
        });
      },
      inquired: () => this.#forget(connection),
      admit: async (from, greeting) => this.#admit(from, greeting, connection),
      established: (from) => this.#welcome(from, connection),
      refused: (refusal, explanation) => {
        this.#forget(connection);
        // The two refusals below can mean that the caller's URL changed while this member was offline. So ask the peers
        // for the latest configuration.
        if (refusal === 'foreign-certificate' || refusal === 'unconfirmed') void this.#findMembers();
        this.#refusals.add(connection.remote, explanation);
      },
      receive: (message) => events.receive(message),
      asked: (from, request, reply) => this.#calls.asked(from, request, reply),
      ended: (from, reason) => this.#inboundEnded(from, connection, reason),
    });
    makeRoom(this.#greeting, this.#limits.greetingsMax);
    this.#greeting.add(connection);
  }

  async #judge(application: Application, caller: Socket): Promise<Verdict> {
    const { links, admit } = this.#options;
    if (admit !== undefined && links.holdsSecret(caller)) return admit(application);
    return { refusal: 'it admits only members that have its cluster secret' };
  }

  /**
   * Refuses a caller with an unknown certificate before reading from it. The caller may be a member that was added or
   * moved while this member was offline, so this member also asks its peers for the latest configuration.
   */
  #refuseUnknownPeer(socket: Socket, certificate: string): void {
    const remote = remoteOf(socket);
    const expected = this.#known.everyUrl.join(', ');
    this.#refusals.add(remote, `its certificate is for ${certificate}, and for no member at ${expected}`);
    socket.on('error', () => socket.destroy());
    socket.resume();
    socket.write(
      encodeFrame('hello-reply', encodeHelloReply(this.#introduction, 'foreign-certificate', false)),
    );
    socket.destroySoon();
    void this.#findMembers();
  }

  /** Closes all connections, and drops waiting messages. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    for (const channel of this.#channels.values()) channel.close();
    for (const connection of this.#inbound.values()) connection.close();
    for (const connection of this.#greeting) connection.close();
    for (const unconfirmed of this.#unconfirmed.values())
      for (const connection of unconfirmed) connection.close();
    this.#inquiries.close();
    this.#findingPause?.cancel();
    this.#channels.clear();
    this.#inbound.clear();
    this.#greeting.clear();
    this.#unconfirmed.clear();
    this.#calls.close();
    return Promise.resolve();
  }

  get #asOf(): LogIndex {
    return this.#committed?.index ?? noIndex;
  }

  get #introduction(): MemberIntroduction {
    return { ...this.#options.own, asOf: this.#asOf, history: this.#timeline };
  }

  /**
   * Whether the caller is a known peer.
   *
   * If an unknown caller claims a newer configuration, this member also asks its known peers for the latest
   * configuration, in the background. The caller may have been added recently, and may even be the leader. Without
   * asking, this member would be stuck: it refuses that leader until it learns of the addition, and only the leader
   * would send it the addition.
   */
  #recognises({ id, asOf }: Caller): boolean {
    if (this.#channels.has(id as MemberId)) return true;
    if (asOf > this.#asOf) {
      void this.#findMembers().then((isOutdated) => {
        if (isOutdated) return;
        this.#options.logger.warn(
          {},
          'refused a caller that claims to be a new member, because no known member confirms it; if all known members have moved or have been replaced, replace this one, too',
        );
      });
    }
    return false;
  }

  /**
   * Requests the latest configuration from each peer in this member's log. If the answers show that a member is new or
   * has moved, connects to that member, which then connects back.
   *
   * Resolves with whether this member's configuration may be outdated. The result is false if the peers were asked and
   * none reported a newer configuration. The result is true in these cases:
   *
   * - A peer reported a newer configuration.
   * - The peers were not asked, because an earlier call is still asking them or has just finished (see
   *   `#isFindingMembers`).
   * - The transport is closed.
   */
  async #findMembers(): Promise<boolean> {
    if (this.#isFindingMembers || this.#closed) return true;
    this.#isFindingMembers = true;
    const asOf = this.#asOf;
    const told = await this.#inquiries.latestConfigurations(this.#known.inLog);
    if (this.#closed) return true;
    this.#findingPause = this.#options.clock.setTimer(this.#limits.findMembersPauseMs, () => {
      this.#isFindingMembers = false;
    });
    for (const [teller, configuration] of told) this.#known.hear(teller, configuration);
    this.#connectToPeers();
    return [...told.values()].some(({ index }) => index > asOf);
  }

  #openChannel(peer: Peer): void {
    const { links, clock, random, logger, nameOf } = this.#options;
    const channel = new PeerChannel({
      peer,
      name: nameOf(peer.id),
      introduction: () => this.#introduction,
      links,
      encoder: this.#encoder,
      clock,
      random,
      logger,
      limits: this.#limits,
      established: () => {
        this.#running.add(peer.id);
        this.#options.events.connected(peer.id);
      },
      turnedAway: (asOf) => this.#options.events.turnedAway(peer.id, asOf),
      knownBefore: () => this.#options.events.knownBefore(peer.id),
      hasOtherTimeline: (summary, claim) => this.#timeline?.met(peer.id, summary, claim),
      closedByPeer: () => this.#peerClosed(peer.id),
      lost: () => this.#reportUnreachable(peer.id),
      answered: (id, answer) => this.#calls.answered(peer.id, id, answer),
      callsLost: () => this.#calls.lost(peer.id),
    });
    this.#channels.set(peer.id, channel);
    channel.open();
  }

  /**
   * Decides whether to accept a connection whose caller claims to be the peer `from`. Resolves with the refusal, or
   * with null to accept. `greeting` is the random number in the caller's Hello.
   *
   * 1. Contacts the peer at its known URLs, and asks whether the peer sent `greeting`. Refuses unless the peer says
   *    yes.
   * 2. If there is already an inbound connection from the peer, probes that old connection. An answer means that two
   *    processes are running as the same member, so the new connection is refused. Without an answer, the old
   *    connection is dead, for example because the peer's host was lost. The new connection may then replace it.
   */
  async #admit(
    from: MemberId,
    greeting: bigint,
    connection: InboundConnection,
  ): Promise<AdmissionRefusal | null> {
    // Take this connection out of the set that awaits a Hello, so that a flood of new connections cannot evict it.
    this.#greeting.delete(connection);
    const unconfirmed = this.#unconfirmed.get(from) ?? new Set();
    makeRoom(unconfirmed, this.#limits.unconfirmedMax);
    this.#unconfirmed.set(from, unconfirmed.add(connection));
    const peer = this.#channels.get(from)?.peer;
    const answer = peer === undefined ? null : await this.#inquiries.hasCalled(peer, greeting);
    if (answer === null) return 'unconfirmed';
    if (!answer) return 'already-connected';
    const existing = this.#inbound.get(from);
    if (existing === undefined) return null;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    existing.probe(this.#limits.probeTimeoutMs, resolve);
    return (await promise) ? 'already-connected' : null;
  }

  /** Removes a connection from the two sets of unfinished handshakes, `#greeting` and `#unconfirmed`. */
  #forget(connection: InboundConnection): void {
    this.#greeting.delete(connection);
    for (const [id, unconfirmed] of this.#unconfirmed) {
      if (unconfirmed.delete(connection) && unconfirmed.size === 0) this.#unconfirmed.delete(id);
    }
  }

  #welcome(from: MemberId, connection: InboundConnection): void {
    this.#forget(connection);
    if (this.#closed || !this.#channels.has(from)) {
      connection.close();
      return;
    }
    // Replace any earlier connection from this peer: `#admit` has checked that it is dead.
    const earlier = this.#inbound.get(from);
    if (earlier !== undefined) {
      this.#addPastTraffic(from, earlier);
      earlier.close();
    }
    this.#inbound.set(from, connection);
    this.#running.add(from);
    this.#channels.get(from)?.peerConnected();
    this.#options.logger.debug({ remote: connection.remote }, `${this.#options.nameOf(from)} connected`);
  }

  #inboundEnded(from: MemberId | null, connection: InboundConnection, reason: EndReason): void {
    this.#forget(connection);
    if (from === null) {
      if (reason.kind === 'malformed') this.#refusals.add(connection.remote, reason.message);
      return;
    }
    if (reason.kind === 'malformed') {
      const fields = { remote: connection.remote };
      const name = this.#options.nameOf(from);
      this.#options.logger.warn(fields, `closed a connection from ${name}, because ${reason.message}`);
    }
    if (this.#inbound.get(from) !== connection) return;
    this.#inbound.delete(from);
    this.#addPastTraffic(from, connection);
    if (reason.kind === 'closed-by-peer') this.#peerClosed(from);
  }

  #addPastTraffic(peer: MemberId, { traffic }: InboundConnection): void {
    this.#pastInbound.set(peer, sumOfTraffic(this.#pastInbound.get(peer) ?? noTraffic, traffic));
  }

  /**
   * Reports that a peer's process has ended. When a process ends, both the inbound and the outbound connection close.
   * Only the first of the two to close causes a report.
   */
  #peerClosed(peer: MemberId): void {
    if (this.#running.delete(peer)) this.#options.events.closed(peer);
  }

  #reportUnreachable(peer: MemberId): void {
    if (this.#unreachable.size === 0) {
      void Promise.resolve().then(() => {
        const peers = [...this.#unreachable];
        this.#unreachable.clear();
        if (this.#closed) return;
        for (const id of peers) this.#options.events.unreachable(id);
      });
    }
    this.#unreachable.add(peer);
  }
}

/**
 * Closes the oldest connection if the set is full. A real peer is rarely affected, because its handshake normally
 * ends before `max` newer connections arrive.
 */
function makeRoom(connections: Set<InboundConnection>, max: number): void {
  const [oldest] = connections;
  if (connections.size < max || oldest === undefined) return;
  oldest.close();
  connections.delete(oldest);
}

/** Returns a function that looks up a member's name, for log and error messages. */
export function memberNames(members: readonly { readonly id: MemberId; readonly name: string }[]) {
  const names = new Map(members.map((member) => [member.id, member.name]));
  return (id: MemberId): string => names.get(id) ?? `member ${formatMemberId(id)}`;
}
