// The queries behind those getters of BullMQ that read more than one key.
import type { DependenciesOpts, IQueueBackend } from 'bullmq';
import { isLocked, toJobJson } from './operations/job-table.ts';
import type { ChildRecord } from './operations/parents.ts';
import { numberOf } from './store/given.ts';
import {
  type ChildKind,
  childKinds,
  digits,
  type FinishedState,
  type Metrics,
  nameIn,
  priorityDigits,
  QueueKeys,
  type Scheduler,
  type State,
  states,
} from './store/layout.ts';
import type { QueueReader } from './store/queue-reader.ts';
import { allRanks, boundsOf, type Ranks, slice } from './store/slices.ts';

const countsAtOnceMax = 32;

type Answer<Method extends 'getDependencies' | 'paginate' | 'getMetrics'> = Awaited<
  ReturnType<IQueueBackend[Method]>
>;

/**
 * Converts BullMQ's job type, such as `wait`, to the stored state. Returns null for `paused`, because the jobs of a
 * paused queue stay `waiting`.
 */
export function stateOf(type: string): State | null {
  return type === 'wait' ? 'waiting' : (states.find((state) => state === type) ?? null);
}

function indexOf({ keys }: QueueReader, type: string): string | null {
  const state = stateOf(type);
  return type === 'repeat' ? keys.schedule() : state && keys.index(state);
}

/** Counts the jobs of each type. With `dueBefore`, a delayed job counts only if it is due before that time. */
export async function countJobs(
  reader: QueueReader,
  types: readonly string[],
  dueBefore?: number,
): Promise<number[]> {
  const revision = types.length > 1 ? await reader.revision() : 0;
  return Promise.all(
    types.map(async (type) => {
      const prefix = indexOf(reader, type);
      if (prefix === null) return 0;
      const isBounded = type === 'delayed' && dueBefore !== undefined;
      return reader.count(
        isBounded ? { from: prefix, to: prefix + digits(dueBefore) } : { prefix },
        revision,
      );
    }),
  );
}

export async function countByPriority(reader: QueueReader, priorities: readonly number[]): Promise<number[]> {
  const { keys } = reader;
  const revision = await reader.revision();
  const keyOf = (priority: number): string => keys.index('prioritized') + priorityDigits(priority);
  const countOf = async (priority: number): Promise<number> => {
    if (priority === 0) return reader.count({ prefix: keys.index('waiting') }, revision);
    const [from, to] = [keyOf(priority), keyOf(priority + 1)];
    return from === to ? 0 : reader.count({ from, to }, revision);
  };
  const counts: number[] = [];
  while (counts.length < priorities.length) {
    const part = priorities.slice(counts.length, counts.length + countsAtOnceMax);
    counts.push(...(await Promise.all(part.map(numberOf).map(countOf))));
  }
  return counts;
}

export async function jobIds(reader: QueueReader, type: string, ranks: Ranks): Promise<string[]> {
  const prefix = indexOf(reader, type);
  const ids =
    prefix === null
      ? []
      : (await slice(reader, prefix, ranks, true)).entries.map((entry) => nameIn(entry.keyText()));
  // Redis keeps these states in lists, and BullMQ reverses an ascending page of a list. So reverse the page in advance.
  return ranks.isAscending && ['wait', 'waiting', 'active'].includes(type) ? ids.reverse() : ids;
}

/**
 * Reads a page of a job's children of one kind, each with its BullMQ key, such as `bull:mail:17`. `count` is the total
 * of that kind.
 */
export async function children(
  reader: QueueReader,
  id: string,
  kind: ChildKind,
  ranks: Ranks = allRanks,
): Promise<{ found: (readonly [string, ChildRecord])[]; count: number }> {
  const { entries, count } = await slice(reader, reader.keys.child(id, kind), ranks, false);
  return {
    found: entries.map((entry) => [nameIn(entry.keyText()), JSON.parse(entry.text())] as const),
    count,
  };
}

export async function dependencies(
  reader: QueueReader,
  id: string,
  options: DependenciesOpts,
): Promise<Answer<'getDependencies'>> {
  const isPaged = childKinds.some((kind) => options[kind]);
  const kinds = isPaged ? childKinds.filter((kind) => options[kind]) : childKinds;
  const parts = kinds.map(async (kind) => {
    const { cursor: givenCursor = 0, count: givenSize = 20 } = options[kind] ?? {};
    const [cursor, size] = [numberOf(givenCursor), numberOf(givenSize)];
    const ranks = isPaged ? { start: cursor, end: cursor + size - 1, isAscending: true } : allRanks;
    const { found, count } = await children(reader, id, kind, ranks);
    const hasValues = kind === 'processed' || kind === 'ignored';
    const page = hasValues
      ? Object.fromEntries(found.map(([key, { value }]) => [key, value]))
      : found.map(([key]) => key);
    // As with Redis, the cursor is 0 after the last page. Only the cursor of failed children keeps growing.
    const next = kind === 'failed' || cursor + size < count ? cursor + size : 0;
    return {
      [kind]: page,
      ...(isPaged && { [`next${kind[0]?.toUpperCase()}${kind.slice(1)}Cursor`]: next }),
    };
  });
  return Object.assign({}, ...(await Promise.all(parts)));
}

