import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replicaFailure } from '@quorate/api';
import { testClients } from '@quorate/api/testing';
import { ManualClock } from '@quorate/replica/testing';
import { withClientConcerns } from './client-concerns.ts';

function member() {
  const clock = new ManualClock();
  const clients = testClients(clock);
  const send = (user, remoteAddress, requests, failure, bytes) =>
    clients.count(
      { connection: { remoteAddress }, author: { user } },
      clock.monotonicMs(),
      requests,
      failure,
      bytes,
    );
  const texts = (...others) =>
    withClientConcerns(others, clients, clock.monotonicMs()).map(({ check, text }) => `${check}: ${text}`);
  return { clock, clients, send, texts };
}

test('a finding that load can cause names the client with the most load, and other findings do not', async () => {
  const { clock, send, texts } = member();
  send('patroni', '10.0.0.5', 15, null, 100);
  assert.deepEqual(texts({ check: 'slow requests', text: 'slow' }), ['slow requests: slow']);
  send('files', '10.0.0.8', 20_000, null, 10 * 1024 * 1024);
  assert.deepEqual(texts(), []);
  send('files', '10.0.0.8', 500, replicaFailure('overloaded'));
  const load = 'the most load comes from files at 10.0.0.8, with 4,100 requests and 2 MiB written a second';
  assert.deepEqual(texts({ check: 'slow requests', text: 'slow' }, { check: 'secret', text: 'two' }), [
    `slow requests: slow; ${load}`,
    'secret: two',
    `overload: refused 500 requests in the last minute, because it was overloaded; ${load}`,
  ]);
  await clock.advance(65_000);
  assert.deepEqual(texts(), []);
});

test('a host that keeps failing to connect is a warning until it stops', async () => {
  const { clock, clients, texts } = member();
  const fail = () => clients.failures.add({ remoteAddress: '10.0.0.9' }, 'login', 'its user does not exist');
  for (let time = 0; time < 4; time += 1) fail();
  assert.deepEqual(texts(), []);
  fail();
  await clock.advance(120_000);
  assert.deepEqual(texts(), [
    'clients: a client at 10.0.0.9 could not connect 5 times in the last 10 minutes: its user does not exist',
  ]);
  await clock.advance(30_000);
  assert.deepEqual(texts(), []);
});
