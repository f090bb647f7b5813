// Reads one queue's schedulers, active jobs and failures for `quorate queues NAME`. Fields are copied one by one, so
// that the output never has a job's data, result or lock token.
import type { CallOptions, KeyValue, QuorateClient } from '@quorate/client';
import { textOf } from '../store/given.ts';
import {
  type JobRecord,
  nameIn,
  numberIn,
  QueueKeys,
  scheduledJobId,
  type State,
  type Status,
} from '../store/layout.ts';
import type { FoundQueue } from './find-queues.ts';
import { dateOf, StoredValues } from './stored-values.ts';

export type QueueDetails = {
  /** The total number of schedulers, which can be more than `schedulers` lists. */
  readonly schedulerCount: number;
  /** Sorted by due time, earliest first. A scheduler has stopped if its latest job has finished, or is `missing`. */
  readonly schedulers: readonly {
    readonly id: string;
    readonly nextDueAt: Date | null;
    readonly jobState: State | 'missing';
  }[];
  /** The active jobs, oldest first. `deadline` is when the job's lock expires, or null if it has no lock. */
  readonly active: readonly {
    readonly id: string;
    readonly startedAt: Date | null;
    readonly deadline: Date | null;
    readonly processedBy: string | null;
  }[];
  /** The failed jobs, most recent first. */
  readonly failures: readonly {
    readonly id: string;
    readonly failedAt: Date | null;
    readonly reason: string | null;
  }[];
  readonly problem: string | null;
};

/** Only this many jobs are read at once, because a job's status can have 500 KiB, and its data 1 MiB. */
const jobsAtOnce = 16;

/** Reads up to `limit` schedulers, active jobs and failed jobs, all at one revision. */
export async function readDetails(
  store: QuorateClient,
  queue: FoundQueue,
  limit: number,
  callOptions: CallOptions,
): Promise<QueueDetails> {
  const keys = new QueueKeys(queue.qualifiedName);
  const values = new StoredValues();
  const schedule = await store.rangePage(
    { prefix: keys.schedule() },
    { limit, keysOnly: true, ...callOptions },
  );
  const options = { revision: schedule.revision, ...callOptions };
  const listed = { limit, keysOnly: true, ...options };
  const [active, failed] = await Promise.all([
    store.rangePage({ prefix: keys.index('active') }, listed),
    store.rangePage({ prefix: keys.index('failed') }, { ...listed, sort: { order: 'descending' } }),
  ]);

  const statusOf = async (id: string): Promise<Status | null> => {
    const status = await store.get(keys.status(id), options);
    if (status !== null) return values.parse<Status>(status, isStatus);
    const record = await store.get(keys.job(id), options);
    return values.parse<JobRecord>(record, ({ initial }) => isStatus(initial))?.initial ?? null;
  };
  const describe = async <Row>(
    entries: readonly KeyValue[],
    rowOf: (id: string, time: number) => Promise<Row>,
  ): Promise<Row[]> => {
    const rows: Row[] = [];
    while (rows.length < entries.length) {
      const part = entries.slice(rows.length, rows.length + jobsAtOnce).map((entry) => entry.keyText());
      rows.push(...(await Promise.all(part.map(async (key) => rowOf(nameIn(key), numberIn(key))))));
    }
    return rows;
  };
  const optionalText = (text: string | undefined): string | null =>
    text === undefined || text === null ? null : textOf(text);
  return {
    schedulerCount: schedule.count,
    schedulers: await describe(schedule.items, async (id, next) => {
      const jobState = (await statusOf(scheduledJobId(id, next)))?.state ?? 'missing';
      return { id, nextDueAt: dateOf(next), jobState };
    }),
    active: await describe(active.items, async (id, time) => {
      const { claim, processedBy } = (await statusOf(id)) ?? values.noteMissingJob(id) ?? {};
      return {
        id,
        startedAt: dateOf(time),
        deadline: dateOf(claim?.deadline),
        processedBy: optionalText(processedBy),
      };
    }),
    failures: await describe(failed.items, async (id, time) => {
      const status = (await statusOf(id)) ?? values.noteMissingJob(id);
      return { id, failedAt: dateOf(time), reason: optionalText(status?.failedReason) };
    }),
    problem: values.problem,
  };
}

/**
 * Checks that the fields which are shown as text are not objects. A number is valid, because release 0.9.0 did not
 * convert numbers to text.
 */
function isStatus(status: Status | undefined): boolean {
  return (
    typeof status?.state === 'string' &&
    ![status.failedReason, status.processedBy].some((text: unknown) => text instanceof Object)
  );
}
