// A copy reads Redis three times: to check it, to write it into closed queues, and to verify that it has not changed meanwhile.
import { createHash } from 'node:crypto';
import { compare, type Operation, operation, OptionNames, QuorateError } from '@quorate/client';
import { adapterNames, type AdapterOptions, adapterSpellings } from '../../key-space.ts';
import { type Counters, layoutVersion, type Meta, QueueKeys, unfinishedCopy } from '../store/layout.ts';
import { storeOf } from '../store/prefix.ts';
import { ClosedQueue, closeQueues, commit, findObstacle, readMetas, type Store } from './closed-queue.ts';
import { jobEntries } from './job-entries.ts';
import { queueEntries } from './queue-entries.ts';
import { Reading } from './reading.ts';
import { pairsOf, RedisQueue, type Scans, type SourceQueue } from './redis-queue.ts';

export type CopyQueuesOptions = AdapterOptions & {
  /** The queues on Redis: `new Queue(name, { connection, skipMetasUpdate: true }, createRedisBackend)`. The copy does not close them. */
  readonly from: readonly SourceQueue[];
  /** Called after every 1,000 jobs, and at the end of each queue. */
  readonly onProgress?: (progress: CopyProgress) => void;
  /** Cancels the copy. If it has begun to write, the queues refuse jobs until you copy again or call `abandonCopy`. */
  readonly signal?: AbortSignal;
};

export type CopyProgress = {
  /** Each step reads all queues before the next begins. `verify` makes sure that Redis has not changed meanwhile. */
  readonly step: 'check' | 'copy' | 'verify';
  /** BullMQ's qualified name, such as `bull:mail`. */
  readonly queue: string;
  /** The jobs of this queue that the step has read, of `total`. */
  readonly jobs: number;
  readonly total: number;
};

export type CopiedQueue = {
  /** BullMQ's qualified name, such as `bull:mail`. */
  readonly name: string;
  readonly jobs: number;
  readonly counts: Readonly<
    Record<'waiting' | 'prioritized' | 'delayed' | 'waiting-children' | 'completed' | 'failed', number>
  >;
  readonly schedulers: number;
  /** The ids of the jobs that were active without a lock. They are now first among the waiting jobs. */
  readonly requeued: readonly string[];
  /** The ids that Redis lists without having their jobs. They are left out. */
  readonly withoutData: readonly string[];
  /** True if an earlier call has copied all this, so that this call has left the queue as it is. */
  readonly wasCopiedBefore: boolean;
};

export type AbandonCopyOptions = AdapterOptions & {
  /** The queues' names, such as `mail`. With BullMQ's option `prefix`, give qualified names, such as `app:mail`. */
  readonly queues: readonly string[];
  readonly signal?: AbortSignal;
};

const spellings = { spellings: adapterSpellings };
const copyOptions = new OptionNames<CopyQueuesOptions>(
  { ...adapterNames, from: true, onProgress: true, signal: true },
  spellings,
);
const abandonOptions = new OptionNames<AbandonCopyOptions>(
  { ...adapterNames, queues: true, signal: true },
  spellings,
);

const progressJobs = 1_000;
/** The error's message lists this many problems, and its field `problems` has all. */
const listedProblemsMax = 50;

class SourceChanged extends Error {
  constructor() {
    super(
      'the queues have changed on Redis during the copy: stop their workers and producers, and copy again',
    );
  }
}

/**
 * The result of reading one queue on Redis once. If two passes have the same `digest`, the queue has not changed
 * between them.
 */
type Pass = {
  readonly reading: Reading;
  readonly digest: string;
  readonly fields: Meta['fields'];
  readonly counters: Counters;
  readonly exists: boolean;
};

/**
 * Copies whole queues of BullMQ from Redis or Valkey, whose workers and producers must have stopped. It never writes to
 * Redis, and does not copy events. `client` and `prefix` are those of `quorateBackend`.
 *
 * It first checks everything. If anything cannot be copied, it writes nothing, and rejects with an error whose `problems` lists all.
 * A queue runs no job and takes no add until all queues are whole. After a failure, call this again, or call `abandonCopy`.
 */
