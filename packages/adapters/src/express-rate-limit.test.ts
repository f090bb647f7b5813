import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import { QuorateRateLimitStore } from './express-rate-limit.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();
const hourMs = 3_600_000;

test("two limiters share one limit, and pass the library's validations", async (context) => {
  context.mock.method(Date, 'now', () => 10.5 * hourMs);
  const complaints: unknown[] = [];
  const logger = {
    error: (error: unknown) => complaints.push(error),
    warn: (error: unknown) => complaints.push(error),
  };
  const app = express();
  for (const path of ['/0', '/1']) {
    const store = new QuorateRateLimitStore({ client });
    app.get(path, rateLimit({ windowMs: hourMs, limit: 3, store, logger }), (_, response) => response.end());
  }
  await using server = app.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const answers = await Promise.all(
    [0, 1, 0, 1, 0].map(async (path) => fetch(`${url}/${path}`, { method: 'HEAD' })),
  );
  const refused = answers.filter(({ status }) => status !== 200);
  assert.deepEqual(
    refused.map(({ status, headers }) => `${status} ${headers.get('retry-after')}`),
    ['429 1800', '429 1800'],
  );
  assert.deepEqual(complaints, []);
});

test('a counter belongs to its window, expires, and never falls below zero', async (context) => {
  let nowMs = 10 * hourMs;
  context.mock.method(Date, 'now', () => nowMs);
  const store = new QuorateRateLimitStore({ client, prefix: 'windows/' });
  store.init({ windowMs: hourMs });
  for (const key of ['ada', 'ada', 'bob']) await store.increment(key);
  await store.decrement('ada');
  assert.deepEqual(await store.get('ada'), { totalHits: 1, resetTime: new Date(11 * hourMs) });
  await store.resetKey('ada');
  assert.deepEqual([await store.get('ada'), (await store.get('bob'))?.totalHits], [undefined, 1]);

  nowMs += hourMs;
  await store.decrement('bob');
  assert.deepEqual(await store.increment('bob'), { totalHits: 1, resetTime: new Date(12 * hourMs) });
  for await (const { lease } of client.range({ prefix: 'windows/' })) assert.notEqual(lease, 0n);
  await store.resetAll();
  assert.equal(await client.count({ prefix: 'windows/' }), 0);

  assert.throws(() => store.init({ windowMs: 0 }), /windowMs must be a positive number/);
  await assert.rejects(store.increment('ada'), /windowMs must be a positive number/);
});

test('a store refuses a second limiter with another window, and counts no request in the wrong one', async () => {
  const store = new QuorateRateLimitStore({ client, prefix: 'shared/' });
  for (const windowMs of [hourMs, String(hourMs)]) store.init({ windowMs: windowMs as number });
  const refusal = { code: 'invalid-argument', message: /give each a QuorateRateLimitStore of its own/ };
  assert.throws(() => store.init({ windowMs: 1_000 }), refusal);
  await assert.rejects(store.increment('ada'), refusal);
  assert.equal(await client.count({ prefix: 'shared/' }), 0);
});
