import { type NameList, OptionNames } from '../options/option-names.ts';

/** The options of every call. */
export type CallOptions = {
  /** The timeout of the whole call, in milliseconds. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  /** Cancels the call when aborted. A write that was already sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
};

export const callNames: NameList<CallOptions> = {
  timeoutMs: true,
  signal: {
    findNestedProblem: (where, path, value) =>
      typeof (value as Partial<AbortSignal>).addEventListener === 'function'
        ? null
        : `${where}: ${path} must be an AbortSignal, such as controller.signal`,
  },
};

/** The valid option names of a call that takes only the common options. */
export const callOptions = new OptionNames<CallOptions>(callNames);

/** Keeps only `timeoutMs` and `signal`, for passing on to an inner call. */
export function toCallOptions({ timeoutMs, signal }: CallOptions): CallOptions {
  return { ...(timeoutMs === undefined ? {} : { timeoutMs }), signal };
}