export async function copyQueues(
  options: CopyQueuesOptions,
): Promise<{ readonly queues: readonly CopiedQueue[] }> {
  copyOptions.check('copyQueues', options, arguments[1]);
  const store = targetOf('copyQueues', options);
  const { sources, problems } = await openSources(options);
  const names = sources.map(({ keys }) => keys.name);
  // Read each queue's fingerprint, which reveals later changes on Redis, before the scan for deduplication keys. That
  // scan runs only once, so it would not notice them itself.
  const stamps = await Promise.all(sources.map(async (source) => source.readStamp()));
  const checks: Pass[] = [];
  for (const source of sources) checks.push(await readQueue(new Reading(source, names), 'check', options));
  if (checks.length > 0 && !checks.some(({ exists }) => exists))
    problems.push(
      'Redis has none of these queues: check their names, their prefix and the number of the database',
    );

  const { revision, metas } = await readMetas(
    store,
    sources.map(({ keys }) => keys),
  );
  const due: Pass[] = [];
  for (const [index, check] of checks.entries()) {
    const meta = metas[index]?.meta ?? null;
    if (meta?.copied?.digest === check.digest) continue;
    const { keys } = check.reading.source;
    const obstacle = await findObstacle(store, keys, meta, revision);
    if (obstacle !== null) problems.push(`${keys.name}: ${obstacle}`);
    due.push(check);
  }
  const dueNames = due.map(({ reading }) => reading.source.keys.name);
  const ofQueues = due.flatMap(({ reading }) => [...reading.problems, ...brokenFlows(reading, dueNames)]);
  refuse('copyQueues has copied nothing', [...problems, ...ofQueues]);

  const checkStamps = async (): Promise<void> => {
    const current = await Promise.all(sources.map(async (source) => source.readStamp()));
    if (current.some(({ stamp }, index) => stamp !== stamps[index]?.stamp)) throw new SourceChanged();
  };
  await checkStamps();
  if (due.length > 0) {
    const targets = await closeQueues(
      store,
      due.map(({ reading }) => reading.source.keys),
      revision,
    );
    try {
      await writeQueues(due, targets, options);
      // Check once more, because a worker on Redis may have fetched a job after the last pass has read it.
      await checkStamps();
    } catch (error) {
      if (error instanceof QuorateError || error instanceof SourceChanged)
        error.message +=
          '. The queues in Quorate stay closed until copyQueues succeeds, or you call abandonCopy';
      throw error;
    }
    await commit(
      store,
      targets.flatMap(({ guards }) => guards),
      due.flatMap(openingOf),
    );
  }
  return { queues: checks.map((check) => reportOf(check.reading, !due.includes(check))) };
}

/**
 * Returns a problem for each unfinished flow that reaches a queue which this call will not copy. `dueNames` are the
 * queues that it will copy.
 */
function brokenFlows({ source, names, flowQueues }: Reading, dueNames: readonly string[]): string[] {
  return [...flowQueues].flatMap(([name, jobId]) => {
    if (dueNames.includes(name)) return [];
    const remedy = names.includes(name)
      ? 'that queue has been copied before, and the flow may have gone on there'
      : 'add that queue to `from`';
    return `${source.keys.name}, job ${jobId}: its unfinished flow reaches the queue ${name}: ${remedy}`;
  });
}

async function writeQueues(
  checks: readonly Pass[],
  targets: readonly ClosedQueue[],
  options: CopyQueuesOptions,
): Promise<void> {
  for (const step of ['copy', 'verify'] as const) {
    for (const [index, { reading, digest }] of checks.entries()) {
      const target = step === 'copy' ? targets[index] : undefined;
      await target?.clear();
      const pass = await readQueue(new Reading(reading.source, reading.names), step, options, target);
      if (pass.digest !== digest || pass.reading.problems.length > 0) throw new SourceChanged();
    }
  }
}

function openingOf({ reading: { source, jobs }, digest, fields, counters }: Pass): Operation[] {
  const meta: Meta = { layout: layoutVersion, fields, copied: { digest, jobs } };
  return [
    operation.put(source.keys.meta, JSON.stringify(meta)),
    operation.put(source.keys.counters, JSON.stringify(counters)),
  ];
}

/**
 * Gives up an unfinished copy: deletes what it has written, and leaves empty queues that work. It also works in a full store.
 * If one of the queues is not closed by a copy, it rejects and changes nothing.
 */
