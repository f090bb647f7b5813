import { type CallOptions, callOptions } from '../calls/call-options.ts';
import type { Comparison } from '../keys/compare.ts';
import type { Ownership } from './ownership.ts';

/**
 * A lock that this process holds. Nobody else holds it while its key exists. But a process that was paused may not know
 * yet that it has lost the lock: pass `fencingToken` to the resource that the lock protects, or `held` to transactions.
 * See docs/guides/locks.md.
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

  /** A number that is greater for each new owner. A resource that has seen a greater one must refuse this owner. */
  get fencingToken(): number {
    return this.#ownership.fencingToken;
  }

  /** A condition for `transaction().if(lock.held)`: true while the lock is held. */
  get held(): Comparison {
    return this.#ownership.held;
  }

  /** Aborted when the lock may be lost. Stop using the protected resource then. */
  get lost(): AbortSignal {
    return this.#ownership.lease.lost;
  }

  /** Releases the lock. It is no error if the lock was already lost. */
  async release(options: CallOptions = {}): Promise<void> {
    callOptions.check('lock.release', options, arguments[1]);
    await this.#ownership.giveUp(options);
  }

  /** Releases the lock. If that fails, the client goes on trying while the lease lasts. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.release().catch(() => undefined);
  }
}
