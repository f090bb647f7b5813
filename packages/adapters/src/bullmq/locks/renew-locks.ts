import { compare, type Operation, operation, transactionOperationsMax } from '@quorate/client';
import type { Status } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';
import { fromJson } from '../store/queue-transaction.ts';

/** Each renewal is a nested transaction, whose operations count against the limit of the enclosing one too. */
const commitJobsMax = transactionOperationsMax / 2;
/** The most text that one commit of renewals writes, in UTF-16 code units. Each unit can take three bytes. */
const commitMaxLength = 256 * 1024;

export type Renewal = {
  readonly id: string;
  readonly token: string;
  readonly durationMs: number;
  /**
   * If true, the renewal never moves the lock's deadline back, because the program may have extended the lock by a
   * longer time.
   */
  readonly keepsLater: boolean;
};

/**
 * Renews the locks of jobs, and resolves to whether the worker still holds each lock. A renewal does not wait behind
 * the queue's other writes, and checks only its own job's status, so other jobs cannot delay it. It is idempotent, so
 * it can simply be repeated if its outcome is unknown.
 */
export async function renewLocks(reader: QueueReader, renewals: readonly Renewal[]): Promise<boolean[]> {
  const { client, keys, callOptions } = reader;
  const stored = await client.getMany(
    renewals.map(({ id }) => keys.status(id)),
    { chunked: true, ...callOptions },
  );
  const held = renewals.map(() => false);
  const commits: { readonly index: number; readonly write: Operation }[][] = [];
  let length = Infinity;
  for (const [index, entry] of stored.entries()) {
    const value = entry && renewed(entry.text(), renewals[index] as Renewal);
    if (entry === null || value === null) continue;
    if ((length += value.length) > commitMaxLength || commits.at(-1)?.length === commitJobsMax) {
      commits.push([]);
      length = value.length;
    }
    const conditions = [compare(entry.key, 'modRevision', '=', entry.modRevision)];
    const write = operation.transaction({ conditions, success: [operation.put(entry.key, value)] });
    commits.at(-1)?.push({ index, write });
  }
  const committing = commits.map(async (writes) => {
    const { results } = await client
      .transaction()
      .then(...writes.map(({ write }) => write))
      .commit(callOptions);
    const retrying = writes.map(async ({ index }, place) => {
      const result = results[place];
      const isWritten = result?.kind === 'transaction' && result.succeeded;
      held[index] = isWritten || (await renewInTurn(reader, renewals[index] as Renewal));
    });
    await Promise.all(retrying);
  });
  await Promise.all(committing);
  return held;
}

/**
 * Renews a lock whose first renewal has conflicted. The job's own calls, such as `updateProgress`, could make every
 * such renewal conflict. So this uses `transact`, in which conflicting transactions take turns.
 */
async function renewInTurn({ client, keys, callOptions }: QueueReader, renewal: Renewal): Promise<boolean> {
  const key = keys.status(renewal.id);
  return client.transact(
    async (tx) => {
      const value = renewed((await tx.get(key))?.text() ?? null, renewal);
      if (value !== null) tx.put(key, value);
      return value !== null;
    },
    { ...callOptions, label: 'bullmq' },
  );
}

/** Returns the job's status with the lock's new deadline, or null if the job is not locked with this token. */
function renewed(text: string | null, { token, durationMs, keepsLater }: Renewal): string | null {
  const status = fromJson<Status>(text);
  if (status?.claim === undefined || status.claim.token !== token) return null;
  const deadline = Math.max(Date.now() + durationMs, keepsLater ? status.claim.deadline : 0);
  return JSON.stringify({ ...status, claim: { token, deadline } } satisfies Status);
}