export async function abandonCopy(options: AbandonCopyOptions): Promise<void> {
  abandonOptions.check('abandonCopy', options, arguments[1]);
  const store = targetOf('abandonCopy', options);
  const names = options.queues;
  if (!Array.isArray(names) || names.length === 0 || names.some((name) => typeof name !== 'string'))
    throw new TypeError("abandonCopy: `queues` must list the queues' names, such as ['mail']");
  const qualified = new Set(names.map((name: string) => (name.includes(':') ? name : `bull:${name}`)));
  const queues = Array.from(qualified, (name) => new QueueKeys(name));
  const { metas } = await readMetas(store, queues);
  const open = queues.filter((_, index) => metas[index]?.meta?.layout !== unfinishedCopy);
  refuse(
    'abandonCopy has changed nothing',
    open.map(({ name }) => `${name}: it has no unfinished copy`),
  );
  const targets = queues.map(
    (keys, index) =>
      new ClosedQueue(store, keys, [compare(keys.meta, 'modRevision', '=', metas[index]?.modRevision ?? 0)]),
  );
  const guards = targets.flatMap((target) => target.guards);
  // Deleting `counters` makes a copy that is still running fail. A put would do that too, but a full store would refuse
  // it.
  await commit(
    store,
    guards,
    queues.map((keys) => operation.delete(keys.counters)),
  );
  for (const target of targets) await target.clear();
  await commit(
    store,
    guards,
    queues.map((keys) => operation.delete(keys.meta)),
  );
}

function targetOf(caller: string, options: AbandonCopyOptions | CopyQueuesOptions): Store {
  return { client: storeOf(caller, options), callOptions: options.signal ? { signal: options.signal } : {} };
}

async function openSources({
  from,
  signal,
}: CopyQueuesOptions): Promise<{ sources: RedisQueue[]; problems: string[] }> {
  const example = 'new Queue(name, { connection, skipMetasUpdate: true }, createRedisBackend)';
  if (!Array.isArray(from) || from.length === 0)
    throw new TypeError(`copyQueues: \`from\` must be a list of queues, each made with ${example}`);
  const sources = new Map<string, RedisQueue>();
  const problems: string[] = [];
  const scans: Scans = new Map();
  for (const [index, queue] of (from as readonly SourceQueue[]).entries()) {
    const source = await RedisQueue.open(queue, scans, signal);
    const name = queue?.qualifiedName ?? `from[${index}]`;
    if (source === null)
      problems.push(`${name}: this is no queue of BullMQ 6 on Redis: make it with ${example}`);
    else if (sources.has(name)) problems.push(`${name}: \`from\` has this queue twice`);
    else sources.set(name, source);
  }
  return { sources: [...sources.values()], problems };
}

/** Reads a whole queue from Redis, and computes its digest. With `target`, also writes it to Quorate. */
async function readQueue(
  reading: Reading,
  step: CopyProgress['step'],
  { onProgress }: CopyQueuesOptions,
  target?: ClosedQueue,
): Promise<Pass> {
  const { source } = reading;
  const { jobs: total } = await source.readStamp();
  const progress = { step, queue: source.keys.name };
  const [meta, lastId] = await source.read<[string[], string | null]>(['HGETALL', 'meta'], ['GET', 'id']);
  const fields = pairsOf(meta);
  // Leave these two fields out of the digest, because every `new Queue` without `skipMetasUpdate` writes them.
  const settings = fields
    .filter(([name]) => name !== 'version' && name !== 'opts.maxLenEvents')
    .map(String)
    .sort();
  const hash = createHash('sha256').update(JSON.stringify([settings, lastId]));
  let reported = 0;
  for (const part of [jobEntries, queueEntries]) {
    for await (const entries of part(reading)) {
      for (const { key, value, isTimed } of entries) if (!isTimed) hash.update(`${key}\n${value}\n`);
      await target?.write(entries);
      if (reading.jobs - reported < progressJobs) continue;
      reported = reading.jobs;
      onProgress?.({ ...progress, jobs: reported, total });
    }
  }
  await target?.flush();
  onProgress?.({ ...progress, jobs: reading.jobs, total: reading.jobs });
  const counters = { id: Number(lastId), position: reading.jobs };
  const exists = Boolean(lastId) || settings.length > 0 || total > 0;
  return { reading, digest: hash.digest('hex'), fields: Object.fromEntries(fields), counters, exists };
}

function reportOf(
  { source, jobs, counts, schedulers, requeued, withoutData }: Reading,
  wasCopiedBefore: boolean,
): CopiedQueue {
  return { name: source.keys.name, jobs, counts, schedulers, requeued, withoutData, wasCopiedBefore };
}

/** Throws an error that lists the problems, unless there are none. */
function refuse(heading: string, problems: readonly string[]): void {
  if (problems.length === 0) return;
  const lines = problems.slice(0, listedProblemsMax).map((problem) => `\n- ${problem}`);
  const rest = problems.length - lines.length;
  const message = `${heading}:${lines.join('')}${rest > 0 ? `\n- and ${rest} more, which are in this error's field \`problems\`` : ''}`;
  throw Object.assign(new Error(message), { problems });
}
