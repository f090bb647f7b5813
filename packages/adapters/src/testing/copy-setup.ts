import type { TestContext } from 'node:test';
import type { QuorateClient } from '@quorate/client';
import { createRedisBackend, FlowProducer, type Processor, Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { copyQueues, type CopyQueuesOptions, quorateBackend } from '../bullmq.ts';
import { startRedis } from './redis-server.ts';

let setups = 0;

/** A Redis server of its own, and a namespace of `root`. All that is made here is closed after the test. */
export async function copySetup(t: TestContext, program: string, root: QuorateClient) {
  const server = await startRedis(program);
  const client = root.namespace(`copy${(setups += 1)}/`);
  const connection = { path: server.socket };
  const redis = new Redis(connection);
  const opened: { close(): Promise<void> }[] = [];
  t.after(async () => {
    await Promise.all(opened.map(async (one) => one.close()));
    redis.disconnect();
    await server.stop();
  });
  const keep = <One extends { close(): Promise<void> }>(one: One): One => {
    opened.push(one);
    return one;
  };
  // Every copy reads as a user who may not write.
  await redis.acl(
    'SETUSER',
    'reader',
    'on',
    '>secret',
    '~*',
    '+@read',
    '+@connection',
    '+eval',
    '+evalsha',
    '+info',
  );
  const reader = { ...connection, username: 'reader', password: 'secret' };
  const sideOf = (backend: typeof createRedisBackend) => ({
    queue: (name: string) => keep(new Queue(name, { connection }, backend)),
    flows: () => keep(new FlowProducer({ connection }, backend)),
    worker: (name: string, processor: Processor | null = null) =>
      keep(new Worker(name, processor, { connection, lockDuration: 3_600_000 }, backend)),
  });
  const sourceOf = (name: string) =>
    keep(new Queue(name, { connection: reader, skipMetasUpdate: true }, createRedisBackend));
  return {
    client,
    connection,
    redis,
    keep,
    sourceOf,
    source: sideOf(createRedisBackend),
    target: sideOf(quorateBackend({ client, timeoutMs: 600_000 }) as typeof createRedisBackend),
    copy: async (names: readonly string[], options: Partial<CopyQueuesOptions> = {}) =>
      (await copyQueues({ from: names.map(sourceOf), client, ...options })).queues,
    /** Every key of the target, with its revision. */
    stored: async () =>
      Array.fromAsync(
        client.range({ prefix: 'bullmq/' }),
        (entry) => `${entry.keyText()}@${entry.modRevision}`,
      ),
  };
}
