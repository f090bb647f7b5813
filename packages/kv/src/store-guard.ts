import { isError } from '@quorate/protocol/realms';
import { EngineError } from './engine/engine-error.ts';
import { StoreError } from './store-error.ts';

/** Tracks whether a store is usable, and records the error that makes it unusable. */
export class StoreGuard {
  /** The error after which the store can only be closed. */
  failure: Error | null = null;
  /** `incomplete`: the installation of a snapshot has failed after its first change, and must be retried. */
  phase: 'serving' | 'installing' | 'incomplete' = 'serving';

  /** Throws the failure, or a StoreError `installing`. */
  check(): void {
    if (this.failure !== null) throw this.failure;
    if (this.phase !== 'serving') throw new StoreError('installing');
  }

  /** Runs a read. After an error of the engine the store cannot be used, but a refused request does no harm. */
  read<Result>(work: () => Result): Result {
    try {
      return work();
    } catch (error) {
      if (error instanceof EngineError) this.failure ??= error;
      throw error;
    }
  }

  /** Runs a change. After any error memory and engine may differ, so the store cannot be used. */
  change<Result>(work: () => Result): Result {
    this.check();
    try {
      return work();
    } catch (error) {
      this.failure = isError(error) ? error : new Error('the store failed', { cause: error });
      throw this.failure;
    }
  }
}
