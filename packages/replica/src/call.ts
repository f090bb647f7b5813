import type { Author, SessionStamp } from '@quorate/protocol';
import type { MonotonicMs } from '@quorate/raft';

/** The part of an AbortSignal that calls need. A server may have its own, because every call needs one. */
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
   * Requests with the same caller share one caller's part of the read time. Default: a caller of its own, whose request
   * is not refused for the time that it would wait, because the member's own work must go on in an overload.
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
   * Checked right before the core gets the write, when it has all earlier writes without a precondition. If it is false,
   * the write fails with `not-leader` and is in no log.
   */
  readonly precondition?: (() => boolean) | undefined;
};
