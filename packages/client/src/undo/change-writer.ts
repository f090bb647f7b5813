import { compare } from '../keys/compare.ts';
import { operation } from '../keys/operation.ts';
import type { Transaction } from '../keys/transaction.ts';
import type { Change, Changes } from './change-list.ts';
import { type Cluster, wallTimeOf, type Entry, hasCode } from './entries.ts';
import type { Progress } from './journal.ts';
import { UndoError } from './undo-error.ts';

/**
 * The defaults of `--max-txn-ops` and, with room for the envelope, `--max-request-bytes`. No API call reports a
 * member's actual limits.
 */
const defaults = { operations: 128, bytes: 1.5 * 1024 * 1024 - 1024 };
/** The highest `--max-txn-ops`. */
const operationsMax = 10_000;
/** The highest `--max-request-bytes`, and by how much a request that only reads may exceed a member's limit. */
const request = { maxBytes: 16 * 1024 * 1024, slackBytes: 512 * 1024 };
/** The maximum size of a comparison and a put, excluding the keys and the value. */
const overheadBytes = 56;
const namedMax = 20;

/** A key that cannot be written as previewed, because the key has changed or the lease has ended. */
export type Conflict = {
  readonly key: Uint8Array;
  readonly reason: 'created' | 'changed' | 'deleted' | 'lease-ended';
};

/** Records the plan and its progress, so that a later run can resume the undo. */
export interface WriteLog {
  /** Makes the plan durable. Does nothing if it is durable already. */
  keep(): Promise<void>;
  record(progress: Progress): Promise<void>;
}

/** Writes the changes of a preview, each on the condition that its key is still as the preview saw it. */
export class ChangeWriter {
  written = 0;
  transactions = 0;
  /** The revisions of the first and the last transaction. */
  revisions: { readonly first: number; readonly last: number } | null = null;
  /** The number of keys that are not restored, because their TTL has ended since the preview. */
  expired = 0;
  conflictCount = 0;
  /** The first `namedMax` conflicts. */
  readonly conflicts: Conflict[] = [];
  readonly #cluster: Cluster;
  readonly #changes: Changes;
  readonly #log: WriteLog;
  readonly #isResumed: boolean;
  #limits = defaults;
  /** The first change that the cluster refuses for its size. */
  #refused: UndoError | null = null;

  constructor(cluster: Cluster, changes: Changes, log: WriteLog, isResumed: boolean) {
    this.#cluster = cluster;
    this.#changes = changes;
    this.#log = log;
    this.#isResumed = isResumed;
  }

