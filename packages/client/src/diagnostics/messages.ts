import { isError } from '@quorate/protocol/internal/realms';
import { errorCodes, type Outcome, QuorateError, type QuorateErrorCode } from '../quorate-error.ts';

/** What a subscriber learns of an error. The error itself may hold a value, in its message or in its cause. */
export type TracedError = {
  readonly name: string;
  /** Null if a function of the program has thrown the error, such as that of `values.update`. */
  readonly code: QuorateErrorCode | null;
  readonly outcome: Outcome;
  readonly message: string;
};

/** The message of the tracing channel `quorate:call`. All events of a call have the same object. It has no keys, values or results. */
export type TracedCall = {
  /** Such as `put`, `values.update` or `transaction.commit`. */
  readonly method: string;
  /** Set before the event `error`. */
  error?: TracedError;
  /** How often the function of `transact` or `values.update` has begun to run. Set at its first run. */
  runs?: number;
  /** The option `label` of `transact`. */
  label?: string;
  /**
   * The `host:port` that has answered the call's latest request, or at which it was tried last. It is set only while the event
   * `start` has a subscriber, and neither for a write that goes to all voters nor by an embedded member's own client.
   */
  endpoint?: string;
};

/** The message of the channel `quorate:retry`: an attempt has failed, and another one follows. */
export type RetryMessage = {
  /** The calls that the request serves. Empty for background work, and while `quorate:call` has no subscriber. */
  readonly calls: readonly TracedCall[];
  /** Where the attempt has failed. Null if it went to all voters. */
  readonly endpoint: string | null;
  readonly error: TracedError;
  /** The pause before the next attempt, in milliseconds. */
  readonly pauseMs: number;
};

/** The message of the channels `quorate:hedge` and `quorate:endpoint`: a copy of a request, or the next request, goes elsewhere. */
export type EndpointMessage = {
  /** The calls that the request serves: several for a batch of puts, and none for background work. */
  readonly calls: readonly TracedCall[];
  /** Both are `host:port`. They are the same if the address leads to several members. */
  readonly from: string;
  readonly to: string;
};

/** The message of the channel `quorate:background`: work begins that may outlive the call that starts it. */
export type BackgroundMessage = {
  /** Such as `job`, `lease` or `connection`. */
  readonly name: string;
  /** Begins the work. A subscriber may replace it by a function that calls it in another context, and returns its result. */
  run: () => unknown;
};

/** The messages of these errors may quote an argument, a key or a stored value. */
const quoting: ReadonlySet<QuorateErrorCode> = new Set(['invalid-argument', 'invalid-value', 'conflict']);

export function toTracedError(error: unknown): TracedError {
  if (!(error instanceof QuorateError)) {
    const name = isError(error) ? error.name : 'Error';
    return { name, code: null, outcome: 'unknown', message: 'a function of the program has failed' };
  }
  const { name, code, outcome } = error;
  return { name, code, outcome, message: quoting.has(code) ? errorCodes[code].meaning : error.message };
}
