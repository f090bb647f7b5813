import { compare, operation, type Transaction } from '@quorate/client';
import type { Change, ChangeList } from './change-list.ts';
import { endedLeases } from './difference.ts';
import { type Cluster, hasCode } from './entries.ts';

/** The defaults of `--max-txn-ops` and, with room for the envelope, `--max-request-bytes`. No method tells a member's own. */
const defaults = { operations: 128, bytes: 1.5 * 1024 * 1024 - 1024 };
/** The highest `--max-txn-ops`. */
const operationsMax = 10_000;
/** What a comparison and a put take besides keys and value, at most. */
const overheadBytes = 56;
const namedMax = 20;

/** A key that is not as the preview saw it. */
export type Conflict = {
  readonly key: Uint8Array;
  readonly reason: 'created' | 'changed' | 'deleted' | 'lease-ended';
};

/** Writes the changes of a preview, each on the condition that its key is still as the preview saw it. */
export class ChangeWriter {
  written = 0;
  transactions = 0;
  /** The revisions of the first and the last transaction. */
  revisions: { readonly first: number; readonly last: number } | null = null;
  conflictCount = 0;
  /** The first ones. */
  readonly conflicts: Conflict[] = [];
  readonly #cluster: Cluster;
  readonly #changes: ChangeList;
  #limits = defaults;

  constructor(cluster: Cluster, changes: ChangeList) {
    this.#cluster = cluster;
    this.#changes = changes;
  }

  /** Whether one transaction takes all changes. It finds the cluster's limit of operations by reads. */
  async fitsOneTransaction(): Promise<boolean> {
    const { count } = this.#changes;
    let operations = count <= operationsMax ? count : defaults.operations;
    while (operations > 1 && !(await this.#allows(operations))) {
      operations = operations > defaults.operations ? defaults.operations : Math.floor(operations / 2);
    }
    this.#limits = { ...defaults, operations };
    for await (const batch of this.#batches()) return batch.length === count;
    return true;
  }

  /** Looks for conflicts, and writes nothing. */
  async check(onProgress: (keys: number) => void): Promise<void> {
    let checked = 0;
    for await (const batch of this.#batches()) {
      await this.#withoutConflicts(batch);
      checked += batch.length;
      onProgress(checked);
    }
  }

  /** Stops at the first transaction with a conflict, unless it `skipsConflicts`. */
  async write(skipsConflicts: boolean, onProgress: (keys: number) => void): Promise<void> {
    for await (const batch of this.#batches()) {
      if (!(await this.#writeBatch(batch, skipsConflicts))) return;
      onProgress(this.written);
    }
  }

  async #writeBatch(batch: readonly Change[], skipsConflicts: boolean): Promise<boolean> {
    // A key may be created and deleted again between the transaction and the search for the conflict.
    for (let rest = batch, attempts = batch.length + 3; rest.length > 0; attempts -= 1) {
      const outcome = await this.#commit(rest);
      if (outcome === 'written') return true;
      if (outcome === 'too-large') {
        const half = Math.ceil(rest.length / 2);
        this.#limits = { ...this.#limits, bytes: Math.min(this.#limits.bytes, sizeOf(rest) / 2) };
        if (!(await this.#writeBatch(rest.slice(0, half), skipsConflicts))) return false;
        return this.#writeBatch(rest.slice(half), skipsConflicts);
      }
      const unchanged = await this.#withoutConflicts(rest);
      if (attempts === 0) {
        for (const { key } of unchanged) this.#note(key, 'changed');
        return skipsConflicts;
      }
      if (unchanged.length < rest.length && !skipsConflicts) return false;
      rest = unchanged;
    }
    return true;
  }

  async #commit(batch: readonly Change[]): Promise<'written' | 'conflict' | 'too-large'> {
    const transaction = this.#transaction()
      .if(...batch.map(({ key, seenRevision }) => compare(key, 'modRevision', '=', seenRevision)))
      .then(
        ...batch.map(({ key, value, lease, ttlSeconds }) =>
          value === null
            ? operation.delete(key)
            : operation.put(key, value, ttlSeconds > 0 ? { ttlSeconds } : { lease }),
        ),
      );
    try {
      // Without the signal: Ctrl-C waits for the answer, so that the command knows what it has written.
      const { succeeded, revision } = await transaction.commit();
      if (!succeeded) return 'conflict';
      this.written += batch.length;
      this.transactions += 1;
      this.revisions = { first: this.revisions?.first ?? revision, last: revision };
      return 'written';
    } catch (error) {
      if (hasCode(error, 'lease-not-found')) return 'conflict';
      if (batch.length > 1 && hasCode(error, 'request-too-large', 'too-many-operations')) return 'too-large';
      throw error;
    }
  }

  /** Notes the conflicts, and returns the other changes. */
  async #withoutConflicts(batch: readonly Change[]): Promise<Change[]> {
    const revisions = await this.#revisionsOf(batch);
    const leases = batch.map(({ lease }) => lease);
    const ended = await endedLeases(this.#cluster, leases);
    return batch.filter(({ key, seenRevision, lease }, index) => {
      const revision = revisions[index];
      if (revision === seenRevision && !ended.has(lease)) return true;
      if (revision === seenRevision) this.#note(key, 'lease-ended');
      else if (revision === 0) this.#note(key, 'deleted');
      else this.#note(key, seenRevision === 0 ? 'created' : 'changed');
      return false;
    });
  }

  async #revisionsOf(batch: readonly Change[]): Promise<number[]> {
    const reads = batch.map(({ key }) => operation.range({ key }, { keysOnly: true }));
    try {
      const { results } = await this.#transaction()
        .then(...reads)
        .commit(this.#cluster.call);
      return results.map((result) => (result.kind === 'range' ? (result.items[0]?.modRevision ?? 0) : 0));
    } catch (error) {
      if (batch.length === 1 || !hasCode(error, 'request-too-large', 'too-many-operations')) throw error;
      const half = Math.ceil(batch.length / 2);
      return [
        ...(await this.#revisionsOf(batch.slice(0, half))),
        ...(await this.#revisionsOf(batch.slice(half))),
      ];
    }
  }

  #note(key: Uint8Array, reason: Conflict['reason']): void {
    this.conflictCount += 1;
    if (this.conflicts.length < namedMax) this.conflicts.push({ key: Uint8Array.from(key), reason });
  }

  async #allows(operations: number): Promise<boolean> {
    for await (const { key } of this.#changes) {
      if (operations * (key.length + overheadBytes) > defaults.bytes) return false;
      const conditions = Array.from({ length: operations }, () => compare(key, 'version', '=', 0));
      try {
        await this.#transaction()
          .if(...conditions)
          .commit(this.#cluster.call);
        return true;
      } catch (error) {
        if (hasCode(error, 'too-many-operations', 'request-too-large')) return false;
        throw error;
      }
    }
    return true;
  }

  async *#batches(): AsyncGenerator<Change[], void> {
    let batch: Change[] = [];
    let bytes = 0;
    for await (const change of this.#changes) {
      const size = sizeOf([change]);
      if (
        batch.length > 0 &&
        (batch.length >= this.#limits.operations || bytes + size > this.#limits.bytes)
      ) {
        yield batch;
        batch = [];
        bytes = 0;
      }
      batch.push(change);
      bytes += size;
    }
    if (batch.length > 0) yield batch;
  }

  #transaction(): Transaction {
    return this.#cluster.client.transaction();
  }
}

function sizeOf(changes: readonly Change[]): number {
  return changes.reduce(
    (sum, { key, value }) => sum + 2 * key.length + (value?.length ?? 0) + overheadBytes,
    0,
  );
}
