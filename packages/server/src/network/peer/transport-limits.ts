import { payloadMaxBytes } from './frame.ts';

/** The limits of connections with peers, in bytes, counts and milliseconds. */
export type TransportLimits = {
  /** The largest queue to one peer. Messages beyond it are dropped and reported. */
  readonly queueMessagesMax: number;
  readonly queueMaxBytes: number;
  /** The approximate size of frames with entries. Such frames are written only while the socket buffers fewer bytes. */
  readonly bulkWindowBytes: number;
  /**
   * Urgent messages and calls are not written while this many bytes wait in the socket, because the peer does not read.
   */
  readonly urgentWindowBytes: number;
  readonly payloadMaxBytes: number;
  /** The largest request of a call. */
  readonly callMaxBytes: number;
  /** The largest answer to a call. */
  readonly answerMaxBytes: number;
  /** While this many bytes of answers wait in the socket, further calls are refused. */
  readonly answerWindowBytes: number;
  /** The timeout for connecting and for the exchange of Hello and reply. */
  readonly greetingTimeoutMs: number;
  /** The most connections without a valid Hello. Beyond it, the oldest is closed. */
  readonly greetingsMax: number;
  /** The most connections that claim to be the same member and still await confirmation. */
  readonly unconfirmedMax: number;
  /** The time that a member has to answer an inquiry. */
  readonly inquiryTimeoutMs: number;
  /** The shortest time between two inquiries for the latest configuration. */
  readonly findMembersPauseMs: number;
  /** The time that an existing connection has to answer when the same peer opens another one. */
  readonly probeTimeoutMs: number;
  readonly pingIntervalMs: number;
  readonly silentIntervalsMax: number;
  readonly reconnectInitialMs: number;
  readonly reconnectMaxMs: number;
  /** A connection that has lasted this long resets the backoff for reconnecting. */
  readonly stableAfterMs: number;
  /** The pause after a refusal, which only an operator can resolve. */
  readonly refusedRetryMs: number;
};

export const defaultTransportLimits: TransportLimits = {
  queueMessagesMax: 4096,
  queueMaxBytes: 64 * 1024 * 1024,
  bulkWindowBytes: 256 * 1024,
  urgentWindowBytes: 512 * 1024,
  payloadMaxBytes,
  callMaxBytes: 64 * 1024,
  answerMaxBytes: 1024 * 1024,
  answerWindowBytes: 4 * 1024 * 1024,
  greetingTimeoutMs: 5_000,
  greetingsMax: 64,
  unconfirmedMax: 4,
  inquiryTimeoutMs: 3_000,
  findMembersPauseMs: 1_000,
  probeTimeoutMs: 1_000,
  pingIntervalMs: 2_000,
  silentIntervalsMax: 3,
  reconnectInitialMs: 50,
  reconnectMaxMs: 1_000,
  stableAfterMs: 5_000,
  refusedRetryMs: 10_000,
};
