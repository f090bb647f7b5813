import type { Bytes } from '../bytes.ts';
import { type CallOptions, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { timeLimitOf } from '../calls/prepared-call.ts';
import type { Comparison } from '../keys/compare.ts';
import type { HolderOptions } from './locked-work.ts';
import { NameTaken, own, type Ownership, type QueueClient } from './ownership.ts';

export type TryLockOptions = Omit<HolderOptions, 'waitMs'> & CallOptions;

/**
 * Takes a lock without waiting for it. Resolves to null if another client holds the lock or is ahead in its queue. If
 * several clients try a free lock at once, exactly one gets it.
 */
export async function tryLock(
  client: QueueClient,
  caller: Caller,
  name: Bytes,
  options: TryLockOptions,
): Promise<Lock | null> {
  const waitMs = timeLimitOf(options, caller.settings).timeoutMs;
  try {
    return new Lock(await own(client, caller, name, options.holder ?? '', { ...options, waitMs }, true));
  } catch (error) {
    if (error instanceof NameTaken) return null;
    throw error;
  }
}

/**
 * A lock that this process holds. No other process holds the lock while `key` exists. But a process that was paused may
 * not know yet that it has lost the lock. So pass `fencingToken` to the resource that the lock protects. For writes to
 * the cluster, pass `held` as an option instead. See docs/guides/locks.md.
 */
export class Lock implements AsyncDisposable {
  readonly #ownership: Ownership;

  /** Made by `QuorateClient.lock`. */
  constructor(ownership: Ownership) {
    this.#ownership = ownership;
  }

  /** The key that exists while the lock is held. */
  get key(): Uint8Array {
    return this.#ownership.key;
  }

  /**
   * A number that increases with each owner. A resource that has seen a higher token must reject this owner's requests.
   */
  get fencingToken(): number {
    return this.#ownership.fencingToken;
  }

  /**
   * A condition that is true while the lock is held. Pass it to a write as the option `held`, or to `transaction().if`.
   */
  get held(): Comparison {
    return this.#ownership.held;
  }

  /**
   * Aborted when the lock may be lost, or is released. Stop using the protected resource then. The first read begins to
   * watch the lock's key, so read it before the work starts.
   */
  get lost(): AbortSignal {
    return this.#ownership.lost;
  }

  /** Releases the lock. It is no error if the lock was already lost. */
  async release(options: CallOptions = {}): Promise<void> {
    callOptions.check('lock.release', options, arguments[1]);
    await this.#ownership.giveUp(options);
  }

  /** Releases the lock. If that fails, the client keeps retrying while the lease lasts. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.release().catch(() => undefined);
  }
}
