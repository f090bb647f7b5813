import { randomUUID } from 'node:crypto';
import { EventEmitter, setMaxListeners } from 'node:events';
import { hostname } from 'node:os';
import { QuorateError, type Registration } from '@quorate/client';
import type { KeysMap, WorkerOptions } from 'bullmq';
import type { Queues, Role } from './queues.ts';
import type { Call } from './runner/lane.ts';
import { connectionClosed, isTransient, pause, reportedRefusal, throughOutages } from './runner/outages.ts';
import { clientNameOf, type ClientRecord, QueueKeys } from './store/layout.ts';
import { QueueReader } from './store/queue-reader.ts';
import type { QueueOperation } from './store/queue-transaction.ts';

/**
 * How long `close` waits for a pending request. A slow request can still succeed, but an outage cannot hang the
 * shutdown.
 */
export const shutdownWaitMs = 1_000;

/** The options of BullMQ's `Queue` or `Worker`. A running worker can change some of them, such as `concurrency`. */
export type QueueSettings = Partial<Omit<WorkerOptions, 'connection'>>;

/** A pending call that `close` waits for. Only a write has `withdraw`, which cancels it. */
export type TrackedCall<Result> = Pick<Call<Result>, 'result'> & Partial<Pick<Call<Result>, 'withdraw'>>;

/** The base class of the backend. It knows the queue's name, sends reads and writes, and cancels them at `close`. */
export abstract class BaseBackend extends EventEmitter {
  readonly minimumBlockTimeout = 0.001;
  readonly keys: KeysMap = {};
  readonly qualifiedName: string;
  closing: Promise<void> | undefined;
  protected readonly queues: Queues;
  protected readonly queue: QueueKeys;
  protected readonly settings: QueueSettings;
  /**
   * Aborting this signal stops `isFinished` from waiting through an outage. BullMQ never closes the backends that it
   * makes for the jobs of a flow, so those backends get the signal of their `FlowProducer`.
   */
  protected ownerEnded: AbortSignal;
  readonly #name: string;
  readonly #role: Role;
  readonly #ending = new AbortController();
  /** The pending calls, each with a function that cancels and rejects it. */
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
    // Every running job of a worker may add a listener to this signal, so turn off Node.js's warning about many
    // listeners.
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

  /**
   * Lists this process in `getWorkers` or `getQueueEvents`. It writes one key with a lease, which expires if the
   * process dies.
   */
  async setName(name: string): Promise<void> {
    if (this.#registration !== null || this.ended.aborted) return;
    const record: ClientRecord = { name, host: hostname(), pid: process.pid, since: Date.now() };
    const report = (error: unknown): null => {
      // Do not report an outage: the client registers again afterwards, and only the list of workers depends on the
      // key.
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

  /**
   * A producer's pending calls have a timeout, so `close` waits for them. A worker's calls would wait through a whole
   * outage, so `close` rejects them after `shutdownWaitMs`. With `force`, it rejects all pending calls at once.
   */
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

  /** This signal is aborted when the backend closes. */
  protected get ended(): AbortSignal {
    return this.#ending.signal;
  }

  /**
   * A program can still use the `Job` objects of a closed worker, because the client stays open. Their calls then count
   * as a producer's, so they have a timeout.
   */
  protected get role(): Role {
    return this.ended.aborted ? 'producer' : this.#role;
  }

  /**
   * Commits an operation, and resolves to its result. A producer's writes to one queue keep their order, and so do a
   * worker's.
   */
  protected async submit<Result>(
    operation: QueueOperation<Result>,
    queue: QueueKeys = this.queue,
  ): Promise<Result> {
    if (this.role === 'producer') return this.track(this.queues.submit(queue, this.role, operation));
    let refusals = 0;
    const onNoRoom = (refusal: QuorateError): void => {
      if (++refusals === reportedRefusal) this.reportNoRoom('a write', refusal);
    };
    return this.track(this.queues.submit(queue, this.role, { ...operation, onNoRoom }));
  }

  protected reportNoRoom(subject: string, cause: QuorateError): void {
    const { code, hint } = cause;
    const message = `a worker of the queue ${this.qualifiedName} waits for room for ${subject}: ${cause.message}`;
    this.emit('error', new QuorateError(code, message, { cause, ...(hint !== null && { hint }) }));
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

  /**
   * Runs a query after all earlier writes have settled, so that it sees them. Only a limited number of reads run at
   * once, and `weigh` returns how many the query counts as.
   */
  protected async read<Result>(
    query: (reader: QueueReader) => Promise<Result>,
    weigh = (): number => 1,
  ): Promise<Result> {
    await this.queues.settled(this.queue, this.role);
    return this.queues.readGates[this.role].run(weigh, async () => this.outsideLane(query));
  }

  /**
   * Runs requests without waiting for earlier writes. A producer's requests have a timeout, and a worker's are retried
   * through outages.
   */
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

/** Waits for a promise for at most `shutdownWaitMs`, so that an outage cannot hang a shutdown. */
export async function waitBriefly(promise: Promise<unknown>): Promise<void> {
  const done = new AbortController();
  try {
    await Promise.race([promise, pause(shutdownWaitMs, done.signal)]);
  } finally {
    done.abort();
  }
}
