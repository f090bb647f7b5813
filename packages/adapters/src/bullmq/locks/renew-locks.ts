import { compare, type Operation, operation } from '@quorate/client';
import type { Status } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';
import { fromJson } from '../store/queue-transaction.ts';

const commitJobsMax = 64;
/** In UTF-16 code units, each of which can take three bytes. */
const commitMaxLength = 256 * 1024;

export type Renewal = {
  readonly id: string;
  readonly token: string;
  readonly durationMs: number;
  /** Whether a later deadline stays, because the program may have asked for a longer lock. */
  readonly keepsLater: boolean;
};

/**
 * Renews claims outside the lane, and resolves to whether each is still held. A renewal depends only on its own job's
 * status, so other jobs cannot delay it. It is idempotent, and so needs no receipt.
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

/** A job's own calls, such as `updateProgress`, could overtake every plain renewal, so this one takes a turn. */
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

/** The status with the new deadline, or null if the job has no claim with this token. */
function renewed(text: string | null, { token, durationMs, keepsLater }: Renewal): string | null {
  const status = fromJson<Status>(text);
  if (status?.claim === undefined || status.claim.token !== token) return null;
  const deadline = Math.max(Date.now() + durationMs, keepsLater ? status.claim.deadline : 0);
  return JSON.stringify({ ...status, claim: { token, deadline } } satisfies Status);
}
