/** `salt` is either the prefix of a hash, which includes the cost, or a number: the cost for a newly generated salt. */
export type BcryptTask = { readonly password: string; readonly salt: string | number };

/** Computes bcrypt outside of the event loop. The caller limits the number of tasks that run. */
export interface Bcrypt {
  /** Resolves with the whole text of the hash. */
  hash(task: BcryptTask): Promise<string>;
  /** Called when no task runs or waits. Frees the resources that were kept for the next task. */
  endIdle(): Promise<void>;
}
