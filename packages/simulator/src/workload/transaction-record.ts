/** The namespace of the programs that use `transact`, `lead` and `register`. All keys below are relative to it. */
export const servicePrefix = 'apps/';
export const accountPrefix = 'accounts/';
/** The sum of all accounts is 0. */
export const accounts: readonly string[] = ['a', 'b', 'c'].map((name) => accountPrefix + name);
/** Once somebody is on duty, there are always from one to `dutyMax` keys here. */
export const dutyPrefix = 'duty/';
export const dutyMax = 3;
export const electionName = 'leader';
/** Each run that writes also puts its name into its program's key here, so that the log shows whether and when it committed. */
export const markPrefix = 'marks/';

/** The entries that a function was given for a key or a prefix, as `key=value` in the order of keys. */
export type TransactionRead = {
  readonly target: { readonly key: string } | { readonly prefix: string };
  readonly seen: readonly string[];
};

/** A run of a transaction's function that has come to its end. */
export type TransactionRun = { readonly mark: string; readonly reads: readonly TransactionRead[] };

/** A call of `transact`. */
export type TransactionCall = {
  readonly what: string;
  readonly isReadOnly: boolean;
  /** A member had applied this revision when the call began. */
  readonly sinceRevision: number;
  /** The fencing token of the leadership that guards it, or null. */
  readonly token: number | null;
  readonly runs: TransactionRun[];
  /** The run whose result the call has resolved to, or what its error says about the effect. */
  outcome: TransactionRun | 'none' | 'unknown';
};
