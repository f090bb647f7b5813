import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError } from '@quorate/client';
import type { FlowJob, JobsOptions } from 'bullmq';
import type { TestCluster, TestProcess } from 'quorate/testing';
import { damageOf, holderOf, type Limits, QueueAudit, type Tagged } from './queue-audit.ts';
import { type SimulatedJob, SimulatedProgram } from './simulated-program.ts';

const queueName = 'work';
const limits: Limits = { concurrency: 4, max: 4, durationMs: 1_000 };
const anyMs = [300, 2_000, 7_000, 18_000];
/** Long enough for a job to be taken from its worker. */
const stallingMs = [5_500, 7_000, 12_000];
/**
 * Each run has these faults in a random order. A fault begins with a commit that writes to the folder `at`, so that it
 * leaves outcomes unknown. `holder` is a worker that has fetched a job, and `runner` is one whose processor has just
 * begun a job.
 */
const faults = [
  { victims: 'leader and listener', how: 'kill', at: 'job/', lastsMs: anyMs },
  { victims: 'leader and program', how: 'partition', at: 'status/', lastsMs: anyMs },
  { victims: 'members', how: 'either', at: 'status/', lastsMs: anyMs },
  { victims: 'holder', how: 'kill', at: 'active/', lastsMs: stallingMs },
  { victims: 'runner', how: 'partition', at: null, lastsMs: [7_000, 12_000] },
  { victims: 'holder', how: 'partition', at: 'active/', lastsMs: stallingMs },
  { victims: 'producers and listeners', how: 'partition', at: 'job/', lastsMs: [18_000] },
  { victims: 'some programs', how: 'either', at: 'job/', lastsMs: anyMs },
] as const;
type Fault = (typeof faults)[number];
const workerOptions = { concurrency: 3, lockDuration: 2_000, stalledInterval: 1_000, maxStalledCount: 1_000 };
const eventNames = [
  'added',
  'waiting',
  'delayed',
  'waiting-children',
  'active',
  'stalled',
  'completed',
  'failed',
  'retries-exhausted',
] as const;

/** How often a run has met the situations that its checks are about. */
export type Coverage = Record<
  'jobs' | 'flows' | 'retries' | 'stalls' | 'refusedWrites' | 'failedAdds' | 'concurrency' | 'rate',
  number
>;

/** Uses the seeded `Math.random` of the simulated process that calls it. */
function below(bound: number): number {
  return Math.floor(Math.random() * bound);
}

function pick<Item>(items: readonly Item[]): Item {
  return items[below(items.length)] as Item;
}

/** One run of producers, workers and listeners on a queue with global limits, while processes and links fail. */
export class QueueUnderFaults {
  readonly #cluster: TestCluster;
  readonly #audit = new QueueAudit(queueName, limits);
  /** How each process starts its program. */
  readonly #starts = new Map<TestProcess, (program: SimulatedProgram) => void>();
  readonly #programs: SimulatedProgram[] = [];
  readonly #adds = new Map<string, 'acknowledged' | 'refused' | 'unknown'>();
  /** The completions and failures that workers have reported, as `JOB STATE`. */
  readonly #reported: string[] = [];
  /** The events that each listener has received, in the form of the audit. */
  readonly #heard: string[][] = [[], []];
  readonly #producing = new Set<TestProcess>();
  #nextRunner = Promise.withResolvers<TestProcess>();
  #isEnding = false;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  /** Rejects if a rule was broken. */
  async run(): Promise<Coverage> {
    const cluster = this.#cluster;
    const audit = this.#audit;
    audit.follow(cluster.client).catch((error: unknown) => audit.violations.push(`audit: ${String(error)}`));
    const operator = SimulatedProgram.start(cluster, 'operator');
    const queue = operator.queue(queueName);
    await operator.run(async () => {
      await queue.setGlobalConcurrency(limits.concurrency);
      await queue.setGlobalRateLimit(limits.max, limits.durationMs);
    });
    for (const [index, heard] of this.#heard.entries())
      this.#launch(`listener${index}`, (program) => this.#listen(program, heard));
    for (const name of ['worker0', 'worker1', 'worker2'])
      this.#launch(name, (program) => this.#work(program));
    for (const name of ['producer0', 'producer1'])
      this.#launch(name, (program) => void program.run(async () => this.#produce(program)));
    for (const left = [...faults]; left.length > 0; ) {
      await operator.run(async () => this.#injectFault(left.splice(below(left.length), 1)[0] as Fault));
      assert.deepEqual(audit.violations, []);
    }
    this.#isEnding = true;
    await cluster.until(() => this.#producing.size === 0);
    await this.#awaitEnds();
    await this.#check();
    return this.#coverage();
  }

  #launch(name: string, start: (program: SimulatedProgram) => void): void {
    const process = this.#cluster.startProcess(name);
    this.#starts.set(process, start);
    this.#startProgram(process);
  }

  #startProgram(process: TestProcess): void {
    const start = this.#starts.get(process);
    if (start === undefined) return;
    const program = new SimulatedProgram(process);
    this.#programs.push(program);
    start(program);
  }

  /** After a restart, a listener goes on from the last event that it has received. */
  #listen(program: SimulatedProgram, heard: string[]): void {
    const events = program.events(queueName, heard.at(-1)?.split(' ')[0] ?? '0-0');
    events.on('drained', (id) => heard.push(`${id} drained `));
    for (const name of eventNames)
      events.on(name, ({ jobId }: { jobId: string }, id: string) => heard.push(`${id} ${name} ${jobId}`));
  }