/**
 * Reads a page of a job's children. `key` is the Redis key that BullMQ would read, such as `bull:mail:17:processed`.
 */
export async function paginate(
  reader: QueueReader,
  key: string,
  ranks: Ranks,
  withJobs: boolean,
): Promise<Answer<'paginate'>> {
  const colon = key.lastIndexOf(':');
  const id = key.slice(reader.keys.name.length + 1, colon);
  const isProcessed = key.slice(colon + 1) === 'processed';
  const { found, count } = await children(reader, id, isProcessed ? 'processed' : 'unprocessed', ranks);
  const names = withJobs
    ? found.map(([, child]) => ({ keys: new QueueKeys(child.queue), id: child.id }))
    : [];
  const jobs = await reader.jobs(names);
  return {
    cursor: '0',
    items: found.map(([child, { value }]) => (isProcessed ? { id: child, v: value } : { id: child })),
    total: count,
    jobs: jobs.flatMap((job, index) =>
      job ? toJobJson(names[index]?.id ?? '', job.content, job.status) : [],
    ),
  };
}

/**
 * Yields the unprocessed descendants of a job, each child before its parent. It does not descend below a locked job.
 */
export async function* unprocessedTree(
  read: <Result>(query: (reader: QueueReader) => Promise<Result>) => Promise<Result>,
  root: { readonly keys: QueueKeys; readonly id: string },
  skipsFailed: boolean,
  visited: Set<string> = new Set(),
): AsyncGenerator<{ readonly keys: QueueKeys; readonly id: string; readonly isLocked: boolean }, void> {
  const listed = await read(async (reader) =>
    reader.list({ prefix: root.keys.child(root.id, 'unprocessed') }),
  );
  for (let start = 0; start < listed.length; start += 100) {
    const page = listed.slice(start, start + 100).filter((entry) => !visited.has(nameIn(entry.keyText())));
    const names = page
      .map((entry) => JSON.parse(entry.text()) as ChildRecord)
      .map(({ queue, id }) => ({ keys: new QueueKeys(queue), id }));
    const jobs = await read(async (reader) => reader.jobs(names));
    for (const [index, name] of names.entries()) {
      const status = jobs[index]?.status;
      visited.add(`${name.keys.name}:${name.id}`);
      if (status === undefined || (skipsFailed && status.state === 'failed')) continue;
      const isHeld = isLocked(status, Date.now());
      if (!isHeld && status.hasChildren) yield* unprocessedTree(read, name, skipsFailed, visited);
      yield { ...name, isLocked: isHeld };
    }
  }
}

/** Converts a scheduler to the fields that BullMQ expects from a Redis hash, in which every value is text. */
export function schedulerFields(scheduler: Scheduler): Record<string, string> {
  const { next: _, iterations, data, opts, ...rules } = scheduler;
  const template = { data: JSON.stringify(data), opts: JSON.stringify(opts) };
  const fields = [
    ...Object.entries({ ...rules, ic: iterations }),
    ...Object.entries(template).filter(([, text]) => text !== '{}'),
  ];
  return Object.fromEntries(
    fields.flatMap(([name, value]) => (value === undefined || value === null ? [] : [[name, `${value}`]])),
  );
}

/** Answers `getMetrics`. The numbers of finished jobs for each minute are listed newest first. */
export async function metrics(
  reader: QueueReader,
  state: FinishedState,
  start: number,
  end: number,
): Promise<Answer<'getMetrics'>> {
  const { keys } = reader;
  const entries = await reader.list({ prefix: keys.metrics(state) });
  const stored = new Map(entries.map((entry) => [entry.keyText(), entry.text()]));
  const head = JSON.parse(stored.get(keys.metrics(state)) ?? 'null') as Metrics | null;
  if (head === null) return [[], [], 0];
  const [first, after] = boundsOf({ start, end }, head.length);
  const countAt = (_: unknown, index: number): string =>
    stored.get(keys.minute(state, head.end - 1 - first - index)) ?? '0';
  const counts = Array.from({ length: Math.max(0, after - first) }, countAt);
  return [[head.count, head.previousTime, head.previousCount].map(String), counts, head.length];
}
