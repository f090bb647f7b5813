import {
  FlowProducer,
  type IQueueBackend,
  type Job,
  Queue,
  QueueEvents,
  Worker,
  type WorkerOptions,
} from 'bullmq';
import type { TestCluster, TestProcess } from 'quorate/testing';
import { quorateBackend, type QuorateBackendFactory, type QuorateBackendOptions } from '../bullmq.ts';

export type SimulatedJob = Job<unknown, unknown>;
export type SimulatedQueue = Queue<unknown, unknown, string, unknown, unknown, string, IQueueBackend>;
export type SimulatedWorker = Worker<unknown, unknown, string, IQueueBackend>;
export type Processor = (job: SimulatedJob) => Promise<unknown>;

type BackendOptions = Partial<QuorateBackendOptions>;

const connection = {};

/** A program that uses BullMQ in a simulated process. After the process restarts, make a new program. */
export class SimulatedProgram {
  readonly process: TestProcess;
  /** What its queues, workers and listeners have emitted as `error`. */
  readonly errors: Error[] = [];
  readonly #backend: QuorateBackendFactory;
  readonly #objects: { close(force: boolean): Promise<void> }[] = [];

  constructor(process: TestProcess, options: BackendOptions = {}) {
    this.process = process;
    this.#backend = quorateBackend({ client: process.client, ...options });
  }

  static start(cluster: TestCluster, name: string, options: BackendOptions = {}): SimulatedProgram {
    return new SimulatedProgram(cluster.startProcess(name), options);
  }

  /** Runs code in the simulated process. Make all calls of BullMQ this way, or they use real timers. */
  run<Result>(code: () => Result): Result {
    return this.process.run(code);
  }

  /** Closes all that the program has made, and its workers by force. */
  async close(): Promise<void> {
    await this.run(async () => Promise.all(this.#objects.map(async (object) => object.close(true))));
  }

  queue(name: string): SimulatedQueue {
    const queue: SimulatedQueue = this.run(() => new Queue(name, { connection }, this.#backend));
    this.#objects.push(queue);
    return queue.on('error', (error) => this.errors.push(error));
  }

  flows(): FlowProducer<IQueueBackend> {
    const flows = this.run(() => new FlowProducer({ connection }, this.#backend));
    this.#objects.push(flows);
    return flows.on('error', (error) => this.errors.push(error));
  }

  worker(name: string, processor: Processor | null, options: Partial<WorkerOptions> = {}): SimulatedWorker {
    const worker = this.run(() => new Worker(name, processor, { ...options, connection }, this.#backend));
    this.#objects.push(worker);
    return worker.on('error', (error) => this.errors.push(error));
  }

  events(name: string, lastEventId = '$'): QueueEvents<unknown, IQueueBackend> {
    const events = this.run(() => new QueueEvents(name, { connection, lastEventId }, this.#backend));
    this.#objects.push(events);
    return events.on('error', (error) => this.errors.push(error));
  }
}
