// Converts the jobs of a queue on Redis to Quorate's keys and values.
import type { ChildRecord } from '../operations/parents.ts';
import { textOf } from '../store/given.ts';
import {
  type ChildKind,
  delayedOrder,
  digits,
  type JobRecord,
  prioritizedOrder,
  type Status,
  waitingOrder,
} from '../store/layout.ts';
import { checkSize, cutFailure, cutStacktrace } from '../store/limits.ts';
import type { Entry, Reading } from './reading.ts';
import { type Command, type List, listNames, lists, type Member, pairsOf } from './redis-queue.ts';

/** One command reads only this many lines of a job's log, because each line may have 400 KiB. */
const logLines = 32;

type Hash = Readonly<Record<string, string | undefined>>;

/** Redis' replies to the commands that `commandsOf` returns for one job. */
type Replies = [
  hash: string[],
  locks: number,
  lines: number,
  unprocessed: string[],
  failed: string[],
  processed: string[],
  ignored: string[],
];

type Found = Member & {
  readonly list: List;
  readonly hash: Hash;
  readonly lines: number;
  readonly children: Readonly<Record<ChildKind, readonly string[]>>;
};

/** A further read for a job, such as a part of its log. It is sent separately, because its reply may be large. */
type Detail = { readonly id: string; readonly command: Command; entriesOf(reply: never): Entry[] };

function commandsOf({ id }: Member): Command[] {
  return [
    ['HGETALL', id],
    ['EXISTS', `${id}:lock`],
    ['LLEN', `${id}:logs`],
    ['SMEMBERS', `${id}:dependencies`],
    ['ZRANGE', `${id}:unsuccessful`, 0, -1],
    ['HKEYS', `${id}:processed`],
    ['HKEYS', `${id}:failed`],
  ];
}

export async function* jobEntries(reading: Reading): AsyncGenerator<Entry[], void> {
  const { source } = reading;
  for (const list of listNames) {
    for await (const page of source.members(list)) {
      const details: Detail[] = [];
      for await (const [member, replies] of source.readEach<Member, Replies>(page, commandsOf)) {
        const job = take(reading, list, member, replies);
        if (job === null) continue;
        yield reading.convert(`job ${job.id}`, () => {
          for (const detail of detailsOf(reading, job)) details.push(detail);
          return entriesOf(reading, job);
        });
      }
      const replies = source.readEach<Detail, [never]>(details, ({ command }) => [command]);
      for await (const [detail, [reply]] of replies)
        yield reading.convert(`job ${detail.id}`, () => detail.entriesOf(reply));
    }
  }
}

/**
 * Parses Redis' replies for one job, and counts the job in `reading`. Returns null if Redis lists the id but has no
 * such job. BullMQ's workers skip such ids too.
 */
function take(reading: Reading, list: List, member: Member, replies: Replies): Found | null {
  const [fields, locks, lines, unprocessed, failed, processed, ignored] = replies;
  const hash: Hash = Object.fromEntries(pairsOf(fields));
  if (hash['name'] === undefined) {
    reading.withoutData.push(member.id);
    return null;
  }
  if (list === 'active' && locks > 0)
    reading.refuse(
      `job ${member.id}`,
      'it is still locked: stop the workers, and wait for their lockDuration',
    );
  if (list === 'active') reading.requeued.push(member.id);
  reading.jobs += 1;
  reading.counts[lists[list]] += 1;
  // Sort the children, because Redis may list a set in another order in the next pass, which would change the digest.
  for (const keys of [unprocessed, processed, ignored]) keys.sort();
  return { ...member, list, hash, lines, children: { unprocessed, failed, processed, ignored } };
}

function entriesOf(reading: Reading, job: Found): Entry[] {
  const { keys } = reading.source;
  const { id, hash, children } = job;
  const initial = initialOf(job, reading.jobs);
  const record = JSON.stringify({
    name: hash['name'] as string,
    data: JSON.parse(hash['data'] || '{}'),
    opts: reading.source.decodeOptions(hash['opts']),
    timestamp: Number(hash['timestamp']),
    initial,
  } satisfies JobRecord);
  checkSize('id', id);
  checkSize('name, data and options', record);
  // Store results, progress and failures in the status key, so that they do not count against the size limit of the
  // job's data.
  const status = JSON.stringify({ ...initial, ...changesOf(job) });
  return [
    { key: keys.job(id), value: record },
    { key: keys.entry(id, initial), value: '' },
    ...(status === JSON.stringify(initial) ? [] : [{ key: keys.status(id), value: status }]),
    ...children.unprocessed.map((child) => childEntry(reading, id, 'unprocessed', child)),
    ...children.failed.map((child) => childEntry(reading, id, 'failed', child)),
  ];
}

