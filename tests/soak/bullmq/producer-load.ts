import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { type FlowJob, FlowProducer, type JobsOptions, Queue } from 'bullmq';
import { QuorateError } from 'quorate';
import type { Journal } from '../shared/journal.ts';
import {
  eventsKept,
  lockDurationMs,
  type Plan,
  type QueueName,
  queueNames,
  type SchedulerName,
  schedulerNames,
  schedulers,
} from './workload.ts';

const meanPauseMs = 2_000;
/** A producer waits while this many jobs are unfinished, so that a slow machine builds up no backlog. */
const unfinishedMax = 40;
const burstCalls = 4;
const retention = { removeOnComplete: 30, removeOnFail: 10 } as const;

/** Adds single jobs, bulks and flows, and records the outcome of each call. The backend factory must be set. */
export class ProducerLoad {
  /** How many calls were acknowledged. */
  steps = 0;
  readonly #name: string;
  readonly #journal: Journal;
  readonly #random: RandomStream;
  readonly #queues: Readonly<Record<QueueName, Queue>>;
  readonly #flows = new FlowProducer({ connection: {} });
  readonly #running = new Set<Promise<void>>();
  #unitCount = 0;
  #isStopped = false;

  constructor(name: string, journal: Journal, seed: number) {
    this.#name = name;
    this.#journal = journal;
    this.#random = seededRandom(seed);
    const open = (queue: QueueName): Queue =>
      new Queue(queue, { connection: {}, streams: { events: { maxLen: eventsKept } } }).on('error', (error) =>
        this.#expectOutage(error),
      );
    this.#queues = { work: open('work'), limited: open('limited') };
    this.#flows.on('error', (error) => this.#expectOutage(error));
  }

  start(): void {
    this.#track(this.#repeat());
  }

  /** Starts some calls at once, so that a fault meets commits that are under way. */
  burst(): void {
    for (let call = 0; call < burstCalls; call += 1) this.#track(this.#add());
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }

  async close(): Promise<void> {
    await Promise.all([this.#flows, ...Object.values(this.#queues)].map(async (each) => each.close()));
  }

  async upsertScheduler(name: SchedulerName): Promise<void> {
    const { repeat, failures } = schedulers[name];
    const data: Plan = { unit: name, size: 1, children: 0, failures, runMs: 100 };
    const opts = { ...retention, attempts: failures + 1, backoff: 100 };
    await this.#queues.work.upsertJobScheduler(name, repeat, { name, data, opts });
  }

  async removeSchedulers(): Promise<void> {
    for (const name of schedulerNames) await this.#queues.work.removeJobScheduler(name);
  }

  async countUnfinished(): Promise<number> {
    const states = ['waiting', 'prioritized', 'delayed', 'active', 'waiting-children'] as const;
    const counts = queueNames.map(async (name) => this.#queues[name].getJobCountByTypes(...states));
    return (await Promise.all(counts)).reduce((sum, count) => sum + count);
  }

  async removeFinished(): Promise<void> {
    for (const queue of Object.values(this.#queues))
      for (const state of ['completed', 'failed'] as const) await queue.clean(0, 0, state);
  }

  /** A rejection is unhandled. It ends the process, and so fails the run. */
  #track(work: Promise<void>): void {
    this.#running.add(work);
    void work.then(() => this.#running.delete(work));
  }

  async #repeat(): Promise<void> {
    for (; !this.#isStopped; await sleep(this.#random.integer(2 * meanPauseMs))) {
      try {
        if ((await this.countUnfinished()) >= unfinishedMax) continue;
        await this.#add();
        if (this.#random.integer(5) === 0) await this.upsertScheduler('renewed');
      } catch (error) {
        this.#expectOutage(error);
      }
    }
  }

  async #add(): Promise<void> {
    const unit = `${this.#name}-${(this.#unitCount += 1)}`;
    try {
      await this.#addUnit(unit);
      this.#journal.append({ type: 'add', unit, outcome: 'acknowledged' });
      this.steps += 1;
    } catch (error) {
      const { outcome, code } = this.#expectOutage(error);
      assert.ok(outcome === 'none' || outcome === 'unknown', `${code} has the outcome ${outcome}`);
      this.#journal.append({ type: 'add', unit, outcome });
    }
  }

  async #addUnit(unit: string): Promise<unknown> {
    const kind = this.#random.integer(10);
    if (kind < 2) return this.#flows.add(this.#flow(unit));
    if (kind < 3) {
      // More than a window of the rate limit admits.
      const jobs = Array.from({ length: 4 }, () => this.#job(unit, 4));
      return this.#queues.limited.addBulk(jobs);
    }
    const { name, data, opts } = this.#job(unit, 1);
    return this.#queues.work.add(name, data, opts);
  }

  /** A parent with a leaf, and with a chain that passes through the other queue. */
  #flow(unit: string): FlowJob {
    const node = (queueName: QueueName, ...children: FlowJob[]): FlowJob => {
      const { name, data, opts } = this.#job(unit, 4, children.length);
      return { name, queueName, data, opts: { ...opts, ignoreDependencyOnFailure: true }, children };
    };
    return node('work', node('work'), node('limited', node('work')));
  }

  #job(unit: string, size: number, children = 0): { name: string; data: Plan; opts: JobsOptions } {
    const random = this.#random;
    const runMs = random.integer(15) === 0 ? 1.5 * lockDurationMs : random.pick([0, 0, 20, 200]);
    const data = { unit, size, children, failures: random.pick([0, 0, 0, 0, 1, 2]), runMs };
    const opts = {
      ...retention,
      attempts: 1 + random.integer(3),
      backoff: random.pick([0, 300]),
      delay: random.pick([0, 0, 0, random.integer(3_000)]),
      priority: random.pick([0, 0, 1, 2]),
    };
    return { name: 'job', data, opts };
  }

  #expectOutage(error: unknown): QuorateError {
    if (!(error instanceof QuorateError)) throw error;
    if (error.isOutage || error.outcome === 'unknown' || error.code === 'deadline-exceeded') return error;
    throw error;
  }
}
