import {
  type CallOptions,
  type Operation,
  operation,
  type QuorateClient,
  QuorateError,
  transactionOperationsMax,
} from '@quorate/client';
import { parseMeta, type QueueKeys } from '../store/layout.ts';
import { commitMaxBytes } from '../store/limits.ts';
import type { QueueOperation } from '../store/queue-transaction.ts';
import { BeyondHead, CachedSnapshot } from './cached-snapshot.ts';
import { commitIf } from './checked-commit.ts';
import type { Contention } from './contention.ts';
import { Draft, type Write } from './draft.ts';
import type { RangeBounds } from './range-bounds.ts';
import type { ReadCache } from './read-cache.ts';
import { RevisionSnapshot, type Snapshot, TransactSnapshot } from './snapshots.ts';
import type { Starvation } from './starvation.ts';
import { askForTurn, commitAttemptsMax, transactInTurn } from './turns.ts';

/**
 * One attempt to commit a batch. `outcomes` has the results of the operations that fit, which are valid only if the
 * commit takes effect.
 */
export type Attempt = {
  readonly outcomes: readonly PromiseSettledResult<unknown>[];
  readonly draft: Draft;
  /**
   * A revision of the store from before the commit. After an unknown outcome, the search for the commit starts there.
   */
  readonly revision: number;
};

/**
 * What this process remembers from one commit to a queue to the next. It only makes commits faster, and never changes
 * their results.
 */
export type LaneMemory = {
  readonly bounds: RangeBounds;
  readonly cache: ReadCache;
  readonly contention: Contention;
};

export type Batch = LaneMemory & {
  readonly client: QuorateClient;
  readonly queue: QueueKeys;
  readonly operations: readonly QueueOperation<unknown>[];
  readonly callOptions: CallOptions;
  readonly starvation: Starvation;
  readonly needsReceipt: boolean;
  readonly onlyDeletes: boolean;
  /**
   * Called before each commit is sent. If the commit's outcome is unknown, the caller needs the attempt to find out
   * whether it took effect.
   */
  onAttempt(attempt: Attempt): void;
};

/** Thrown if a batch reads or writes more keys than `transact` allows. Only its first `fitting` operations fit. */
class Overflow extends Error {
  readonly fitting: number;

  constructor(fitting: number) {
    super('the batch is too large for one transaction');
    this.fitting = fitting;
  }
}

/**
 * Commits as many of the batch's operations as fit into one commit, and at least one. Rejects with the client's error.
 */
export async function commitBatch(batch: Batch): Promise<Attempt> {
  try {
    return (batch.contention.mayUseCache ? await tryCached(batch) : null) ?? (await commitInTurn(batch));
  } catch (error) {
    dropCache(batch, 'unchecked');
    throw error;
  }
}

/** Drops the cached keys, which may be stale after an attempt that has conflicted, failed or written nothing. */
function dropCache({ cache, contention }: LaneMemory, result: 'conflict' | 'unchecked'): void {
  cache.clear();
  contention.note(result);
}

/**
 * Runs the batch on cached keys, and commits it in one round trip. Resolves to null if the batch must run again without
 * the cache. That is so after a conflict, and also if the batch writes nothing, because only a commit would check the
 * cached reads.
 */
async function tryCached(batch: Batch): Promise<Attempt | null> {
  const { client, queue, callOptions } = batch;
  if (needsLargeCommit(batch)) return null;
  const snapshot = new CachedSnapshot(batch);
  const attempt = await runOperations(batch, snapshot, false).catch((error: unknown) => {
    if (error instanceof Overflow || error instanceof BeyondHead) return null;
    throw error;
  });
  if (attempt !== null && !attempt.draft.isEmpty) {
    const writes = attempt.draft.writes();
    const conditions = [...snapshot.checks.conditions(), ...batch.cache.conditions()];
    const revision = await commitIf(client, conditions, writes.map(toOperation), {
      key: queue.meta,
      ...callOptions,
    });
    if (revision !== null) {
      batch.cache.apply(writes, revision);
      batch.contention.note('cached');
      return attempt;
    }
  }
  dropCache(batch, 'unchecked');
  return null;
}

async function commitInTurn(batch: Batch): Promise<Attempt> {
  if (needsLargeCommit(batch)) return commitLarge(batch);
  let [runs, writes] = [0, [] as readonly Write[]];
  try {
    const committed = await transactInTurn(
      batch,
      async (tx) => {
        runs += 1;
        if (runs > 1) batch.starvation.noteConflict();
        // The store lets conflicting transactions commit one after the other, but queues a transaction only after its
        // first conflict. If that conflict is likely, run only one operation in the first attempt, because the work for
        // the others would be wasted.
        const isProbe = runs === 1 && batch.contention.expectsConflict;
        const part = isProbe ? { ...batch, operations: batch.operations.slice(0, 1) } : batch;
        const attempt = await runOperations(
          part,
          new TransactSnapshot(tx, batch.bounds, batch.callOptions),
          false,
        );
        writes = attempt.draft.writes();
        for (const { key, value, ttlSeconds } of writes) {
          if (value === null) tx.delete(key);
          else tx.put(key, value, ttlSeconds === undefined ? {} : { ttlSeconds });
        }
        return attempt;
      },
      () => writes,
    );
    if (runs > 1 || writes.length === 0) dropCache(batch, runs > 1 ? 'conflict' : 'unchecked');
    else {
      batch.cache.apply(writes, null);
      batch.contention.note('uncontended');
    }
    return committed;
  } catch (error) {
    if (!(error instanceof Overflow)) throw error;
    const operations = batch.operations.slice(0, Math.max(1, error.fitting));
    const isAlone = error.fitting === 0 && batch.operations.length === 1;
    return (isAlone ? commitLarge : commitInTurn)({ ...batch, operations });
  }
}

