import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { QuorateRateLimitStore } from '@quorate/adapters/express-rate-limit';
import { QuorateSessionStore } from '@quorate/adapters/express-session';
import { createAdapter } from '@quorate/adapters/socket.io';
import type { QuorateClient } from '@quorate/client';
import session from 'express-session';
import { Server } from 'socket.io';
import { requestTimeoutMs } from '../../system/harness/test-cluster.ts';

const hourMs = 3_600_000;
export const stepsPerDay = 4;
export const stepMs = (24 * hourMs) / stepsPerDay;

/** The traffic of six hours. Its visitors never return, so their keys must expire. */
type Step = { readonly client: QuorateClient; readonly number: number; readonly visitors: number };

const requestsPerVisitor = 50;
const changesPerSession = 5;

/** The kinds of calls of `examples/web-service`, and locks. Each checks its answers, and returns its number of calls. */
export const traffic = {
  'rate limit': countRequests,
  session: useSessions,
  lock: takeLocks,
  'job run': runJobs,
  'socket.io message': sendMessages,
  listing: list,
} as const satisfies Record<string, (step: Step) => Promise<number>>;

async function countRequests({ client, number, visitors }: Step): Promise<number> {
  const store = new QuorateRateLimitStore({ client });
  store.init({ windowMs: 24 * hourMs });
  // A browser makes several requests at once, as for the parts of a page.
  const burst = 5;
  await together(visitors, async (visitor) => {
    for (let hits = burst; hits <= requestsPerVisitor; hits += burst) {
      const counts = await together(burst, () => store.increment(`${number}.${visitor}`));
      assert.equal(Math.max(...counts.map(({ totalHits }) => totalHits)), hits);
    }
  });
  return visitors * requestsPerVisitor;
}

async function useSessions({ client, visitors }: Step): Promise<number> {
  const store = new QuorateSessionStore({ client });
  const get = promisify(store.get.bind(store));
  const set = promisify(store.set.bind(store));
  const destroy = promisify(store.destroy.bind(store));
  await together(visitors, async (visitor) => {
    const id = crypto.randomUUID();
    for (let visits = 0; visits < changesPerSession; visits += 1) {
      const data = (await get(id)) ?? { cookie: new session.Cookie(), visits: 0 };
      assert.equal(Reflect.get(data, 'visits'), visits);
      await set(id, Object.assign(data, { visits: visits + 1 }));
    }
    if (visitor % 5 === 0) await destroy(id);
  });
  return visitors * changesPerSession;
}

async function takeLocks({ client, visitors }: Step): Promise<number> {
  const names = 4;
  const owners = Math.ceil(visitors / 25);
  await together(names, async (name) => {
    for (let owner = 0; owner < owners; owner += 1) {
      await client.lock(`locks/${name}`, () => client.put(`guarded/${name}`, String(owner)));
    }
  });
  return names * owners;
}

/** Hourly jobs make up for the skipped hours. */
async function runJobs({ client, number }: Step): Promise<number> {
  let runs = 0;
  await together(2, async (name) => {
    const caughtUp = Promise.withResolvers<void>();
    await using job = await client.schedule(
      `hourly-${name}`,
      '0 * * * *',
      ({ dueAt }) => {
        runs += 1;
        if (dueAt.getTime() > Date.now() - hourMs) caughtUp.resolve();
      },
      { missed: 'all', onError: caughtUp.reject },
    );
    if (number === 0) await client.jobs.runNow(job.name);
    await caughtUp.promise;
  });
  return runs;
}

async function sendMessages({ client, visitors }: Step): Promise<number> {
  await using servers = new AsyncDisposableStack();
  const open = (): Server =>
    servers.adopt(
      new Server(createServer(), { adapter: createAdapter({ client }), serveClient: false }),
      (io) => io.close(),
    );
  const [sender, receiver] = [open(), open()];
  const messages = Math.ceil(visitors / 10);
  for (let message = 0; message < messages; message += 1) {
    const received = once(receiver.sockets, 'chat', { signal: AbortSignal.timeout(requestTimeoutMs) });
    sender.serverSideEmit('chat', message);
    assert.deepEqual(await received, [message]);
  }
  return messages;
}

/** What an operator's page reads: ranges in which most keys that ever existed are deleted. */
async function list({ client, visitors }: Step): Promise<number> {
  const store = new QuorateSessionStore({ client });
  const count = promisify(store.length.bind(store));
  const pages = Math.ceil(visitors / 25);
  await together(pages, () => Promise.all([count(), client.jobs.list()]));
  return pages;
}

function together<Result>(count: number, work: (index: number) => Promise<Result>): Promise<Result[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => work(index)));
}
