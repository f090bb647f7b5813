// A process that uses BullMQ on one system, as a producer or as a worker. It ends with its parent.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Backend from '@quorate/adapters/bullmq';
import type * as Client from '@quorate/client';
import { loadLibrary } from '../peers/clients/libraries.ts';
import { requestTimeoutMs as timeoutMs, type Target } from '../peers/clients/store-client.ts';
import { obeyOrders } from '../peers/load/order-process.ts';
import type * as BullMq from './bullmq-library.ts';

export type Orders = typeof orders;
export type Order = { readonly name: keyof Orders; readonly args: readonly unknown[] };
export type Start = { readonly id: string; readonly atMs: number };

const bullmq = loadLibrary<BullMq.Library>('bullmq');
const data = { text: 'x'.repeat(200) };
const host = '127.0.0.1';
const starts: Start[] = [];
let connection: object;
let client: Client.QuorateClient;
let lock: Client.Lock;
let queue: BullMq.Queue;
let worker: BullMq.Worker;

/** The monotonic clock, which is the same in all processes. */
const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;
/** BullMQ would only print an error, and go on. */
const crash = (error: Error): never => assert.fail(error);

const orders = {
  async connect(target: Target): Promise<void> {
    if (target.kind === 'valkey') {
      connection = { host, port: target.port };
    } else if (target.kind === 'postgres') {
      const { port, password } = target;
      connection = { host, port, password, user: 'bench', database: 'postgres', migrate: true };
      bullmq.setDefaultBackendFactory(bullmq.createPostgresBackend);
    } else {
      assert(target.kind === 'quorate');
      const built = (file: string): string => new URL(`../dist/${file}`, target.commandUrl).href;
      const { QuorateClient }: typeof Client = await import(built('index.js'));
      const { quorateBackend }: typeof Backend = await import(built('bullmq.js'));
      client = new QuorateClient({ endpoints: [...target.endpoints], timeoutMs });
      await client.get('ready');
      connection = { path: 'no-redis' };
      bullmq.setDefaultBackendFactory(quorateBackend({ client, timeoutMs }));
    }
  },

  async openQueue(name: string): Promise<void> {
    queue = new bullmq.Queue(name, { connection });
    queue.on('error', crash);
    await queue.waitUntilReady();
  },

  /** Adds jobs one by one, with 100 in flight. The queue keeps the last `kept` completed jobs. */
  async add(count: number, kept: number): Promise<{ ids: string[]; beganMs: number; endedMs: number }> {
    const ids: string[] = [];
    const beganMs = nowMs();
    let begun = 0;
    const addInTurn = async (): Promise<void> => {
      while (begun++ < count) ids.push((await queue.add('job', data, { removeOnComplete: kept || true })).id);
    };
    await Promise.all(Array.from({ length: Math.min(count, 100) }, addInTurn));
    return { ids, beganMs, endedMs: nowMs() };
  },

  async addBulk(count: number, opts: BullMq.JobOptions): Promise<string[]> {
    const jobs = await queue.addBulk(Array.from({ length: count }, () => ({ name: 'job', data, opts })));
    return jobs.map(({ id }) => id);
  },

  /** The number of jobs in each state. */
  count: (): Promise<Record<string, number>> => queue.getJobCounts(),
  closeQueue: (): Promise<void> => queue.close(),

  async openWorker(name: string, concurrency: number, jobMs: number): Promise<void> {
    const note = async ({ id }: BullMq.Job): Promise<void> => {
      starts.push({ id, atMs: nowMs() });
      if (jobMs > 0) await sleep(jobMs);
    };
    worker = new bullmq.Worker(name, note, { connection, concurrency, autorun: false });
    worker.on('error', crash);
    await worker.waitUntilReady();
  },

  /** Resolves to the time at which the worker began. */
  async runWorker(): Promise<number> {
    const beganMs = nowMs();
    worker.run().catch(crash);
    return beganMs;
  },

  /** The jobs that have started since the last call. */
  takeStarts: async (): Promise<Start[]> => starts.splice(0),
  closeWorker: (): Promise<void> => worker.close(),

  async heapBytes(): Promise<number> {
    assert(globalThis.gc !== undefined);
    globalThis.gc();
    return process.memoryUsage().heapUsed;
  },

  async lock(ttlSeconds: number): Promise<void> {
    lock = await client.lock('lock', { ttlSeconds });
  },

  /** Rejects if the client or the store regards the lock as lost. */
  async unlock(): Promise<void> {
    if (lock.lost.aborted) throw new Error(`the lock was lost: ${String(lock.lost.reason)}`);
    await client.put('locked', '', { held: lock.held });
    await lock.release();
  },
};

obeyOrders(async ({ name, args }: Order): Promise<unknown> => Reflect.apply(orders[name], orders, args));
