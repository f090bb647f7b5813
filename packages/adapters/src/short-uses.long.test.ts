// Each call of the client and of the adapters that opens something is made many times, and is ended or aborted at once.
// That must leave no stream, watcher, lease or timer behind, and no memory in the client or the member.
import assert from 'node:assert/strict';
import { createHook } from 'node:async_hooks';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { QuorateClient } from '@quorate/client';
import { Queue, QueueEvents, Worker } from 'bullmq';
import { openMember } from 'quorate';
import { Server } from 'socket.io';
import { createStorage } from 'unstorage';
import { quorateBackend } from './bullmq.ts';
import { QuoratePubSub } from './pubsub.ts';
import { createAdapter } from './socket-io.ts';
import { quorateDriver } from './unstorage.ts';

const callsEach = process.env['QUORATE_TEST_SHORT'] === '1' ? 400 : 3_000;
/** The room for compiled code, and for tables that grow up to a limit. A leaked stream keeps more than 10,000 bytes. */
const keptMaxBytes = 1_500_000 + 1_000 * callsEach;
const hour = { ttlSeconds: 3_600 };
const timeoutMs = 600_000;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

const timers = new Set();
const timerHook = createHook({
  init: (id, type) => type === 'Timeout' && timers.add(id),
  destroy: (id) => timers.delete(id),
}).enable();

const dataDir = await mkdtemp(join(tmpdir(), 'quorate-short-uses-'));
const member = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
const remote = new QuorateClient({ endpoints: member.clientUrls, timeoutMs });
after(async () => {
  timerHook.disable();
  await remote.close();
  await member.close();
  await rm(dataDir, { recursive: true });
});

const nothing = () => undefined;
const untilAborted = ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve));
const close = async (opened) => (await opened).close();

/** Aborts a call at once, or a few microtasks or iterations of the event loop later. `end` gets what it has opened. */
async function abort(turn, call, end = close) {
  const controller = new AbortController();
  const ending = (async () => end(await call(controller.signal)))().catch((error: unknown) => {
    if (error.code !== 'cancelled') throw error;
  });
  for (let step = 0; step < turn % 5; step++) await (turn % 2 === 0 ? undefined : setImmediate());
  controller.abort();
  await ending;
}

const drain = (iterator) => Array.fromAsync(iterator);
const release = (lock) => lock.release();
const backend = (client) => quorateBackend({ client, timeoutMs });

// biome-ignore format: a table
const uses = {
  'watch': (client, name) => client.watch(name).close(),
  'watch, ready': async (client, name) => { await using watch = client.watch(name); await watch.ready; },
  'watch, aborted': (client, name, turn) => abort(turn, (signal) => client.watch(name, { signal }), drain),
  'typed watch': (client, name) => client.values(name).watch().close(),
  'live': (client, name) => close(client.live(name)),
  'live, aborted': (client, name, turn) => abort(turn, (signal) => client.live(name, { signal })),
  'liveMap': (client, name) => close(client.values(name).liveMap()),
  'observe, aborted': (client, name, turn) => abort(turn, (signal) => client.observe(name, { signal }), drain),
  'range, left': async (client) => { for await (const _ of client.range({ prefix: '' })) break; },
  'snapshot, aborted': (client, _, turn) => abort(turn * 5, (signal) => client.snapshot({ signal }), drain),
  'grantLease': async (client) => (await client.grantLease(hour)).revoke(),
  'lock with a function': (client, name) => client.lock(name, nothing, hour),
  'lock': async (client, name) => release(await client.lock(name, hour)),
  // A cancelled grant may take effect, and the client never learns that lease's id. The lease has no key, and expires.
  'lock, aborted': (client, name, turn) => abort(turn, (signal) => client.lock(name, { ttlSeconds: 3, signal }), release),
  'tryLock': async (client, name) => release(await client.tryLock(name, hour)),
  'campaign': async (client, name) => (await client.campaign(name, '', hour)).resign(),
  'lead': (client, name) => close(client.lead(name, untilAborted, hour)),
  'register': (client, name) => close(client.register(name, '', hour)),
  'schedule': (client) => close(client.schedule('yearly', '0 0 29 2 *', nothing)),
  'namespace': async (client, name) => { await using tenant = client.namespace(name); tenant.watch('key'); },
  'pubsub': async (client, name) => {
    const pubsub = new QuoratePubSub({ client });
    await pubsub.subscribe(name, nothing);
    await pubsub.unsubscribe(name);
    await pubsub.close();
  },
  'unstorage': async (client) => {
    const storage = createStorage({ driver: quorateDriver({ client }) });
    await storage.watch(nothing);
    await storage.dispose();
  },
  'socket.io': (client) => new Server(createServer(), { adapter: createAdapter({ client }) }).close(),
  "BullMQ's Queue": (client) => new Queue('short', { connection: {} }, backend(client)).close(),
  "BullMQ's Worker": (client) => new Worker('short', nothing, { connection: {} }, backend(client)).close(),
  "BullMQ's QueueEvents": (client) => new QueueEvents('short', { connection: {} }, backend(client)).close(),
};

async function resources() {
  const metrics = await member.metrics();
  const gauge = (name) => Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(metrics)[1]);
  return {
    streams: gauge('quorate_streams_open'),
    watchers: gauge('etcd_debugging_mvcc_watcher_total'),
    leases: gauge('quorate_leases'),
    timers: timers.size,
  };
}

/**
 * Waits until little is open, and then measures the heap. A client keeps a few streams and timers for later calls, and
 * socket.io's last message keeps its lease for a while.
 */
async function settledHeap() {
  const limits = { streams: 8, watchers: 0, leases: 2, timers: 40 };
  const { revision } = await member.client.put('mark', '');
  await member.client.compact(revision, { physical: true, timeoutMs });
  for (let attempt = 0; ; attempt++) {
    const open = await resources();
    if (Object.entries(limits).every(([name, limit]) => open[name] <= limit)) break;
    assert(attempt < 3_000, `still open: ${JSON.stringify(open)}`);
    await setTimeout(20);
  }
  for (let round = 0; round < 3; round++) await setImmediate(collect());
  return process.memoryUsage().heapUsed;
}

for (const [kind, client] of Object.entries({ embedded: member.client, remote })) {
  for (const [title, use] of Object.entries(uses)) {
    test(`${title} leaves nothing behind (${kind} client)`, async () => {
      const repeat = async (calls) => {
        for (let turn = 0; turn < calls; turn++) await use(client, `name/${turn}/`, turn);
        return settledHeap();
      };
      const before = await repeat(50);
      const keptBytes = (await repeat(callsEach)) - before;
      assert(keptBytes < keptMaxBytes, `${callsEach} calls keep ${keptBytes} bytes`);
    });
  }
}
