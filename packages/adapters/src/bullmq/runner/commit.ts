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
import { askForTurn, transactInTurn } from './turns.ts';

const largeAttemptsMax = 100;

/** A commit that was sent, and the outcomes of the batch's first operations if it takes effect. */
export type Attempt = {
  readonly outcomes: readonly PromiseSettledResult<unknown>[];
  readonly draft: Draft;
  /** A revision before the commit. */
  readonly revision: number;
};

/** What a lane has learned from its commits. It makes the next ones faster, and changes no result. */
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
  /** Called before each commit is sent. If a commit's outcome is unknown, the caller needs that attempt's receipt. */
  onAttempt(attempt: Attempt): void;
};

/** Ends a run of `transact` whose reads cannot be checked. Only the first `fitting` operations fit. */
class Overflow extends Error {
  readonly fitting: number;

  constructor(fitting: number) {
    super('the batch is too large for one transaction');
    this.fitting = fitting;
  }
}

/** Commits as many of the operations as fit, and at least one. Rejects with the client's error. */
export async function commitBatch(batch: Batch): Promise<Attempt> {
  try {
    return (batch.contention.mayUseCache ? await tryCached(batch) : null) ?? (await commitInTurn(batch));
  } catch (error) {
    dropCache(batch, 'unchecked');
    throw error;
  }
}

/** Drops the cache, because an attempt that did not commit at once may have read stale values. */
function dropCache({ cache, contention }: LaneMemory, result: 'conflict' | 'unchecked'): void {
  cache.clear();
  contention.note(result);
}

/**
 * Runs the batch on the lane's cache, and commits it in one round trip. Resolves to null after a conflict, and also if the batch
 * writes nothing: only a commit checks the cached reads, so without one the results could be stale.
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
        // A transaction gets a turn only by a conflict, and one operation is enough for that.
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

/** An operation with so many reads outweighs any batch, so it is the only one in its batch. */
function needsLargeCommit({ operations }: Batch): boolean {
  return (operations[0]?.expectedReads ?? 0) > transactionOperationsMax;
}

async function runOperations(batch: Batch, snapshot: Snapshot, isLarge: boolean): Promise<Attempt> {
  const { client, queue, callOptions, onlyDeletes } = batch;
  const { count: operationCount, isStarving } = batch.starvation.beginAttempt(batch.operations.length);
  const operations = batch.operations.slice(0, operationCount);
  // The count must not be older than the keys that it is used with, or a retention would remove too many jobs.
  const count = async (prefix: string): Promise<number> => {
    await (snapshot.pin?.(prefix) ?? meta);
    return client.count({ prefix }, callOptions);
  };
  const receiptIn = batch.needsReceipt ? queue : null;
  const draft = new Draft({ snapshot, count, receiptIn, onlyDeletes, isStarving });
  // Every commit checks `meta`, so a write to that key fences a commit whose outcome is unknown.
  const meta = draft.get(queue.meta);
  const ranks = new Map<string, number>();
  const nextRank = (name: string): number => ranks.set(name, (ranks.get(name) ?? -1) + 1).get(name) as number;
  // If a prefetch fails, either the draft has noted the error, or `run` meets it again.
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
 * Commits one operation that is beyond the limits of `transact`, with nested transactions.
 *
 * A large commit takes no turns itself, so busy processes could make it fail for ever. Therefore it is sent from inside
 * `transact`. After a conflict, that outer transaction waits for a turn, and its next run sends the large commit again.
 */
async function commitLarge(batch: Batch): Promise<Attempt> {
  const { queue } = batch;
  let writes: readonly Write[] = [];
  dropCache(batch, 'unchecked');
  for (let attempts = 0; attempts < largeAttemptsMax; attempts += 1) {
    const committed = await transactInTurn(
      batch,
      async (tx) => {
        // This read pins the outer transaction's snapshot, which must be older than the large commit's.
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

/** `attempt` is null if a compaction has removed the snapshot. */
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