/**
 * Whether the first operation reads more keys than `transact` can check. Such an operation is always alone in its
 * batch.
 */
function needsLargeCommit({ operations }: Batch): boolean {
  return (operations[0]?.expectedReads ?? 0) > transactionOperationsMax;
}

async function runOperations(batch: Batch, snapshot: Snapshot, isLarge: boolean): Promise<Attempt> {
  const { client, queue, callOptions, onlyDeletes } = batch;
  const { count: operationCount, isStarving } = batch.starvation.beginAttempt(batch.operations.length);
  const operations = batch.operations.slice(0, operationCount);
  // Count an index only after the snapshot is fixed. A count that is older than the snapshot could make
  // `removeOnComplete` remove too many jobs.
  const count = async (prefix: string): Promise<number> => {
    await (snapshot.pin?.(prefix) ?? meta);
    return client.count({ prefix }, callOptions);
  };
  const receiptIn = batch.needsReceipt ? queue : null;
  const draft = new Draft({ snapshot, count, receiptIn, onlyDeletes, isStarving });
  // Every commit checks `meta`. So by rewriting that key, a worker can stop a commit with an unknown outcome from
  // taking effect later.
  const meta = draft.get(queue.meta);
  const ranks = new Map<string, number>();
  const nextRank = (name: string): number => ranks.set(name, (ranks.get(name) ?? -1) + 1).get(name) as number;
  // Ignore failed prefetches here. Either `draft.failure` has the error, or the operation's `run` meets it again.
  await Promise.allSettled([meta, ...operations.map(async (each) => each.prefetch?.(draft, nextRank))]);
  parseMeta(queue, await meta);
  const outcomes: PromiseSettledResult<unknown>[] = [];
  for (const each of operations) {
    const rollBack = draft.beginOperation();
    const [outcome] = await Promise.allSettled([each.run(draft)]);
    if (draft.failure !== null) throw draft.failure.error;
    if (outcome.status === 'rejected') rollBack();
    if (!isLarge && !draft.isEmpty) {
      if (!draft.fitsReads || (!draft.fitsWrites && outcomes.length === 0))
        throw new Overflow(outcomes.length);
      if (!draft.fitsWrites) {
        rollBack();
        break;
      }
    }
    outcomes.push(outcome);
  }
  const attempt = { outcomes, draft, revision: snapshot.revision };
  batch.onAttempt(attempt);
  return attempt;
}

/**
 * Commits one operation that is beyond the limits of `transact`, such as a large flow, with nested transactions.
 *
 * Such a *large commit* cannot wait for a turn itself, so busy processes could make it conflict for ever. Therefore it
 * is sent from inside a `transact`. After a conflict, that outer transaction waits for its turn, and then sends the
 * large commit again.
 */
async function commitLarge(batch: Batch): Promise<Attempt> {
  const { queue } = batch;
  let writes: readonly Write[] = [];
  dropCache(batch, 'unchecked');
  for (let attempts = 0; attempts < commitAttemptsMax; attempts += 1) {
    const committed = await transactInTurn(
      batch,
      async (tx) => {
        // Read a key now, so that the outer transaction's snapshot is older than the reads of the commit inside it.
        // `askForTurn` relies on that.
        await tx.get(queue.meta);
        const { attempt, isCommitted } = await tryLarge(batch);
        if (isCommitted) return attempt;
        batch.starvation.noteConflict();
        if (attempt === null || batch.onlyDeletes) return null;
        writes = attempt.draft.writes();
        await askForTurn(tx, batch, writes, attempt.revision);
        return null;
      },
      () => writes,
    );
    if (committed !== null) return committed;
  }
  throw new QuorateError('conflict', `others changed the queue ${queue.name} during every attempt`);
}

/**
 * Runs an operation that is too large for `transact` once, and tries to commit it. The result has no `attempt` if the
 * store has discarded the old revision at which the operation was reading.
 */
async function tryLarge(batch: Batch): Promise<{ attempt: Attempt | null; isCommitted: boolean }> {
  const { client, queue, callOptions } = batch;
  const { revision } = await client.rangePage({ key: queue.meta }, { countOnly: true, ...callOptions });
  const snapshot = new RevisionSnapshot(client, revision, callOptions);
  const attempt = await runOperations(batch, snapshot, true).catch((error: unknown) => {
    if (error instanceof QuorateError && error.code === 'compacted') return null;
    throw error;
  });
  if (attempt === null || attempt.draft.isEmpty) return { attempt, isCommitted: attempt !== null };
  const { draft } = attempt;
  const hint = 'Give the jobs less data, or split the flow. About 1,000 small jobs fit.';
  if (draft.bytes > commitMaxBytes) {
    const message = `this call must be one commit, whose limit is ${commitMaxBytes / 1024} KiB, but it needs ${draft.bytes} bytes`;
    throw new QuorateError('request-too-large', message, { hint });
  }
  const writes = [
    ...draft.writes().map(toOperation),
    ...draft.deletedPrefixes.map((prefix) => operation.deleteRange({ prefix })),
  ];
  const committed = await commitIf(client, snapshot.checks.conditions(), writes, {
    key: queue.meta,
    ...callOptions,
  });
  return { attempt, isCommitted: committed !== null };
}

function toOperation({ key, value, ttlSeconds }: Write): Operation {
  if (value === null) return operation.delete(key);
  return operation.put(key, value, ttlSeconds === undefined ? {} : { ttlSeconds });
}
