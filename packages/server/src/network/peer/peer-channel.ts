import assert from 'node:assert/strict';
import { doublings, Histogram } from '@quorate/api';
import { advice, logged, type Wording } from '@quorate/text';
import type { LogIndex, Message } from '@quorate/raft';
import type {
  CallSending,
  Clock,
  HistoryClaim,
  Logger,
  Peer,
  PeerAnswer,
  PeerRequest,
  Random,
  Timer,
} from '@quorate/replica';
import { Backoff } from './backoff.ts';
import type { BatchEncoder } from './batch-encoder.ts';
import type { MemberIntroduction, HelloRefusal } from './greeting.ts';
import { OutboundConnection, type OutboundEnd } from './outbound-connection.ts';
import type { PeerLinks } from './peer-links.ts';
import { SendQueue } from './send-queue.ts';
import { noTraffic, sumOfTraffic, type Traffic } from './traffic.ts';
import type { TransportLimits } from './transport-limits.ts';

export type PeerChannelOptions = {
  readonly peer: Peer;
  /** The peer's name in messages. */
  readonly name: string;
  /** What this member says about itself now. */
  readonly introduction: () => MemberIntroduction;
  readonly links: PeerLinks;
  readonly encoder: BatchEncoder;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly limits: TransportLimits;
  readonly established: () => void;
  /** The peer's host has closed an established connection. */
  readonly closedByPeer: () => void;
  /** Messages to the peer may have been lost. */
  readonly lost: () => void;
  /** This member is not in the peer's last configuration, which is at this log index. */
  readonly turnedAway: (asOf: LogIndex) => void;
  /** The peer knows that this member has run before, with another data directory. */
  readonly knownBefore: () => void;
  /** The peer has the data of another timeline. `summary` describes that data. */
  readonly hasOtherTimeline: (summary: string, claim: HistoryClaim) => void;
  /** The peer has answered a call. */
  readonly answered: (id: number, answer: PeerAnswer) => void;
  /** The connection has ended, so the unanswered calls will get no answer. */
  readonly callsLost: () => void;
};

type State =
  /** Waiting for the next attempt. */
  | { readonly kind: 'waiting'; readonly timer: Timer }
  /** Connecting, or waiting for the reply to the Hello. */
  | { readonly kind: 'greeting'; readonly connection: OutboundConnection }
  | {
      readonly kind: 'established';
      readonly connection: OutboundConnection;
      readonly url: string;
      readonly sinceMs: number;
    }
  | { readonly kind: 'closed' };

/**
 * Sends messages to one peer, through a bounded queue and one connection. Reconnects for as long as the peer belongs to
 * the cluster. Owns the connection and the timer of the next attempt.
 */
export class PeerChannel {
  /** The round-trip times of pings, in seconds. */
  readonly roundTrips = new Histogram(doublings(0.0001, 16));
  readonly #options: PeerChannelOptions;
  readonly #queue: SendQueue;
  readonly #backoff: Backoff;
  #urls: readonly string[];
  #state: State = { kind: 'closed' };
  #lostMessages = 0;
  #attempts = 0;
  /** The number of successive attempts that failed. */
  #failures = 0;
  /** The traffic of earlier connections. */
  #pastTraffic = noTraffic;
  /** The last logged refusal, so that it is logged only once. */
  #reported: string | null = null;
  #lastProblem: Wording = 'no answer yet';

