import assert from 'node:assert/strict';
import { performance } from 'node:perf_hooks';
import test from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { grpcStatus } from '@quorate/grpc/client';
import { BlockedTime } from './blocked-time.ts';
import { systemClock } from './clock.ts';
import { HealthTracker } from './endpoints/health-tracker.ts';
import { startClient } from './testing/start-client.ts';

/** `step` is one iteration of the event loop that takes this long, by a clock that moves in no other way. */
function scripted(context) {
  let nowMs = 0;
  context.mock.method(performance, 'now', () => nowMs);
  const blocked = new BlockedTime();
  context.after(blocked.beginWait());
  const step = async (ms) => {
    nowMs += ms;
    await pause(15);
  };
  return { blocked, step };
}

test('only the part of a block after the start counts, and it must be more than half of the time', async (context) => {
  const { blocked, step } = scripted(context);
  await step(100);
  for (let count = 0; count < 4; count += 1) await step(10);
  assert.deepEqual(
    [0, 50, 70, 100].map((startMs) => blocked.isMostOfTimeSince(startMs)),
    [true, true, false, false],
  );
});

test('long steps add up, and steps that are short for the call do not', async (context) => {
  const { blocked, step } = scripted(context);
  for (let count = 0; count < 4; count += 1) await step(100);
  assert.equal(blocked.isMostOfTimeSince(0), true);
  for (let count = 0; count < 12; count += 1) await step(40);
  assert.equal(blocked.isMostOfTimeSince(400), false);
});

test('the time in which nothing waits is no block', async (context) => {
  let nowMs = 0;
  context.mock.method(performance, 'now', () => nowMs);
  const blocked = new BlockedTime();
  const end = blocked.beginWait();
  end();
  end();
  await pause(15);
  nowMs += 1_000;
  assert.equal(blocked.isMostOfTimeSince(0), false);
  context.after(blocked.beginWait());
  await pause(15);
  nowMs += 1_000;
  assert.equal(blocked.isMostOfTimeSince(1_000), true);
});

function block(ms) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

async function start(context, options = {}) {
  const { client, cluster } = await startClient(context, {
    clock: systemClock,
    timeoutMs: 600_000,
    ...options,
  });
  const blamed = context.mock.method(HealthTracker.prototype, 'reportUnavailable');
  return { client, cluster, blamed: blamed.mock };
}

/** The members still answer probes. */
function failCalls({ members }, fault) {
  for (const member of members) member.faults.push(...Array(100).fill(fault));
}

const limit = { timeoutMs: 100 };
/** If a timer is a little early, the call spends its last millisecond on connecting to another member. */
const late = { message: /no answer|in time|timed out/ };
const hang = { kind: 'hang' };
const calls = {
  get: (client) => client.get('key', limit),
  put: (client) => client.put('key', 'value', limit),
  range: (client) => client.rangePage({ prefix: 'key' }, limit),
  // This call awaits its turn before it sends anything.
  'change of a TTL': (client) => client.expire('key', 60, limit),
};

for (const [name, call] of Object.entries(calls)) {
  for (const hedging of [true, false]) {
    test(`a ${name} that times out in a block leaves the client with its member (hedging: ${hedging})`, async (context) => {
      const { client, cluster, blamed } = await start(context, { hedging });
      await client.put('key', 'value');
      failCalls(cluster, hang);
      // The timer that records blocks stops meanwhile, so the call must start it.
      await pause(30);
      const failed = assert.rejects(call(client), late);
      block(300);
      await failed;
      assert.equal(blamed.callCount(), 0);
    });
  }
}

test("the member's own answer that the rest of the time has run out does not count either", async (context) => {
  const { client, cluster, blamed } = await start(context);
  await client.put('key', 'value');
  const details = 'etcdserver: request timed out';
  failCalls(cluster, { kind: 'status', code: grpcStatus.unavailable, details });
  const failed = assert.rejects(client.rangePage({ prefix: 'key' }, { timeoutMs: 600 }), late);
  block(400);
  await failed;
  assert.equal(blamed.callCount(), 0);
});

test('a first call that cannot connect because of a block does not count against the member', async (context) => {
  const { client, blamed } = await start(context);
  const failed = assert.rejects(client.rangePage({ prefix: 'key' }, limit), /no connection in time/);
  block(300);
  await failed;
  assert.equal(blamed.callCount(), 0);
});

test('a block before the last request of a call counts for that request', async (context) => {
  const { client, cluster, blamed } = await start(context);
  const { id } = await client.createLease({ ttlSeconds: 600 });
  await client.put('key', 'value', { lease: id });
  const member = cluster.member(0);
  for (const each of cluster.members) each.faultyMethods = new Set(['Range', 'LeaseTimeToLive']);
  failCalls(cluster, hang);
  // The member blocks the process just before it answers the first request. On a slow machine, that request times out.
  for (let ms = 700; !member.calls.includes('LeaseTimeToLive'); ms *= 2) {
    blamed.resetCalls();
    member.faults.unshift({
      kind: 'wait',
      get until() {
        return block(ms);
      },
    });
    await assert.rejects(client.ttl('key', { timeoutMs: (ms / 7) * 10 }), late);
  }
  assert.equal(blamed.callCount(), 0);
});

test('a timeout after a block counts against the member', async (context) => {
  const { client, cluster, blamed } = await start(context);
  await client.put('key', 'value');
  failCalls(cluster, hang);
  // An overloaded machine blocks the process too, and then the call is made again.
  let isBlamedAtOnce = false;
  for (let tries = 0; tries < 20 && !isBlamedAtOnce; tries += 1) {
    block(300);
    const timeouts = context.mock.method(HealthTracker.prototype, 'reportTimeout').mock;
    blamed.resetCalls();
    await assert.rejects(client.get('key', limit), late);
    isBlamedAtOnce = blamed.callCount() === timeouts.callCount();
    timeouts.restore();
  }
  assert.equal(isBlamedAtOnce, true);
});

test('a process whose calls are all blocked leaves a hung member', async (context) => {
  const { client, cluster } = await start(context);
  await client.put('key', 'value');
  cluster.member(0).always = hang;
  const failed = Promise.allSettled([client.get('key', limit)]);
  block(300);
  await failed;
  const blamed = Promise.withResolvers();
  context.mock.method(HealthTracker.prototype, 'reportUnavailable', blamed.resolve);
  assert.equal((await blamed.promise).endpoint.address, cluster.member(0).endpoint);
});
