import type { Author, SessionStamp } from '@quorate/protocol';
import type { MonotonicMs } from '@quorate/raft';

/** The part of an AbortSignal that calls need. Every call needs one, so a server may implement its own. */
export type CancelSignal = Pick<AbortSignal, 'aborted'> & {
  addEventListener(type: 'abort', listener: () => void, options?: { readonly once: true }): void;
  removeEventListener(type: 'abort', listener: () => void): void;
};

/** The limits of a request. */
export type Call = {
  /** The deadline on the member's monotonic clock. */
  readonly deadlineMs: MonotonicMs;
  readonly signal?: CancelSignal;
  /**
   * Requests with the same caller share one caller's allowance of read time. By default a request is its own caller,
   * and is never refused for its expected wait, because the member's own work must continue in an overload.
   */
  readonly caller?: object;
  /**
   * The client session and sequence number of the write, so that the write takes effect once, however often it is
   * sent. A request that makes several writes must not have one.
   */
  readonly session?: SessionStamp | undefined;
  /** The user in whose name a write is executed. None while authentication is off, or for a member's own writes. */
  readonly author?: Author | undefined;
  /**
   * Checked right before the core gets the write, after the core has received all earlier writes without a
   * precondition. If the check fails, the write fails with `not-leader` and is in no log.
   */
  readonly precondition?: (() => boolean) | undefined;
};
