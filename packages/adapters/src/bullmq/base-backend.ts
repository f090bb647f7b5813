import { randomUUID } from 'node:crypto';
import { EventEmitter, setMaxListeners } from 'node:events';
import { hostname } from 'node:os';
import type { Registration } from '@quorate/client';
import type { KeysMap, WorkerOptions } from 'bullmq';
import type { Queues, Role } from './queues.ts';
import type { Call } from './runner/lane.ts';
import { connectionClosed, isTransient, pause, throughOutages } from './runner/outages.ts';
import { clientNameOf, type ClientRecord, QueueKeys } from './store/layout.ts';
import { QueueReader } from './store/queue-reader.ts';
import type { QueueOperation } from './store/queue-transaction.ts';

/** How long a shutdown waits for a request that may only be slow. */
export const shutdownWaitMs = 1_000;

/** What the backend reads from the options of a queue or worker. A worker can change some of them while it runs. */
export type QueueSettings = Partial<Omit<WorkerOptions, 'connection'>>;

/** A call that `close` waits for. Only a call in a lane can be withdrawn. */
export type TrackedCall<Result> = Pick<Call<Result>, 'result'> & Partial<Pick<Call<Result>, 'withdraw'>>;

/** The part of a backend that names its queue, sends its calls, and ends them. */
export abstract class BaseBackend extends EventEmitter {
  readonly minimumBlockTimeout = 0.001;
  readonly keys: KeysMap = {};
  readonly qualifiedName: string;
  closing: Promise<void> | undefined;
  protected readonly queues: Queues;
  protected readonly queue: QueueKeys;
  protected readonly settings: QueueSettings;
  /** Ends the waits of `isFinished`. BullMQ never closes the backends of a flow's jobs, so they get the signal of their producer. */
  protected ownerEnded: AbortSignal;
  readonly #name: string;
  readonly #role: Role;
  readonly #ending = new AbortController();
  /** The calls that have not ended, each with the function that gives it up. */
  readonly #calls = new Map<Promise<unknown>, () => void>();
  #registration: Promise<Registration | null> | null = null;

  constructor(queues: Queues, name: string, settings: QueueSettings, role: Role) {
    super();
    this.queues = queues;
    this.settings = settings;
    this.#name = name;
    this.#role = role;
    this.ownerEnded = this.ended;
    this.qualifiedName = `${settings.prefix ?? 'bull'}:${name}`;
    this.queue = new QueueKeys(this.qualifiedName);
    // Each of a worker's jobs can wait on this signal.
    setMaxListeners(0, this.#ending.signal);
  }

  toKey(type: string): string {
    return `${this.qualifiedName}:${type}`;
  }

  parseNodeKey(key: string): { prefix: string; queueName: string; id: string } {
    const parts = key.split(':');
    const [queueName = '', id = ''] = parts.splice(Math.max(1, parts.length - 2));
    return { prefix: parts.join(':'), queueName, id };
  }

  clientName(suffix = ''): string {
    return clientNameOf(this.settings.prefix ?? 'bull', this.#name) + suffix;
  }

  /** Shows this process to `getWorkers` or `getQueueEvents`, with one leased key. */
  async setName(name: string): Promise<void> {
    if (this.#registration !== null || this.ended.aborted) return;
    const record: ClientRecord = { name, host: hostname(), pid: process.pid, since: Date.now() };
    const report = (error: unknown): null => {
      // The registration repairs itself after an outage, and only the list of clients depends on it.
      const isExpected = isTransient(error) || (error as { code?: unknown }).code === 'lease-lost';
      if (!isExpected && !this.ended.aborted) this.emit('error', error);
      return null;
    };
    const key = this.queue.clients + randomUUID();
    const options = { onError: report, signal: this.ended };
    this.#registration = this.queues.client.register(key, JSON.stringify(record), options).catch(report);
  }

  /** The client connects at its first request, so this waits only for the key that `setName` writes. */
  async waitUntilReady(): Promise<void> {
    await this.#registration;
  }

  /** Waits for a producer's calls, which end by themselves. A worker's calls would wait through an outage, so they are given up. */
  async close(force = false): Promise<void> {
    this.closing ??= (async () => {
      const calls = Promise.allSettled(this.#calls.keys());
      if (this.#role === 'producer' && !force) await calls;
      else if (!force) await waitBriefly(calls);
      this.#ending.abort(connectionClosed());
      for (const giveUp of this.#calls.values()) giveUp();
      this.queues.finishChecks.dropClosed();
      const unregistered = this.#registration?.then(async (registration) => registration?.close());
      await waitBriefly(Promise.all([unregistered, this.queues.cleanedUp(this.queue)]));
      this.emit('close');
    })();
    return this.closing;
  }

  /** Aborted by `close`. */
  protected get ended(): AbortSignal {
    return this.#ending.signal;
  }

  /** The client stays open, so the jobs of a closed worker can still be used, like those of a producer. */
  protected get role(): Role {
    return this.ended.aborted ? 'producer' : this.#role;
  }

  /** Commits an operation in the lane of a queue, after all earlier ones. */
  protected async submit<Result>(
    operation: QueueOperation<Result>,
    queue: QueueKeys = this.queue,
  ): Promise<Result> {
    return this.track(this.queues.submit(queue, this.role, operation));
  }

  protected async track<Result>(call: TrackedCall<Result>): Promise<Result> {
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    this.#calls.set(promise, () => {
      call.withdraw?.(connectionClosed());
      reject(connectionClosed());
    });
    call.result.then(resolve, reject);
    try {
      return await promise;
    } finally {
      this.#calls.delete(promise);
    }
  }

  /** Runs a query after all earlier operations. `weigh` is for `ReadGate`. */
  protected async read<Result>(
    query: (reader: QueueReader) => Promise<Result>,
    weigh = (): number => 1,
  ): Promise<Result> {
    await this.queues.settled(this.queue, this.role);
    return this.queues.readGates[this.role].run(weigh, async () => this.outsideLane(query));
  }

  /** Runs requests at once, within a producer's time or through a worker's outages. */
  protected async outsideLane<Result>(query: (reader: QueueReader) => Promise<Result>): Promise<Result> {
    if (this.role === 'producer') return this.queues.read(this.queue, query);
    return this.readThroughOutages(this.ended, query);
  }

  protected async readThroughOutages<Result>(
    signal: AbortSignal,
    query: (reader: QueueReader) => Promise<Result>,
  ): Promise<Result> {
    return throughOutages(signal, async () =>
      query(new QueueReader(this.queues.client, this.queue, { signal })),
    );
  }
}

/** Waits for a promise, but not so long that an outage could hang a shutdown. */
export async function waitBriefly(promise: Promise<unknown>): Promise<void> {
  const done = new AbortController();
  try {
    await Promise.race([promise, pause(shutdownWaitMs, done.signal)]);
  } finally {
    done.abort();
  }
}
