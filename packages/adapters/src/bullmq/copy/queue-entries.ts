// Converts a Redis queue's schedulers, deduplication ids, metrics and rate limit to Quorate's keys and values.
import { ttlSecondsOf } from '../operations/deduplication.ts';
import { optionOf } from '../store/given.ts';
import type { Deduplication, Limiter, Metrics, Scheduler, Successor } from '../store/layout.ts';
import { checkSize, commitMaxBytes } from '../store/limits.ts';
import type { Entry, Reading } from './reading.ts';
import { type Member, pairsOf } from './redis-queue.ts';

/**
 * The size limit of a scheduler's job template. One commit writes the template twice, in the scheduler and in its next
 * job. 10 KiB of each half are left for the commit's other writes.
 */
const templateMaxKiB = commitMaxBytes / 1024 / 2 - 10;

export async function* queueEntries(reading: Reading): AsyncGenerator<Entry[], void> {
  const { source } = reading;
  for await (const page of source.members('repeat')) {
    const hashes = source.readEach<Member, [string[]]>(page, ({ id }) => [['HGETALL', `repeat:${id}`]]);
    for await (const [member, [fields]] of hashes)
      yield reading.convert(`scheduler ${member.id}`, () => schedulerEntries(reading, member, fields));
  }
  yield* deduplicationEntries(reading);
  yield* metricsEntries(reading);
  const [count, ms] = await source.read<[string, number]>(['GET', 'limiter'], ['PTTL', 'limiter']);
  const window: Limiter = { count: Number(count), until: Date.now() + ms };
  if (ms > 0) yield [{ key: source.keys.limiter, value: JSON.stringify(window), isTimed: true }];
}

function schedulerEntries(reading: Reading, { id, score: next }: Member, fields: string[]): Entry[] {
  const { source } = reading;
  // Skip a listed scheduler that has no hash, because BullMQ deletes such leftovers too. But an id with five or more
  // parts is an old repeatable job, whose rules are in the id.
  if (fields.length === 0 && id.split(':').length < 5) return [];
  const hash: Record<string, string | undefined> = Object.fromEntries(pairsOf(fields));
  // Like BullMQ, tell a job scheduler from an old repeatable job by its field `ic`, the count of iterations.
  if (hash['ic'] === undefined) {
    throw new Error(
      `this is a \`repeat\` job of BullMQ 5, named ${hash['name'] ?? id.split(':')[0]}, or a job scheduler of an early release 5. On the latest BullMQ 5, call upsertJobScheduler for it, and remove a \`repeat\` job with removeRepeatableByKey`,
    );
  }
  const value = JSON.stringify({
    name: hash['name'] ?? '',
    pattern: hash['pattern'],
    tz: hash['tz'],
    every: optionOf(hash['every']),
    limit: optionOf(hash['limit']),
    startDate: optionOf(hash['startDate']),
    endDate: optionOf(hash['endDate']),
    offset: optionOf(hash['offset']),
    data: JSON.parse(hash['data'] || '{}'),
    opts: source.decodeOptions(hash['opts']),
    next,
    iterations: Number(hash['ic']),
  } satisfies Scheduler);
  const bytes = Buffer.byteLength(value);
  if (bytes > templateMaxKiB * 1024)
    throw new Error(
      `the limit for a scheduler's template is ${templateMaxKiB} KiB, but this one has ${bytes} bytes`,
    );
  reading.schedulers += 1;
  return [
    { key: source.keys.scheduler(id), value },
    { key: source.keys.schedule({ id, next }), value: '' },
  ];
}

async function* deduplicationEntries(reading: Reading): AsyncGenerator<Entry[], void> {
  const { source } = reading;
  // A deduplication id with a TTL outlives its job, so only a scan finds them all.
  const [held, successorIds]: [string[], string[]] = [[], []];
  const types = source.readEach<string, [string]>(await source.deduplicationNames(), (name) => [
    ['TYPE', name],
  ]);
  // Check each key's type, because the log and the children of a job with the id `de` or `dn` have keys with the same
  // beginning.
  for await (const [name, [type]] of types) {
    if (name.startsWith('de:') && type === 'string') held.push(name.slice(3));
    if (name.startsWith('dn:') && type === 'hash') successorIds.push(name.slice(3));
  }
  const holders = source.readEach<string, [string | null, number]>(held, (id) => [
    ['GET', `de:${id}`],
    ['PTTL', `de:${id}`],
  ]);
  for await (const [id, [jobId, ms]] of holders) {
    if (!jobId) continue;
    const now = Date.now();
    const holder: Deduplication = { jobId, until: ms < 0 ? undefined : now + ms };
    const ttlSeconds = ttlSecondsOf(holder, now);
    yield [
      { key: source.keys.deduplication(id), value: JSON.stringify(holder), ttlSeconds, isTimed: ms >= 0 },
    ];
  }
  const successors = source.readEach<string, [(string | null)[]]>(successorIds, (id) => [
    ['HMGET', `dn:${id}`, 'jid', 'name', 'data', 'opts', 'pk'],
  ]);
  for await (const [id, [[jobId, name, data, opts, parent]]] of successors) {
    if (!name && !opts) continue;
    yield reading.convert(`deduplication id ${id}`, () => {
      if (parent || !jobId)
        throw new Error(
          'the job that keepLastIfActive holds back has a parent or no id: let the active job finish on Redis',
        );
      const successor: Successor = {
        id: jobId,
        name: name ?? '',
        data: JSON.parse(data || '{}'),
        opts: source.decodeOptions(opts),
      };
      const value = JSON.stringify(successor);
      checkSize('name, data and options', value);
      return [{ key: source.keys.successor(id), value }];
    });
  }
}

async function* metricsEntries({ source }: Reading): AsyncGenerator<Entry[], void> {
  for (const state of ['completed', 'failed'] as const) {
    const [head, minutes] = await source.read<[(string | null)[], string[]]>(
      ['HMGET', `metrics:${state}`, 'count', 'prevCount', 'prevTS'],
      ['LRANGE', `metrics:${state}:data`, 0, -1],
    );
    const [count = 0, previousCount = 0, previousTime = 0] = head.map(Number);
    if (count === 0) continue;
    const metrics: Metrics = {
      count,
      previousCount,
      previousTime,
      end: minutes.length,
      length: minutes.length,
    };
    yield [{ key: source.keys.metrics(state), value: JSON.stringify(metrics) }];
    // Redis has the newest minute first.
    yield minutes
      .reverse()
      .flatMap((value, number) => (value === '0' ? [] : { key: source.keys.minute(state, number), value }));
  }
}
