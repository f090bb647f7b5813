import { Cron } from 'croner';
import type { Api } from '../../../api/api.ts';
import { base64OfText, bytesOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';

/** A job that processes have scheduled. docs/internals/jobs.md explains its keys. */
export type Job = {
  readonly name: string;
  readonly expression: string;
  readonly timeZone: string;
  /** Null if the expression is never due again. */
  readonly nextDue: Date | null;
  /** The process that runs it now, or null. */
  readonly runningOn: string | null;
  /** The run of the latest due time that was claimed. */
  readonly latestRun: JobRun | null;
};

export type JobRun = {
  readonly state: 'running' | 'succeeded' | 'failed' | 'abandoned';
  readonly process: string;
  readonly attempt: number;
  readonly lease: string;
  readonly startedAt: string;
  readonly endedAt: string | null;
  readonly error: string | null;
  readonly errorDetails?: string;
};

type JsonEntry = { readonly key: string; readonly value?: string; readonly mod_revision?: string };
type Range = {
  readonly key: string;
  readonly range_end?: string;
  readonly limit?: number;
  readonly keys_only?: boolean;
  readonly sort_order?: 'DESCEND';
};

const transaction = method<
  { readonly success: readonly { readonly request_range: Range }[] },
  { readonly responses: readonly { readonly response_range: { readonly kvs?: readonly JsonEntry[] } }[] }
>('kv/txn', { onlyReads: true });

const prefix = 'schedule/';
/** The first text after all that begin with the prefix. */
const end = 'schedule0';
const listedMax = 100;

/** What a user must be permitted to read to see the jobs. */
export const jobKeys = { start: prefix, end };

/** The first entry of each range, all at one revision. */
export async function readFirsts(
  api: Api,
  ranges: readonly Range[],
  signal?: AbortSignal,
): Promise<readonly (JsonEntry | undefined)[]> {
  const success = ranges.map((request_range) => ({ request_range }));
  const { responses } = await api.call(transaction, { success }, signal);
  return responses.map(({ response_range }) => response_range.kvs?.[0]);
}

/** The range of the latest runs of a job, the latest first. */
export function latestRuns(name: string, limit: number): Range {
  const runs = `${prefix}${name}/runs`;
  return { key: base64OfText(`${runs}/`), range_end: base64OfText(`${runs}0`), limit, sort_order: 'DESCEND' };
}

/** Reads the first jobs by name. Each takes one request, however long its history is. */
export async function readJobs(api: Api, signal?: AbortSignal): Promise<readonly Job[]> {
  const read = async (...ranges: readonly Range[]) => readFirsts(api, ranges, signal);
  const jobs: Job[] = [];
  let [next] = await read(firstFrom(prefix));
  while (next !== undefined && jobs.length < listedMax) {
    const [name = ''] = textOf(next.key).slice(prefix.length).split('/', 1);
    const own = `${prefix}${name}/`;
    const [job, running, latest, following] = await read(
      { key: base64OfText(`${own}job`) },
      { key: base64OfText(`${own}running`) },
      latestRuns(name, 1),
      firstFrom(`${prefix}${name}0`),
    );
    if (job !== undefined) jobs.push(...jobOf(name, job, running, latest));
    next = following;
  }
  return jobs;
}

/** The latest runs of a job, the latest first. Leaves out what somebody else has written among them. */
export async function readRuns(api: Api, name: string, signal?: AbortSignal): Promise<readonly JobRun[]> {
  const success = [{ request_range: latestRuns(name, listedMax) }];
  const { responses } = await api.call(transaction, { success }, signal);
  return (responses[0]?.response_range.kvs ?? []).flatMap((entry) => {
    try {
      const run = jsonOf<JobRun>(entry);
      return typeof run.startedAt === 'string' ? [run] : [];
    } catch {
      return [];
    }
  });
}

function firstFrom(key: string): Range {
  return { key: base64OfText(key), range_end: base64OfText(end), limit: 1, keys_only: true };
}

/** Empty if somebody else has written these keys, so that they are no job. */
function jobOf(
  name: string,
  job: JsonEntry,
  running: JsonEntry | undefined,
  latest: JsonEntry | undefined,
): readonly Job[] {
  try {
    const { expression, timeZone } = jsonOf<Pick<Job, 'expression' | 'timeZone'>>(job);
    const nextDue = nextDueOf(expression, timeZone);
    const runningOn = running === undefined ? null : jsonOf<Pick<JobRun, 'process'>>(running).process;
    const latestRun = latest === undefined ? null : jsonOf<JobRun>(latest);
    return [{ name, expression, timeZone, nextDue, runningOn, latestRun }];
  } catch {
    return [];
  }
}

/** The rules are those of the client library, which has checked the expression. */
function nextDueOf(expression: string, timezone: string): Date | null {
  return new Cron(expression, { timezone, mode: '5-or-6-parts', fixedTimeRule: 'no-wildcard' }).nextRun();
}

function jsonOf<Value>({ value }: JsonEntry): Value {
  return JSON.parse(textOf(value)) as Value;
}

function textOf(base64: string | undefined): string {
  return new TextDecoder().decode(bytesOf(base64));
}