  /** Whether all changes fit in one transaction. Probes the cluster's limits with read-only transactions. */
  async fitsOneTransaction(): Promise<boolean> {
    const { count } = this.#changes;
    let operations = count <= operationsMax ? count : defaults.operations;
    while (operations > 1 && !(await this.#allows(operations))) {
      operations = operations > defaults.operations ? defaults.operations : Math.floor(operations / 2);
    }
    this.#limits = { ...defaults, operations };
    if (operations === count) {
      let bytes = 0;
      for await (const change of this.#changes) bytes += sizeOf([change]);
      const mayFit = bytes > defaults.bytes && bytes <= request.maxBytes;
      if (mayFit && (await this.#allows(1, bytes + request.slackBytes))) this.#limits = { operations, bytes };
    }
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
    this.expired = 0;
    this.conflictCount = 0;
    this.conflicts.length = 0;
    for await (const batch of this.#batches()) {
      if (!(await this.#writeBatch(batch, skipsConflicts))) return;
      onProgress(this.written);
    }
    if (this.#refused !== null) throw this.#refused;
  }

  /** Whether the first change is applied and the last is not, as when another run of this undo is in progress. */
  async isHalfMade(): Promise<boolean> {
    const { client, call } = this.#cluster;
    const isMade = async (change: Change) => isResultOf(change, await client.get(change.key, call));
    let last: Change | null = null;
    for await (const change of this.#changes) {
      if (last === null && !(await isMade(change))) return false;
      last = change;
    }
    return last !== null && !(await isMade(last));
  }

  async #writeBatch(batch: readonly Change[], skipsConflicts: boolean): Promise<boolean> {
    // A key may be created and deleted again between the transaction and the search for the conflict.
    for (let rest = batch, attempts = batch.length + 3; rest.length > 0; attempts -= 1) {
      const outcome = await this.#commit(rest);
      if (outcome === 'written') return true;
      if (outcome === 'too-large') {
        await this.#log.keep();
        if (rest.length === 1) return (await this.#writeAlone(rest)) || skipsConflicts;
        const half = Math.ceil(rest.length / 2);
        this.#limits = { ...this.#limits, bytes: Math.min(this.#limits.bytes, sizeOf(rest) / 2) };
        if (!(await this.#writeBatch(rest.slice(0, half), skipsConflicts))) return false;
        return this.#writeBatch(rest.slice(half), skipsConflicts);
      }
      const { conflictCount } = this;
      const unchanged = await this.#withoutConflicts(rest);
      if (attempts === 0) {
        for (const { key } of unchanged) this.#note(key, 'changed');
        return skipsConflicts;
      }
      if (this.conflictCount > conflictCount && !skipsConflicts) return false;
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
      await this.#count(batch, revision);
      return 'written';
    } catch (error) {
      if (hasCode(error, 'lease-not-found')) return 'conflict';
      if (hasCode(error, 'request-too-large', 'too-many-operations')) return 'too-large';
      // A full store compacts its history, so the next run may find the old values only in the plan.
      if (hasCode(error, 'database-full')) await this.#log.keep();
      throw error;
    }
  }

  /**
   * Writes a value that is too large to share a request with a condition. Checks the key before and after the put. If
   * another client's write came in between, restores that write. Resolves to false at a conflict.
   */
  async #writeAlone(batch: readonly Change[]): Promise<boolean> {
    const { expired } = this;
    const [change] = await this.#withoutConflicts(batch);
    if (change === undefined) return this.expired > expired;
    const { key, value, lease, ttlSeconds, seenRevision } = change;
    const { client } = this.#cluster;
    const options = { previous: true, ...(ttlSeconds > 0 ? { ttlSeconds } : { lease }) };
    const result =
      value === null
        ? null
        : await client.put(key, value, options).catch((error: unknown) => {
            if (hasCode(error, 'request-too-large')) return null;
            throw error;
          });
    if (result === null) {
      this.#refused ??= new UndoError({ code: 'too-large', key, bytes: sizeOf(batch) });
      return true;
    }
    const { previous, revision } = result;
    if ((previous?.modRevision ?? 0) === seenRevision) {
      await this.#count(batch, revision);
      return true;
    }
    await this.#putBack(key, previous, revision);
    this.#note(key, 'changed');
    return false;
  }

  /** Reverts the write at `revision`, unless the key has changed again. */
  async #putBack(key: Uint8Array, previous: Entry | null, revision: number): Promise<void> {
    const { client } = this.#cluster;
    const ifUnchanged = () => this.#transaction().if(compare(key, 'modRevision', '=', revision));
    if (previous === null) {
      await ifUnchanged().then(operation.delete(key)).commit();
      return;
    }
    const { value, lease } = previous;
    try {
      await ifUnchanged()
        .then(operation.put(key, value, { lease }))
        .commit();
    } catch (error) {
      // The previous value may also be too large to share a request with a condition.
      if (!hasCode(error, 'request-too-large')) throw error;
      if ((await ifUnchanged().commit()).succeeded) await client.put(key, value, { lease });
    }
  }

  async #count(batch: readonly Change[], revision: number): Promise<void> {
    this.written += batch.length;
    this.transactions += 1;
    this.revisions = { first: this.revisions?.first ?? revision, last: revision };
    const last = batch.at(-1);
    // The next run must come back to a change that was refused.
    if (last !== undefined && this.#refused === null)
      await this.#log.record({ position: last.index + 1, revision });
  }

  /**
   * Finds the changes that an earlier run applied after it last recorded its progress. Another client may have deleted
   * such a key since.
   */
  async #madeBefore(batch: readonly Change[], revisions: readonly number[]): Promise<Set<Change>> {
    const { client, call } = this.#cluster;
    const made = new Set<Change>();
    let revision = 0;
    for (const [index, change] of batch.entries()) {
      if (revisions[index] === change.seenRevision) continue;
      const entry = revisions[index] === 0 ? null : await client.get(change.key, call);
      if (!isResultOf(change, entry)) continue;
      made.add(change);
      revision ||= entry?.modRevision ?? 0;
    }
    const absent = batch.filter(({ seenRevision }, index) => seenRevision === 0 && revisions[index] === 0);
    try {
      for (const change of revision === 0 ? [] : absent) {
        if ((await client.get(change.key, { ...call, revision })) !== null) made.add(change);
      }
    } catch (error) {
      // After a compaction, it is unknown whether the earlier run restored such a key. Restoring it loses no value.
      if (!hasCode(error, 'compacted')) throw error;
    }
    return made;
  }

  /** Notes the conflicts, and returns the changes that are still to be made. */
  async #withoutConflicts(batch: readonly Change[]): Promise<Change[]> {
    const revisions = await this.#revisionsOf(batch);
    const made = this.#isResumed ? await this.#madeBefore(batch, revisions) : null;
    const leases = batch.map(({ lease }) => lease);
    const ended = await endedLeases(this.#cluster, leases);
    return batch.flatMap((change, index) => {
      if (made?.has(change) === true) return [];
      const { key, seenRevision, lease, endsAtMs } = change;
      const revision = revisions[index];
      if (revision === seenRevision) {
        if (endsAtMs > 0 && (lease === 0n || ended.has(lease))) return this.#withTimeLeft(change);
        if (!ended.has(lease)) return [change];
        this.#note(key, 'lease-ended');
      } else if (revision === 0) this.#note(key, 'deleted');
      else this.#note(key, seenRevision === 0 ? 'created' : 'changed');
      return [];
    });
  }

  /**
   * Gives a key its remaining TTL if the cluster has forgotten the TTL's lease. The undo's own writes can cause the
   * compaction that discards the lease.
   */
  #withTimeLeft(change: Change): Change[] {
    const ttlSeconds = Math.ceil((change.endsAtMs - wallTimeOf(this.#cluster)) / 1000);
    if (ttlSeconds > 0) return [{ ...change, lease: 0n, ttlSeconds }];
    this.expired += 1;
    return [];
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

  async #allows(operations: number, valueBytes = 0): Promise<boolean> {
    for await (const { key } of this.#changes) {
      if (operations * (key.length + overheadBytes) > defaults.bytes) return false;
      const condition =
        valueBytes === 0
          ? compare(key, 'version', '=', 0)
          : compare(key, 'value', '=', new Uint8Array(valueBytes));
      const conditions = Array.from({ length: operations }, () => condition);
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

/** Returns the leases among `ids` that no longer exist. Ignores 0n, which means no lease. */
async function endedLeases({ client, call }: Cluster, ids: readonly bigint[]): Promise<Set<bigint>> {
  const distinct = [...new Set(ids)].filter((id) => id !== 0n);
  const statuses = await Promise.all(distinct.map((id) => client.leaseStatus(id, call)));
  return new Set(distinct.filter((_, index) => statuses[index] === null));
}

function isResultOf({ value, lease, ttlSeconds, endsAtMs }: Change, entry: Entry | null): boolean {
  if (value === null || entry === null) return value === entry;
  return (
    (ttlSeconds > 0 || endsAtMs > 0 ? entry.lease !== 0n : entry.lease === lease) &&
    Buffer.compare(entry.value, value) === 0
  );
}

function sizeOf(changes: readonly Change[]): number {
  return changes.reduce(
    (sum, { key, value }) => sum + 2 * key.length + (value?.length ?? 0) + overheadBytes,
    0,
  );
}