  #work(program: SimulatedProgram): void {
    const processor = async (job: SimulatedJob): Promise<string> => {
      const holder = holderOf(job.token, job.attemptsStarted);
      this.#nextRunner.resolve(program.process);
      // A job that has stalled runs long, so that its new holder still has it when the former one returns.
      await sleep(job.stalledCounter > 0 ? 10_000 : pick([0, 0, 20, 20, 200, 200, 2_500, 8_000]));
      if (below(4) === 0) throw new Error(holder);
      return holder;
    };
    const worker = program.worker(queueName, processor, { ...workerOptions, name: program.process.name });
    worker.on('completed', (job) => this.#reported.push(`${job.id} completed`));
    worker.on('failed', (job) => job?.finishedOn && this.#reported.push(`${job.id} failed`));
  }

  async #produce(program: SimulatedProgram): Promise<void> {
    const [queue, flows] = [program.queue(queueName), program.flows()];
    this.#producing.add(program.process);
    while (!this.#isEnding) {
      const unit = `unit${this.#adds.size}`;
      this.#adds.set(unit, 'unknown');
      try {
        if (below(4) === 0) await flows.add(randomFlow(unit));
        else await queue.add('single', { unit, size: 1, part: 0 } satisfies Tagged, randomOptions());
        this.#adds.set(unit, 'acknowledged');
      } catch (error) {
        if (!(error instanceof QuorateError)) program.errors.push(error as Error);
        else if (error.outcome === 'none') this.#adds.set(unit, 'refused');
      }
      await sleep(below(2) === 0 ? below(16_000) : 0);
    }
    this.#producing.delete(program.process);
  }

