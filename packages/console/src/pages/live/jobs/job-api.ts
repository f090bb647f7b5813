import { Cron } from 'croner';
import type { Api } from '../../../api/api.ts';
import { bytesOf } from '../../../api/json-values.ts';
import { may } from '../../../api/rights.ts';
import type { RawEntry } from '../../data/store/key-store.ts';
import { readRanges } from '../read-ranges.ts';

/** A job that processes have scheduled. docs/internals/jobs.md explains its keys. */
export type Job = {
  readonly name: string;
  /** The prefix of its namespace, as text. Empty outside all namespaces. */
  readonly namespace: string;
  /** What its keys begin with, up to the slash after the name, with one character for each byte. */
  readonly path: string;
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

const prefix = 'schedule/';
/** The first text after all that begin with the prefix. */
const end = 'schedule0';
export const listedMax = 100;
const jobsPerRequest = 25;

/** What a user must be permitted to read to see the jobs outside all namespaces. */
export const jobKeys = { start: prefix, end };

export function mayRun({ path }: Job): boolean {
  return may.write({ start: `${path}/`, end: `${path}0` });
}

/** How the latest run has ended. Null if there is none, or it still runs. */
export function endOf({ runningOn, latestRun }: Job): JobRun['state'] | null {
  if (latestRun === null || runningOn !== null) return null;
  // Its process has died, and no other one has found that out yet.
  return latestRun.state === 'running' ? 'abandoned' : latestRun.state;
}

/** The first entry of each range, all at one revision. */
export async function readFirsts(api: Api, requests: readonly object[], signal?: AbortSignal) {
  return (await readRanges(api, requests, signal)).ranges.map((range) => range?.kvs?.[0]);
}

/** The range of the latest runs of a job, the latest first. */
export function latestRuns(path: string, limit: number) {
  return { key: btoa(`${path}/runs/`), range_end: btoa(`${path}/runs0`), limit, sort_order: 'DESCEND' };
}

/** The ranges whose first entries are the definition of a job, its current run and its latest run. */
function stateOf(path: string): readonly object[] {
  return [{ key: btoa(`${path}/job`) }, { key: btoa(`${path}/running`) }, latestRuns(path, 1)];
}

/** Reads the jobs that a search has found. */
export async function readFoundJobs(
  api: Api,
  paths: readonly string[],
  signal?: AbortSignal,
): Promise<readonly Job[]> {
  const jobs: Job[] = [];
  for (let start = 0; start < paths.length; start += jobsPerRequest) {
    const some = paths.slice(start, start + jobsPerRequest);
    const entries = await readFirsts(api, some.flatMap(stateOf), signal);
    for (const [index, path] of some.entries()) {
      const [job, running, latest] = entries.slice(3 * index);
      if (job !== undefined) jobs.push(...jobOf(path, job, running, latest));
    }
  }
  return jobs;
}

/** Reads the first jobs outside all namespaces, by name. Each takes one request, however long its history is. */
export async function readJobs(api: Api, signal?: AbortSignal): Promise<readonly Job[]> {
  const read = async (...ranges: readonly object[]) => readFirsts(api, ranges, signal);
  const jobs: Job[] = [];
  let [next] = await read(firstFrom(prefix));
  while (next !== undefined && jobs.length < listedMax) {
    const [name = ''] = atob(next.key).slice(prefix.length).split('/', 1);
    const path = `${prefix}${name}`;
    const [job, running, latest, following] = await read(...stateOf(path), firstFrom(`${path}0`));
    if (job !== undefined) jobs.push(...jobOf(path, job, running, latest));
    next = following;
  }
  return jobs;
}

/** The latest runs of a job, the latest first. Leaves out what somebody else has written among them. */
export async function readRuns(api: Api, path: string, signal?: AbortSignal): Promise<readonly JobRun[]> {
  const { ranges } = await readRanges(api, [latestRuns(path, listedMax)], signal);
  return (ranges[0]?.kvs ?? []).flatMap((entry) => {
    try {
      const run = jsonOf<JobRun>(entry);
      return typeof run.startedAt === 'string' ? [run] : [];
    } catch {
      return [];
    }
  });
}

function firstFrom(key: string) {
  return { key: btoa(key), range_end: btoa(end), limit: 1, keys_only: true };
}

/** Empty if somebody else has written these keys, so that they are no job. */
function jobOf(
  path: string,
  job: RawEntry,
  running: RawEntry | undefined,
  latest: RawEntry | undefined,
): readonly Job[] {
  try {
    const { expression, timeZone } = jsonOf<Pick<Job, 'expression' | 'timeZone'>>(job);
    const nextDue = nextDueOf(expression, timeZone);
    const runningOn = running === undefined ? null : jsonOf<Pick<JobRun, 'process'>>(running).process;
    const latestRun = latest === undefined ? null : jsonOf<JobRun>(latest);
    const nameStart = path.lastIndexOf('/') + 1;
    const name = textOf(btoa(path.slice(nameStart)));
    const namespace = textOf(btoa(path.slice(0, nameStart - prefix.length)));
    return [{ name, namespace, path, expression, timeZone, nextDue, runningOn, latestRun }];
  } catch {
    return [];
  }
}

/** The rules are those of the client library, which has checked the expression. */
function nextDueOf(expression: string, timezone: string): Date | null {
  return new Cron(expression, { timezone, mode: '5-or-6-parts', fixedTimeRule: 'no-wildcard' }).nextRun();
}

function jsonOf<Value>({ value }: RawEntry): Value {
  return JSON.parse(textOf(value)) as Value;
}

function textOf(base64: string | undefined): string {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytesOf(base64));
}
