import type { CallOptions } from './caller.ts';
import { type NameList, OptionNames } from './option-names.ts';

export const callNames: NameList<CallOptions> = { timeoutMs: true, signal: true };

/** The options of a call that has none of its own. */
export const callOptions = new OptionNames<CallOptions>(callNames);

/** Leaves out the options that concern only the caller, before it makes a call with them. */
export function toCallOptions({ timeoutMs, signal }: CallOptions): CallOptions {
  return { ...(timeoutMs === undefined ? {} : { timeoutMs }), signal };
}
