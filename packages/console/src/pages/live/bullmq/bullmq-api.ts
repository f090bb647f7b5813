import type { Api } from '../../../api/api.ts';
import { bytesOf, numberOf } from '../../../api/json-values.ts';
import type { Key } from '../../data/store/key.ts';
import { prefixRange, singleKey, wireRange } from '../../data/store/key-range.ts';
import { KeyStore } from '../../data/store/key-store.ts';
import { readRanges } from '../read-ranges.ts';
import {
  clientsFolder,
  givenName,
  indexes,
  isWorker,
  jobKey,
  keysOfJob,
  layoutVersion,
  metaKey,
  nameIn,
  type State,
  states,
  unfinishedCopy,
} from './layout.ts';

export const queuesMax = 200;
export const failuresMax = 20;
const clientsMax = 1_000;
/** Bounds the search if other keys share the prefix. */
const pagesMax = 5;
const countsPerRequest = 50;
/** A browser opens six connections to a member, and the rest of the console needs some. */
const concurrency = 3;

/** `name` is the name that the program gave, or the qualified name if that is ambiguous. */
export type JobQueue = { readonly folder: Key; readonly qualifiedName: string; readonly name: string };
export type JobQueues = { readonly queues: readonly JobQueue[]; readonly isComplete: boolean };

export type Summary = JobQueue & {
  /** Why the queue, or a part of it, cannot be read. The fields that this affects are missing. */
  readonly problem?: string;
  readonly counts?: Readonly<Record<State, number>>;
  readonly isPaused?: boolean;
  readonly workers?: { readonly count: number; readonly isComplete: boolean };
  /** The job that runs next. `version` identifies its index entry. */
  readonly head?: { readonly version: string; readonly createdMs: number };
};

/** Name, time and reason are null if their key is damaged. `version` identifies the index entry. */
export type Failure = {
  readonly id: string;
  readonly version: string;
  readonly name: string | null;
  readonly timeMs: number | null;
  readonly reason: string | null;
  readonly state: State | undefined;
  /** The stack traces of its failed attempts, oldest first. */
  readonly traces: readonly string[];
};

type Fields = Readonly<Record<string, unknown>>;

/** Finds the first queues below `prefix`, among the keys that begin with `within`. A queue may lack `meta`, so this lists folders. */
export async function findQueues(
  api: Api,
  prefix: Key,
  within: Key,
  signal: AbortSignal,
): Promise<JobQueues> {
  const found: Omit<JobQueue, 'name'>[] = [];
  const options = { prefix, separator: '/', limit: queuesMax + 1 };
  let start: Key | null = within;
  for (let page = 0; page < pagesMax && start !== null && found.length <= queuesMax; page += 1) {
    const { items, next } = await new KeyStore(api).list({ ...prefixRange(within), start }, options, signal);
    for (const { key, isFolder } of items) {
      const qualifiedName = nameIn(key.slice(prefix.length, -1));
      if (isFolder && qualifiedName.includes(':')) found.push({ folder: key, qualifiedName });
    }
    start = next;
  }
  const namesakes = Map.groupBy(found, ({ qualifiedName }) => givenName(qualifiedName));
  const queues = found.slice(0, queuesMax).map((queue) => {
    const name = givenName(queue.qualifiedName);
    return { ...queue, name: namesakes.get(name)?.length === 1 ? name : queue.qualifiedName };
  });
  return { queues, isComplete: start === null && found.length <= queuesMax };
}

/** The number of failed jobs in each queue. */
export async function countFailed(api: Api, queues: readonly JobQueue[], signal: AbortSignal) {
  const counted: (JobQueue & { readonly failed: number })[] = [];
  for (let start = 0; start < queues.length; start += countsPerRequest) {
    const part = queues.slice(start, start + countsPerRequest);
    const requests = part.map(({ folder }) => ({ ...under(folder + indexes.failed), count_only: true }));
    const { ranges } = await readRanges(api, requests, signal);
    counted.push(...part.map((queue, index) => ({ ...queue, failed: numberOf(ranges[index]?.count) })));
  }
  return counted;
}

/** Costs one request for each queue, and a second one if its head is not that of the `earlier` summary. */
export async function readSummaries(
  api: Api,
  queues: readonly JobQueue[],
  earlier: readonly Summary[],
  signal: AbortSignal,
): Promise<readonly Summary[]> {
  const heads = new Map(earlier.map(({ folder, head }) => [folder, head]));
  return mapConcurrently(queues, async (queue) => readSummary(api, queue, heads.get(queue.folder), signal));
}

