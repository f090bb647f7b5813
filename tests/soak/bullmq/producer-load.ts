import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { type FlowJob, FlowProducer, type JobsOptions, type Queue } from 'bullmq';
import { type AddCalls, expectOutage } from './add-calls.ts';
import { countUnfinished, openQueue } from './queues.ts';
import type { Connection } from './redis-trap.ts';
import {
  lockDurationMs,
  type Plan,
  type SchedulerName,
  schedulerNames,
  schedulers,
  type SmallQueueName,
} from './workload.ts';

const meanPauseMs = 2_000;
/** A producer waits while this many jobs are unfinished, so that a slow machine builds up no backlog. */
const unfinishedMax = 40;
const burstCalls = 4;
const retention = { removeOnComplete: 30, removeOnFail: 10 } as const;

/** Adds small jobs, bulks and flows, and records the outcome of each call. The backend factory must be set. */
export class ProducerLoad {
  /** How many calls were acknowledged. */
  steps = 0;
  readonly #adds: AddCalls;
  readonly #random: RandomStream;
  readonly #queues: Readonly<Record<SmallQueueName, Queue>>;
  readonly #flows: FlowProducer;
  readonly #running = new Set<Promise<void>>();
  #isStopped = false;

  constructor(adds: AddCalls, connection: Connection, seed: number) {
    this.#adds = adds;
    this.#random = seededRandom(seed);
    this.#queues = { work: openQueue('work', connection), limited: openQueue('limited', connection) };
    this.#flows = new FlowProducer({ connection }).on('error', expectOutage);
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

  /** A rejection is unhandled. It ends the process, and so fails the run. */
  #track(work: Promise<void>): void {
    this.#running.add(work);
    void work.then(() => this.#running.delete(work));
  }

  async #repeat(): Promise<void> {
    for (; !this.#isStopped; await sleep(this.#random.integer(2 * meanPauseMs))) {
      try {
        if ((await countUnfinished(Object.values(this.#queues))) >= unfinishedMax) continue;
        await this.#add();
        if (this.#random.integer(5) === 0) await this.upsertScheduler('renewed');
      } catch (error) {
        expectOutage(error);
      }
    }
  }

  async #add(): Promise<void> {
    try {
      await this.#adds.run(async (unit) => this.#addUnit(unit));
      this.steps += 1;
    } catch (error) {
      expectOutage(error);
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
    const node = (queueName: SmallQueueName, ...children: FlowJob[]): FlowJob => {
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
}
