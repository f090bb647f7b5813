import type { Store } from '@quorate/kv';

/** Below this part of the quota nothing depends on the exact figure. */
const exactFromRatio = 0.5;
/** Deletions that take less than this part of the quota count like other records. */
const exemptMinRatio = 0.01;

/**
 * Measures the space that counts against the quota: what the engine uses, without a large deletion at the compacted
 * revision. Watchers may start at that revision, so the deletion's records stay until a later revision is compacted. If
 * those records counted, a store that was emptied could refuse the very write that makes a later revision.
 */
export class QuotaMeter {
  readonly #store: Store;
  readonly #quotaBytes: number;
  #exempt = { revision: 0, bytes: 0 };

  constructor(store: Store, quotaBytes: number) {
    this.#store = store;
    this.#quotaBytes = quotaBytes;
  }

  /** The revision whose deletions the last `measure` did not count, or null. */
  get exemptRevision(): number | null {
    return this.#exempt.bytes > 0 ? this.#exempt.revision : null;
  }

  /** Costs a query of the engine. Throws an EngineError. */
  measure(): number {
    const { sizeInUseBytes, compactedRevision, isInstalling, isRemoving } = this.#store;
    if (isInstalling || sizeInUseBytes < this.#quotaBytes * exactFromRatio) {
      this.#exempt = { revision: 0, bytes: 0 };
    } else if (!isRemoving && compactedRevision !== this.#exempt.revision) {
      // The previous exemption has lasted until the end of the removal, so that no write had to wait for that removal.
      const bytes = this.#store.history.compactedDeletionBytes();
      const isLarge = bytes >= this.#quotaBytes * exemptMinRatio;
      this.#exempt = { revision: compactedRevision, bytes: isLarge ? bytes : 0 };
    }
    return Math.max(0, sizeInUseBytes - this.#exempt.bytes);
  }
}