  constructor(options: PeerChannelOptions) {
    this.#options = options;
    const { limits, peer } = options;
    this.#urls = peer.urls;
    this.#queue = new SendQueue({ messagesMax: limits.queueMessagesMax, bytesMax: limits.queueMaxBytes });
    this.#backoff = new Backoff(
      { initialMs: limits.reconnectInitialMs, maxMs: limits.reconnectMaxMs },
      options.random,
    );
  }

  get peer(): Peer {
    return { id: this.#options.peer.id, urls: this.#urls };
  }

  get isConnected(): boolean {
    return this.#state.kind === 'established';
  }

  get name(): string {
    return this.#options.name;
  }

  /** A human-readable reason why the peer is not connected. Null if it is connected. */
  get problem(): Wording | null {
    return this.isConnected ? null : this.#lastProblem;
  }

  /** Whether this member has sent this greeting to the peer. */
  hasGreeted(greeting: bigint): boolean {
    const state = this.#state;
    return (
      (state.kind === 'greeting' || state.kind === 'established') && state.connection.greeting === greeting
    );
  }

  /** The traffic of all connections since the channel was opened. */
  get traffic(): Traffic {
    if (this.#state.kind !== 'established') return this.#pastTraffic;
    return sumOfTraffic(this.#pastTraffic, this.#state.connection.traffic);
  }

  /** The number of messages that were dropped since the channel was opened. */
  get sendFailures(): number {
    return this.#lostMessages;
  }

  /**
   * Sets the peer's URLs. An established connection stays: the process at the old address is the same member until it
   * ends, and may still answer calls.
   */
  moveTo(urls: readonly string[]): void {
    if (urls.length === this.#urls.length && urls.every((url, position) => url === this.#urls[position]))
      return;
    this.#urls = urls;
    this.#dialNow();
  }

  /** Starts to connect. */
  open(): void {
    this.#dial();
  }

  /**
   * Queues a message for `flush`. Drops it and returns false if the peer is not connected or reads too slowly.
   */
  send(message: Message): boolean {
    if (this.#state.kind !== 'established' || !this.#queue.add(message)) {
      this.#lostMessages += 1;
      return false;
    }
    return true;
  }

  /** Writes queued messages until the queue is empty or the socket's buffer is too full. */
  flush(): void {
    const { bulkWindowBytes, urgentWindowBytes } = this.#options.limits;
    while (this.#state.kind === 'established' && !this.#queue.isEmpty) {
      const { connection } = this.#state;
      const { bufferedBytes } = connection;
      if (bufferedBytes >= urgentWindowBytes) return;
      const messages = this.#queue.take(bufferedBytes < bulkWindowBytes ? bulkWindowBytes : 0);
      if (messages.length === 0) return;
      connection.writeBatch(messages, this.#options.encoder);
    }
  }

  /** Sends a call, unless the peer is not connected or reads too slowly. */
  call(id: number, request: PeerRequest): CallSending {
    if (this.#state.kind !== 'established') return 'not-connected';
    const { connection } = this.#state;
    if (connection.bufferedBytes >= this.#options.limits.urgentWindowBytes) return 'overloaded';
    return connection.writeCall(id, request) ? 'sent' : 'too-large';
  }

  /**
   * Called when the peer has connected to this member, which shows that the peer runs at its current URLs. Connects at
   * once instead of waiting for the next attempt. Closes a connection to a process that still answers at an earlier
   * URL.
   */
  peerConnected(): void {
    const state = this.#state;
    if (state.kind === 'established' && !this.#urls.includes(state.url)) {
      state.connection.close();
      this.#ended({ kind: 'lost', message: 'it has moved' }, state.url);
    }
    this.#dialNow();
  }

  close(): void {
    if (this.#state.kind === 'waiting') this.#state.timer.cancel();
    if (this.#state.kind === 'greeting' || this.#state.kind === 'established') this.#state.connection.close();
    this.#state = { kind: 'closed' };
    this.#queue.clear();
    this.#options.callsLost();
  }

  #dialNow(): void {
    if (this.#state.kind !== 'waiting') return;
    this.#state.timer.cancel();
    this.#backoff.reset();
    this.#dial();
  }

  #dial(): void {
    const url = this.#urls[this.#attempts % this.#urls.length];
    assert(url !== undefined, 'a peer has at least one URL');
    this.#attempts += 1;
    const connection = OutboundConnection.dial({
      dial: () => this.#options.links.dial(url),
      own: this.#options.introduction(),
      peer: this.#options.peer.id,
      clock: this.#options.clock,
      limits: this.#options.limits,
      established: () => this.#establish(connection, url),
      drained: () => this.flush(),
      answered: this.#options.answered,
      pingAnswered: (roundTripMs) => this.roundTrips.observe(roundTripMs / 1000),
      ended: (end) => this.#ended(end, url),
    });
    this.#state = { kind: 'greeting', connection };
  }

  #establish(connection: OutboundConnection, url: string): void {
    this.#state = { kind: 'established', connection, url, sinceMs: this.#options.clock.monotonicMs() };
    this.#reported = null;
    this.#failures = 0;
    this.#options.logger.info({ peer: this.#options.name }, `connected to ${this.#options.name}`);
    this.#options.established();
  }

  #ended(end: OutboundEnd, url: string): void {
    const state = this.#state;
    if (state.kind === 'closed') return;
    this.#pastTraffic = this.traffic;
    const { clock, limits } = this.#options;
    if (state.kind === 'established' && clock.monotonicMs() - state.sinceMs >= limits.stableAfterMs) {
      this.#backoff.reset();
    }
    this.#queue.clear();
    this.#lastProblem = explain(end);
    this.#report(end, url, state.kind === 'established');
    const timer = clock.setTimer(isRefusal(end) ? limits.refusedRetryMs : this.#backoff.next(), () =>
      this.#dial(),
    );
    this.#state = { kind: 'waiting', timer };
    if (end.kind === 'refused') this.#reportRefusal(end.reason);
    if (state.kind === 'established') {
      this.#options.lost();
      this.#options.callsLost();
      if (end.kind === 'closed-by-peer') this.#options.closedByPeer();
    }
  }

  #reportRefusal(reason: HelloRefusal['reason']): void {
    switch (reason.kind) {
      case 'incompatible':
      case 'unconfirmed':
        return;
      case 'unknown-member':
        this.#options.turnedAway(reason.asOf);
        return;
      case 'other-history':
        this.#options.hasOtherTimeline(reason.summary, reason.claim);
        return;
      case 'has-run-before':
        this.#options.knownBefore();
    }
  }

  /** Logs that a peer is gone or refuses this member. Most failed attempts to reconnect are logged at debug level. */
  #report(end: OutboundEnd, url: string, wasEstablished: boolean): void {
    const { logger, name } = this.#options;
    const explanation = explain(end);
    const fields = { peer: name, url };
    if (isRefusal(end)) {
      if (this.#reported === String(explanation)) return;
      this.#reported = String(explanation);
      logger.error(...logged(fields, advice`${name} at ${url} refuses the connection: ${explanation}`));
    } else if (wasEstablished) {
      logger.warn(...logged(fields, advice`lost the connection to ${name}: ${explanation}`));
    } else {
      this.#failures += 1;
      if (this.#failures === failuresBeforeReport) {
        logger.warn(
          ...logged(fields, advice`cannot reach ${name} at ${url}, will keep trying: ${explanation}`),
        );
      } else {
        logger.debug(...logged(fields, advice`cannot reach ${name} at ${url}: ${explanation}`));
      }
    }
  }
}

/**
 * A warning is logged after this number of failures. Members start one after the other, so failures in the first
 * seconds are normal.
 */
const failuresBeforeReport = 8;

/** Whether only an operator can solve the problem. */
function isRefusal(end: OutboundEnd): boolean {
  return end.kind === 'malformed' || (end.kind === 'refused' && end.reason.kind !== 'unconfirmed');
}

function explain(end: OutboundEnd): Wording {
  switch (end.kind) {
    case 'closed-by-peer':
      return 'the peer closed it';
    case 'silent':
      return 'it stopped responding';
    case 'lost':
    case 'malformed':
    case 'refused':
      return end.message;
  }
}
