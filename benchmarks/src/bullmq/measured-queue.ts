import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { requestTimeoutMs } from '../peers/clients/store-client.ts';
import type { Contender, Members } from '../peers/servers/contender.ts';
import { QueueProcess } from './queue-process.ts';

export const backlogStates = ['waiting', 'delayed', 'completed'] as const;
export type BacklogState = (typeof backlogStates)[number];

/** Workers note the times themselves, so these intervals are in no figure. Frequent polls would take CPU time from a load. */
const pollMs = { oneJob: 20, load: 200 };
const bulkSize = 1000;
const backlogOptions = {
  waiting: { removeOnComplete: true },
  delayed: { delay: 7 * 86_400_000 },
  completed: {},
};

/** How long each job waits, and how many completed jobs the queue keeps. */
export type Work = { readonly jobMs: number; readonly kept: number };
export const emptyWork: Work = { jobMs: 0, kept: 0 };

/** A queue in a new cluster, with a producer and workers. It checks that each job runs once. */
export class MeasuredQueue {
  readonly name: string;
  readonly members: Members;
  readonly workers: readonly QueueProcess[];
  readonly #producer: QueueProcess;
  /** The ids of the jobs that are due and have not started. */
  readonly #waiting = new Set<string>();
  readonly #backlog = { waiting: 0, delayed: 0, completed: 0 };
  #queueName = 'queue-0';
  #renewals = 0;
  #work = emptyWork;
  /** The jobs of this queue that have started. */
  #started = 0;

  private constructor(name: string, members: Members, [producer, ...workers]: readonly QueueProcess[]) {
    assert(producer !== undefined);
    this.name = name;
    this.members = members;
    this.workers = workers;
    this.#producer = producer;
  }

  /** Gives `stack` all that must be ended. */
  static async open(
    contender: Contender,
    workers: number,
    stack: AsyncDisposableStack,
    signal: AbortSignal,
  ): Promise<MeasuredQueue> {
    const { name } = contender;
    const members = await contender.start(stack, false);
    const processes = Array.from({ length: 1 + workers }, () => stack.use(new QueueProcess(name, signal)));
    await Promise.all(processes.map((each) => each.call('connect', members.target)));
    const queue = new MeasuredQueue(name, members, processes);
    await queue.#producer.call('openQueue', queue.#queueName);
    return queue;
  }

  /** Changes to a new queue, so that what earlier turns have deleted does not slow the next. There must be no backlog. */
  async renew(work: Work): Promise<void> {
    this.#work = work;
    this.#started = 0;
    await this.#producer.call('closeQueue');
    this.#renewals += 1;
    this.#queueName = `queue-${this.#renewals}`;
    await this.#producer.call('openQueue', this.#queueName);
  }

  async add(count: number): Promise<{ beganMs: number; endedMs: number }> {
    const { ids, ...times } = await this.#producer.call('add', count, this.#work.kept);
    for (const id of ids) this.#waiting.add(id);
    return times;
  }

  /** Adds jobs until `count` are waiting besides the backlog. */
  async topUp(count: number): Promise<void> {
    await this.add(Math.max(0, this.#backlog.waiting + count - this.#waiting.size));
  }

  /** The producer's process runs the jobs of a completed backlog, so that they leave nothing in a worker's heap. */
  async fillBacklog(state: BacklogState, count: number): Promise<void> {
    for (let added = 0; added < count; added += bulkSize) {
      const ids = await this.#producer.call(
        'addBulk',
        Math.min(bulkSize, count - added),
        backlogOptions[state],
      );
      if (state !== 'delayed') for (const id of ids) this.#waiting.add(id);
    }
    this.#backlog[state] = count;
    if (state !== 'completed') return;
    await this.start([this.#producer], 500);
    await this.awaitStarts([this.#producer], count);
    await this.stop([this.#producer]);
  }

  /** Connects the workers, and then lets them run together. Resolves to the time at which the first began. */
  async start(workers: readonly QueueProcess[], concurrency: number): Promise<number> {
    await Promise.all(
      workers.map((each) => each.call('openWorker', this.#queueName, concurrency, this.#work.jobMs)),
    );
    return Math.min(...(await Promise.all(workers.map((each) => each.call('runWorker')))));
  }

  /** Waits until `count` more jobs have started. Resolves to that time, and to the number of jobs of each worker. */
  async awaitStarts(
    workers: readonly QueueProcess[],
    count: number,
  ): Promise<{ atMs: number; shares: number[] }> {
    const times = new Map(workers.map((each) => [each, [] as number[]]));
    for (let left = count, progressMs = performance.now(); left > 0; ) {
      await sleep(count === 1 ? pollMs.oneJob : pollMs.load);
      for (const [worker, own] of times) {
        for (const atMs of await this.#takeStarts(worker)) {
          own.push(atMs);
          left -= 1;
          progressMs = performance.now();
        }
      }
      assert(performance.now() - progressMs < requestTimeoutMs, `${left} jobs on ${this.name} did not run`);
    }
    const ofWorkers = [...times.values()];
    const atMs = Float64Array.from(ofWorkers.flat()).sort()[count - 1] ?? Number.NaN;
    return { atMs, shares: ofWorkers.map(({ length }) => length) };
  }

  /** Closes the workers. Rejects unless the queue then has only its backlog and the jobs that have not started. */
  async stop(workers: readonly QueueProcess[]): Promise<void> {
    await Promise.all(workers.map((each) => each.call('closeWorker')));
    for (const worker of workers) await this.#takeStarts(worker);
    const completed = this.#backlog.completed + Math.min(this.#started, this.#work.kept);
    const expected: Record<string, number> = { ...this.#backlog, completed, waiting: this.#waiting.size };
    for (const [state, count] of Object.entries(await this.#producer.call('count'))) {
      const wanted = expected[state] ?? 0;
      // On PostgreSQL, jobs that complete at the same time leave a few more than `kept`.
      if (state === 'completed' && count > wanted && count <= wanted + this.#work.kept / 10) continue;
      assert.equal(count, wanted, `${this.name} has ${count} ${state} jobs instead of ${wanted}`);
    }
  }

  async #takeStarts(worker: QueueProcess): Promise<number[]> {
    return (await worker.call('takeStarts')).map(({ id, atMs }) => {
      assert(this.#waiting.delete(id), `job ${id} on ${this.name} ran twice, or before its time`);
      this.#started += 1;
      return atMs;
    });
  }
}
