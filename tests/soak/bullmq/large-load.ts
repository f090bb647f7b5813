import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { FlowProducer, type IQueueBackend, type JobsOptions, type Queue, QueueEvents } from 'bullmq';
import type { QuorateBackendFactory } from 'quorate/bullmq';
import { eventually, HopelessError } from '../../system/harness/eventually.ts';
import type { Journal } from '../shared/journal.ts';
import { type AddCalls, expectOutage } from './add-calls.ts';
import { listPages, listWhole, pagesStartMax } from './backlog.ts';
import { openQueue } from './queues.ts';
import type { Connection } from './redis-trap.ts';
import { jobName, largeFlowChildren, longLogLines, type Plan, type Run } from './workload.ts';

const meanPausesMs = { single: 400, flow: 30_000, list: 45_000, wait: 2_000 } as const;
/** No more is added beyond these, so that the workers of a slow machine can empty the queues. */
const unfinishedFlowsMax = 3;
const waitingSinglesMax = 100;
/** Only a lost event lets a wait last this long. */
const waitMaxMs = 240_000;
/** An awaited job outlasts any pause of its producer, which would otherwise find it missing. */
const awaitedRetention = { age: 300 } as const;
/** The computing worker takes these jobs too, so they have no retries. */
const removedAtOnce: JobsOptions = { attempts: 1, removeOnComplete: true };

export type LargeLoadOptions = {
  /** The name of the process. */
  readonly name: string;
  readonly journal: Journal;
  readonly adds: AddCalls;
  readonly connection: Connection;
  /** The backend of the flows. Its timeout is longer than that of the other calls, because a flow needs several attempts. */
  readonly flowBackend: QuorateBackendFactory;
  readonly seed: number;
};

/** Keeps the queue `busy` busy, adds large flows and jobs with long logs, lists the backlog, and waits for jobs. */
export class LargeLoad {
  readonly #options: LargeLoadOptions;
  readonly #random: RandomStream;
  readonly #busy: Queue;
  readonly #reports: Queue;
  readonly #backlog: Queue;
  readonly #flows: FlowProducer<IQueueBackend, object>;
  readonly #events: QueueEvents;
  readonly #stopping = new AbortController();
  #running: Promise<unknown> | undefined;

  constructor(options: LargeLoadOptions) {
    const { connection, flowBackend, seed } = options;
    this.#options = options;
    this.#random = seededRandom(seed);
    this.#busy = openQueue('busy', connection);
    this.#reports = openQueue('reports', connection);
    this.#backlog = openQueue('backlog', connection);
    this.#flows = new FlowProducer({ connection }, flowBackend).on('error', expectOutage);
    this.#events = new QueueEvents('reports', { connection });
  }