  /** Injects one fault, and ends it. The cluster cannot pause a process, so a long partition stands for that. */
  async #injectFault(fault: Fault): Promise<void> {
    const cluster = this.#cluster;
    const leader = await cluster.until(() => cluster.leader);
    if (fault.at !== null) await nextCommit(leader, fault.at);
    const victims = await this.#victimsOf(fault, leader);
    const isKill = fault.how === 'either' ? below(2) === 0 : fault.how === 'kill';
    if (isKill) for (const victim of victims) cluster.kill(victim);
    else cluster.partition(...victims);
    await sleep(pick(fault.lastsMs));
    await this.#compact();
    cluster.heal();
    for (const victim of isKill ? victims : []) {
      await cluster.restart(victim);
      this.#startProgram(victim);
    }
    await sleep(below(4_000));
  }

  async #victimsOf({ victims }: Fault, leader: TestProcess): Promise<readonly TestProcess[]> {
    const programs = [...this.#starts.keys()];
    switch (victims) {
      case 'leader and listener':
        return [leader, pick(programs.filter(({ name }) => name.startsWith('listener')))];
      case 'leader and program':
        return [leader, pick(programs)];
      case 'members':
        return this.#cluster.members;
      case 'holder': {
        const active = [...this.#audit.statuses.values()].findLast(({ state }) => state === 'active');
        return programs.filter(({ name }) => name === (active?.processedBy ?? 'worker0'));
      }
      case 'runner': {
        const { promise } = (this.#nextRunner = Promise.withResolvers());
        return [await this.#cluster.until(async () => promise)];
      }
      case 'producers and listeners':
        return programs.filter(({ name }) => !name.startsWith('worker'));
      case 'some programs':
        return programs.filter(() => below(2) === 0);
    }
  }

  async #compact(): Promise<void> {
    try {
      await this.#cluster.client.compact(this.#audit.revision, { timeoutMs: 500 });
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      if (!error.isOutage && error.outcome !== 'unknown' && error.code !== 'compacted') throw error;
    }
  }

  async #awaitEnds(): Promise<void> {
    const audit = this.#audit;
    const unfinished = (): string[] => [
      ...[...this.#adds]
        .filter(([unit, add]) => add === 'acknowledged' && !audit.units.has(unit))
        .map(String),
      ...[...audit.statuses]
        .filter(([, { finishedOn }]) => finishedOn === undefined)
        .map(([id, { state }]) => `${id} ${state}`),
    ];
    for (let second = 0; second < 600 && unfinished().length > 0; second += 1)
      await this.#cluster.advance(1_000);
    assert.deepEqual(audit.violations, []);
    assert.deepEqual(unfinished(), [], 'every acknowledged job ends');
    // Late writes of former holders, and listeners that must first notice a dead connection.
    await this.#cluster.advance(20_000);
  }

  async #check(): Promise<void> {
    const { violations, events, statuses, units } = this.#audit;
    assert.deepEqual(violations, []);
    const stored = [...this.#adds].filter(([unit, add]) => add === 'refused' && units.has(unit));
    assert.deepEqual(stored, [], 'an add with the outcome none has no effect');
    const ends = Array.from(statuses, ([id, { state }]) => `${id} ${state}`).sort();
    const endEvents = events.map((event) => event.split(' ')).filter(([, name]) => isEnd(name));
    assert.deepEqual(endEvents.map(([, name, id]) => `${id} ${name}`).sort(), ends, 'one event for each end');
    const unreported = new Set(ends);
    const wrong = this.#reported.filter((end) => !unreported.delete(end));
    assert.deepEqual(wrong, [], 'workers report only stored ends, each at most once');
    for (const heard of this.#heard) assert.deepEqual(heard, events, 'a listener receives each event once');
    assert.deepEqual(await damageOf(this.#cluster.client, queueName), []);
    const hasStalled = (error: Error): boolean => (statuses.get(lostJobOf(error))?.stalledCounter ?? 0) > 0;
    const unexpected = this.#errors().filter((error) => !hasStalled(error) && !isOutage(error));
    assert.deepEqual(unexpected.map(String), [], 'only a worker whose job has stalled hears that it is lost');
  }

  #errors(): Error[] {
    return this.#programs.flatMap(({ errors }) => errors);
  }

  #coverage(): Coverage {
    const { statuses, units, reached } = this.#audit;
    const all = [...statuses.values()];
    return {
      jobs: all.length,
      flows: [...units.values()].filter((ids) => ids.length > 1).length,
      retries: all.filter(({ attemptsMade = 0 }) => attemptsMade > 1).length,
      stalls: all.filter(({ stalledCounter }) => stalledCounter !== undefined).length,
      refusedWrites: this.#errors().filter(({ message }) => /^(?:Missing lock|Lock mismatch)/.test(message))
        .length,
      failedAdds: [...this.#adds.values()].filter((add) => add !== 'acknowledged').length,
      ...reached,
    };
  }
}

/** Resolves when the leader has applied a commit that writes to this folder of the queue, or after ten seconds. */
async function nextCommit(leader: TestProcess, folder: string): Promise<void> {
  const [prefix, signal] = [`bullmq/bull:${queueName}/${folder}`, AbortSignal.timeout(10_000)];
  try {
    for await (const { type } of leader.client.watch({ prefix }, { signal })) if (type === 'put') return;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

function isEnd(name: string | undefined): boolean {
  return name === 'completed' || name === 'failed';
}

/** The id of the job that an error reports as lost, or an empty text. */
function lostJobOf({ message }: Error): string {
  return /^(?:Missing lock|Lock mismatch|could not renew lock) for job ([\w-]+)/.exec(message)?.[1] ?? '';
}

/** A new `Queue` writes its settings, and emits the error if that fails. */
function isOutage(error: Error): boolean {
  return error instanceof QuorateError && (error.isOutage || error.outcome === 'unknown');
}

function randomOptions(): JobsOptions {
  return {
    attempts: 1 + below(3),
    backoff: pick([0, 0, 500]),
    delay: pick([0, 0, 0, below(5_000)]),
    priority: pick([0, 0, 1, 2]),
  };
}

/** A parent with a chain and some leaves below it. A failed child must not leave its parent waiting for ever. */
function randomFlow(unit: string): FlowJob {
  const size = 3 + below(3);
  const node = (part: number, children: FlowJob[] = []): FlowJob => ({
    name: 'part',
    queueName,
    data: { unit, size, part } satisfies Tagged,
    // BullMQ's own ids for the jobs of a flow do not follow from the seed.
    opts: { ...randomOptions(), jobId: `${unit}-${part}`, ignoreDependencyOnFailure: true },
    children,
  });
  return node(0, [node(1, [node(2)]), ...Array.from({ length: size - 3 }, (_, index) => node(3 + index))]);
}
