import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';
import { setAnswerTimer, systemClock } from './clock.ts';
import { QuorateClient } from './quorate-client.ts';
import { JobProcesses, until } from './testing/job-processes.ts';
import { RenewalBypass } from './transport/renewal-bypass.ts';
import { unsent } from './transport/transport-failure.ts';

function block(ms) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

test('an answer that has arrived during a block comes before its timeout, which still fires', async () => {
  const { port1, port2 } = new MessageChannel();
  const seen = [];
  port2.on('message', () => seen.push('answer') && cancel());
  // From here, the loop runs its timers before it polls.
  await setImmediate();
  const cancel = setAnswerTimer(systemClock, 1, () => seen.push('cancelled timeout'));
  const other = new Promise((resolve) => setAnswerTimer(systemClock, 1, () => resolve(seen.push('timeout'))));
  port1.postMessage('');
  block(30);
  await other;
  port1.close();
  assert.deepEqual(seen, ['answer', 'timeout']);
});

test('an answer also comes first if the block ends just when the timeout is due', async (context) => {
  const { port1, port2 } = new MessageChannel();
  const seen = [];
  port2.on('message', () => seen.push('answer'));
  await setImmediate();
  // By this clock, the timer is not late.
  context.mock.method(systemClock, 'nowMs', () => 0);
  const timeout = new Promise((resolve) =>
    setAnswerTimer(systemClock, 1, () => resolve(seen.push('timeout'))),
  );
  port1.postMessage('');
  block(30);
  await timeout;
  port1.close();
  assert.deepEqual(seen, ['answer', 'timeout']);
});

const ttlSeconds = 60;
const onError = () => undefined;
const signalOf = (start) =>
  new Promise((resolve) => {
    void start(({ signal }) => {
      resolve(() => signal.aborted);
      return new Promise((end) => signal.addEventListener('abort', end));
    });
  });

/** Each resolves to a function that tells whether the program has been told of the loss. */
const owners = {
  lock: async (client) => {
    const lock = await client.lock('name', { ttlSeconds });
    return () => lock.lost.aborted;
  },
  "lock's function": (client) =>
    signalOf((work) => assert.rejects(client.lock('name', work, { ttlSeconds }), { code: 'not-owner' })),
  leader: (client) => signalOf((work) => client.lead('name', work, { ttlSeconds, onError })),
  registration: async (client) => {
    const registration = await client.register('name', '', { ttlSeconds, onError });
    await registration.ready;
    return () => !registration.isRegistered;
  },
  'scheduled job': (client, clock) =>
    signalOf(async (work) => {
      await client.schedule('job', '0 * * * * *', work, { ttlSeconds, onError });
      clock.advance(60_000);
    }),
};

for (const [name, open] of Object.entries(owners)) {
  test(`a ${name} ends with its lease, and does not wait for the timeout of a renewal`, async (context) => {
    await using processes = await JobProcesses.start();
    const { clock, cluster } = processes;
    const renewal = Promise.withResolvers();
    const ask = context.mock.method(RenewalBypass.prototype, 'ask', () => renewal.promise);
    const options = { endpoints: cluster.endpoints, timeoutMs: 100_000_000, hedging: false, clock };
    await using client = new QuorateClient(options);
    const isLost = await open(client, clock);
    try {
      clock.advance(20_000);
      await until('a renewal is under way', () => ask.mock.callCount() > 0);
      assert.equal(isLost(), false);
      clock.advance(40_001);
      assert.equal(isLost(), true);
    } finally {
      renewal.resolve({ ok: false, failure: unsent({ reason: 'no answer', code: 'unavailable' }) });
    }
  });
}