/**
 * Returns the status with which a copied job is stored. `position` numbers the queue's jobs in the order in which they
 * will run.
 */
function initialOf({ list, score, hash, children }: Found, position: number): Status {
  const state = lists[list];
  const priority = Number(hash['priority']) || undefined;
  let order = digits(score);
  if (state === 'waiting') order = waitingOrder(position);
  // A delayed job's score on Redis is its due time, followed by 12 bits that order the jobs of one millisecond.
  if (state === 'delayed') order = delayedOrder(score / 2 ** 12, position);
  // The low 32 bits of a prioritized job's score are a sequence number. They are 0 for a job that was put at the front.
  if (state === 'prioritized') order = prioritizedOrder(priority ?? 0, score % 2 ** 32 === 0 ? 0 : position);
  return {
    state,
    order,
    delay: Number(hash['delay']) || undefined,
    priority,
    parent: parentIn(hash),
    schedulerId: hash['rjk'],
    deduplicationId: hash['deid'],
    hasChildren:
      state === 'waiting-children' || Object.values(children).some(({ length }) => length > 0) || undefined,
  };
}

function parentIn(hash: Hash): Status['parent'] {
  const parent = parse<Status['parent']>(hash['parent']);
  return parent ? { ...parent, id: textOf(parent.id) } : undefined;
}

function changesOf({ hash, lines }: Found): Partial<Status> {
  const { progress, returnvalue, failedReason, stacktrace } = hash;
  checkSize('result', returnvalue ?? '');
  checkSize('progress', progress ?? '');
  const numberOf = (field: string): number | undefined => Number(hash[field]) || undefined;
  return {
    log: lines > 0 ? { start: 0, end: lines } : undefined,
    attemptsStarted: numberOf('ats'),
    attemptsMade: numberOf('attemptsMade') ?? numberOf('atm'),
    stalledCounter: numberOf('stc'),
    processedOn: numberOf('processedOn'),
    processedBy: hash['pb'],
    finishedOn: numberOf('finishedOn'),
    progress: parse(progress),
    returnvalue: parse(returnvalue),
    failedReason: failedReason && cutFailure(failedReason),
    stacktrace: stacktrace ? cutStacktrace(parse<string[] | null>(stacktrace) ?? []) : undefined,
    deferredFailure: hash['defa'],
  };
}

function parse<Value>(text: string | undefined): Value | undefined {
  return text ? (JSON.parse(text) as Value) : undefined;
}

function* detailsOf(reading: Reading, { id, list, hash, lines, children }: Found): Generator<Detail, void> {
  const { keys } = reading.source;
  for (let start = 0; start < lines; start += logLines) {
    const entryOf = (line: string, index: number): Entry => {
      checkSize('log line', line);
      return { key: keys.log(id, start + index), value: line };
    };
    const command: Command = ['LRANGE', `${id}:logs`, start, start + logLines - 1];
    yield { id, command, entriesOf: (reply: string[]) => reply.map(entryOf) };
  }
  for (const child of children.processed) {
    const entriesOf = (result: string | null): Entry[] => {
      checkSize('result', result ?? '');
      return [childEntry(reading, id, 'processed', child, parse(result ?? ''))];
    };
    yield { id, command: ['HGET', `${id}:processed`, child], entriesOf };
  }
  for (const child of children.ignored) {
    const entriesOf = (reason: string | null): Entry[] => [
      childEntry(reading, id, 'ignored', child, cutFailure(reason ?? '')),
    ];
    yield { id, command: ['HGET', `${id}:failed`, child], entriesOf };
  }
  const parent = parentIn(hash);
  if (parent === undefined || list === 'completed' || parent.queueKey === keys.name) return;
  // Ask Redis whether the parent in the other queue still waits for this job. A failed child may be all that is left of
  // its flow.
  const entriesOf = (isAwaited: number): Entry[] => {
    if (isAwaited > 0) reading.flowQueues.set(parent.queueKey, id);
    return [];
  };
  const key = { whole: `${parent.queueKey}:${parent.id}:dependencies` };
  yield { id, command: ['SISMEMBER', key, `${keys.name}:${id}`], entriesOf };
}

/**
 * Converts a parent's record of a child. `child` is BullMQ's key, such as `bull:mail:17`. Both a prefix and an id can
 * contain colons, so the key is split after a known queue name if possible.
 */
function childEntry(reading: Reading, id: string, kind: ChildKind, child: string, value?: unknown): Entry {
  const known = reading.names.find((name) => child.startsWith(`${name}:`));
  const queue = known ?? child.slice(0, child.lastIndexOf(':'));
  if (kind === 'unprocessed') reading.flowQueues.set(queue, id);
  const record: ChildRecord = { queue, id: child.slice(queue.length + 1), value };
  return { key: reading.source.keys.child(id, kind, child), value: JSON.stringify(record) };
}