  /** With `beginsAtOnce`, each part runs at least once. A rejection is unhandled, and so fails the run. */
  start(beginsAtOnce: boolean): void {
    const repeat = async (meanPauseMs: number, step: () => Promise<unknown>): Promise<void> => {
      const { signal } = this.#stopping;
      if (beginsAtOnce) await step();
      for (;;) {
        await Promise.allSettled([sleep(this.#random.integer(2 * meanPauseMs), undefined, { signal })]);
        if (signal.aborted) return;
        await step();
      }
    };
    this.#running = Promise.all([
      repeat(meanPausesMs.single, async () => this.#addSingleIfRoom().catch(expectOutage)),
      repeat(meanPausesMs.flow, async () => this.#addLogAndFlow()),
      repeat(meanPausesMs.list, async () => this.#list()),
      repeat(meanPausesMs.wait, async () => this.#addAndWait()),
    ]);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async close(): Promise<void> {
    const all = [this.#busy, this.#reports, this.#backlog, this.#flows, this.#events];
    await Promise.all(all.map(async (each) => each.close()));
  }

  async #addSingleIfRoom(): Promise<void> {
    if ((await this.#busy.getWaitingCount()) < waitingSinglesMax) await this.#addSingle();
  }

  async #addSingle(extra: Partial<Plan> = {}): Promise<void> {
    await this.#options.adds.run(async (unit) =>
      this.#busy.add('job', this.#plan(unit, extra), removedAtOnce),
    );
  }

  /** The job with the long log completes while the workers are busy with the children of the flow. */
  async #addLogAndFlow(): Promise<void> {
    const hasRoom = async (): Promise<boolean> =>
      (await this.#reports.getWaitingChildrenCount()) < unfinishedFlowsMax;
    await this.#persist('add of a job with a long log', async () => {
      if (await hasRoom()) await this.#addSingle({ logLines: longLogLines });
    });
    await this.#persist('add of a large flow', async () => {
      if (await hasRoom()) await this.#addFlowBesideSingles();
    });
  }

  /** Each single job makes the commit of the flow conflict, unless the flow takes a turn in its children's queue. */
  async #addFlowBesideSingles(): Promise<void> {
    const settled = new AbortController();
    const addSingles = async (): Promise<void> => {
      while (!settled.signal.aborted) await this.#addSingle().catch(expectOutage);
    };
    const size = largeFlowChildren + 1;
    const adding = this.#options.adds.run(async (unit) => {
      const children = Array.from({ length: largeFlowChildren }, () => ({
        name: 'job',
        queueName: 'busy',
        data: this.#plan(unit, { size }),
        opts: removedAtOnce,
      }));
      const data = this.#plan(unit, { size, children: largeFlowChildren });
      return this.#flows.add({ name: 'job', queueName: 'reports', data, opts: removedAtOnce, children });
    });
    await Promise.all([adding.finally(() => settled.abort()), addSingles()]);
  }

  async #list(): Promise<void> {
    const { journal } = this.#options;
    const whole = await this.#persist('whole list', async () => listWhole(this.#backlog));
    journal.append({ type: 'list', kind: 'whole', problem: whole });
    for (const isOldestFirst of [true, false]) {
      const start = this.#random.integer(pagesStartMax + 1);
      const problem = await this.#persist('series of pages', async () =>
        listPages(this.#backlog, start, isOldestFirst),
      );
      journal.append({ type: 'list', kind: 'pages', problem });
    }
  }

  async #addAndWait(): Promise<void> {
    const [random, { adds, journal }] = [this.#random, this.#options];
    const extra = { failures: random.pick([0, 0, 1, 2]), runMs: random.pick([0, 200, 2_000]) };
    const opts = { attempts: 2, removeOnComplete: awaitedRetention, removeOnFail: awaitedRetention };
    const job = await this.#persist('add of an awaited job', async () =>
      adds.run(async (unit) => this.#reports.add('job', this.#plan(unit, extra), opts)),
    );
    // So some waits begin after the job has finished, and some during an outage.
    await sleep(random.pick([0, random.integer(3_000)]));
    const outcome = await job.waitUntilFinished(this.#events, waitMaxMs).then(
      (run: Run) => ({ state: 'completed', text: JSON.stringify(run) }),
      (error: unknown) => ({ state: 'failed', text: (error as Error).message }),
    );
    journal.append({ type: 'wait', job: jobName('reports', job.id), ...outcome });
  }

  /** Repeats a call until it succeeds, and records when its attempts have failed. */
  async #persist<Result>(what: string, attempt: () => Promise<Result>): Promise<Result> {
    const { name, journal } = this.#options;
    const failures: { fromMs: number; untilMs: number; message: string }[] = [];
    let fromMs = 0;
    const result = await eventually(`the ${what} succeeds`, async () => {
      fromMs = Date.now();
      try {
        return await attempt();
      } catch (error) {
        try {
          failures.push({ fromMs, untilMs: Date.now(), message: expectOutage(error).message });
        } catch {
          throw new HopelessError(`the ${what} has failed`, { cause: error });
        }
        throw error;
      }
    });
    journal.append({ type: 'repeated-call', process: name, what, failures, fromMs, untilMs: Date.now() });
    return result;
  }

  #plan(unit: string, extra: Partial<Plan>): Plan {
    return { unit, size: 1, children: 0, failures: 0, runMs: this.#random.pick([0, 20, 100]), ...extra };
  }
}
