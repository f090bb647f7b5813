import type { CallOptions } from './caller.ts';
import { type NameList, OptionNames } from '../options/option-names.ts';

export const callNames: NameList<CallOptions> = {
  timeoutMs: true,
  signal: {
    findNestedProblem: (where, path, value) =>
      typeof (value as Partial<AbortSignal>).addEventListener === 'function'
        ? null
        : `${where}: ${path} must be an AbortSignal, such as controller.signal`,
  },
};

/** The options of a call that has none of its own. */
export const callOptions = new OptionNames<CallOptions>(callNames);

/** Leaves out the options that concern only the caller, before it makes a call with them. */
export function toCallOptions({ timeoutMs, signal }: CallOptions): CallOptions {
  return { ...(timeoutMs === undefined ? {} : { timeoutMs }), signal };
}