async function readSummary(
  api: Api,
  queue: JobQueue,
  knownHead: Summary['head'],
  signal: AbortSignal,
): Promise<Summary> {
  const { folder, qualifiedName } = queue;
  const requests = [
    wireRange(singleKey(folder + metaKey)),
    { ...under(folder + clientsFolder), limit: clientsMax },
    ...states.map((state) => ({ ...under(folder + indexes[state]), limit: 1, keys_only: true })),
  ];
  const { ranges, revision } = await readRanges(api, requests, signal);
  const [metas, clients, ...entries] = ranges;
  const stored = metas?.kvs?.[0];
  const meta = stored === undefined ? { layout: layoutVersion, fields: {} } : parse(bytesOf(stored.value));
  const problem = problemOfMeta(meta);
  if (problem !== null) return { ...queue, problem };

  const indexOf = (state: State) => entries[states.indexOf(state)];
  const counts = Object.fromEntries(states.map((state) => [state, numberOf(indexOf(state)?.count)]));
  const names = (clients?.kvs ?? []).map(({ value }) => parse(bytesOf(value))?.['name']);
  const workers = names.filter((name) => typeof name === 'string' && isWorker(qualifiedName, name));
  const summary: Summary = {
    ...queue,
    counts: counts as Record<State, number>,
    isPaused: fieldsOf(meta?.['fields'])?.['paused'] !== undefined,
    workers: { count: workers.length, isComplete: clients?.more !== true },
    ...(names.some((name) => typeof name !== 'string') && {
      problem: `A key in ${clientsFolder} is damaged.`,
    }),
  };

  const first = indexOf('waiting')?.kvs?.[0] ?? indexOf('prioritized')?.kvs?.[0];
  if (first === undefined) return summary;
  // The job's key also holds its data, which may be large.
  const version = `${first.key} ${first.mod_revision}`;
  if (knownHead?.version === version) return { ...summary, head: knownHead };
  const job = await new KeyStore(api).read(folder + keysOfJob(atob(first.key)).job, revision, signal);
  const createdMs = timeOf(parse(job?.value)?.['timestamp']);
  if (createdMs === null) return { ...summary, problem: 'The job at the head is damaged.' };
  return { ...summary, head: { version, createdMs } };
}

function problemOfMeta(meta: Fields | null): string | null {
  const layout = meta?.['layout'];
  if (layout === unfinishedCopy) return 'Closed: its copy from Redis is unfinished.';
  if (layout !== undefined && layout !== layoutVersion)
    return 'This release does not know its layout. Upgrade Quorate.';
  return layout === undefined || fieldsOf(meta?.['fields']) === null
    ? `The key ${metaKey} is damaged.`
    : null;
}

/**
 * The latest failures of a queue, newest first; with an `id`, that job in any state.
 * Reads only those that are not among the `earlier`, because a job's data may be large.
 */
export async function readFailures(
  api: Api,
  { folder }: JobQueue,
  id: Key | null,
  earlier: readonly Failure[],
  signal: AbortSignal,
) {
  const latest = { limit: failuresMax, keys_only: true, sort_order: 'DESCEND' };
  const entries = id === null ? under(folder + indexes.failed) : wireRange(singleKey(folder + jobKey(id)));
  const { ranges, revision } = await readRanges(api, [{ ...entries, ...latest }], signal);
  const read = async (key: Key) => (await new KeyStore(api).read(folder + key, revision, signal))?.value;
  return mapConcurrently(ranges[0]?.kvs ?? [], async ({ key, mod_revision }): Promise<Failure> => {
    const version = `${key} ${mod_revision}`;
    const known = earlier.find((each) => each.version === version);
    // A job's own key does not change with its status.
    if (known !== undefined && id === null) return known;
    const keys = keysOfJob(atob(key));
    const job = parse(await read(keys.job));
    // Until its first change, a job has its status in its own key.
    const changed = await read(keys.status);
    const status = changed === undefined ? fieldsOf(job?.['initial']) : parse(changed);
    const name = job?.['name'];
    return {
      id: nameIn(atob(key)),
      version,
      name: typeof name === 'string' ? name : null,
      timeMs: timeOf(status?.['finishedOn']),
      reason: status === null ? null : reasonOf(status),
      state: states.find((state) => state === status?.['state']),
      traces: [status?.['stacktrace']].flat().filter((trace) => typeof trace === 'string'),
    };
  });
}

/** BullMQ's reason is the error's message. A job that has never failed has none. */
function reasonOf({ failedReason, state = 'failed' }: Fields): string | null {
  const reason = failedReason ?? '';
  if (typeof reason !== 'string') return null;
  return reason.trim() === '' && state === 'failed' ? 'The error has no message.' : reason;
}

function under(prefix: Key) {
  return wireRange(prefixRange(prefix));
}

async function mapConcurrently<Item, Result>(items: readonly Item[], read: (item: Item) => Promise<Result>) {
  const results: Result[] = [];
  for (let start = 0; start < items.length; start += concurrency) {
    results.push(...(await Promise.all(items.slice(start, start + concurrency).map(read))));
  }
  return results;
}

/** Null unless the value is a JSON object. */
function parse(value: Uint8Array | undefined): Fields | null {
  try {
    return fieldsOf(JSON.parse(new TextDecoder().decode(value)));
  } catch {
    // Callers report the damage. The parser's message would quote the value, which may hold a job's data.
    return null;
  }
}

function fieldsOf(value: unknown): Fields | null {
  return typeof value === 'object' ? (value as Fields | null) : null;
}

/** Release 0.9.0 stores a time as text if the program gave text. */
function timeOf(value: unknown): number | null {
  const timeMs = typeof value === 'number' || typeof value === 'string' ? Number(value) : Number.NaN;
  return Number.isNaN(new Date(timeMs).getTime()) ? null : timeMs;
}
