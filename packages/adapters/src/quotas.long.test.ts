import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { QuorateSessionStore } from './express-session.ts';
import { QuorateKeyv } from './keyv.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember('');
const values = ['small', 'x'.repeat(20_000), 'small'];

async function outcomesOf(write: (name: string, value: string) => Promise<unknown>): Promise<string[]> {
  const results = await Promise.allSettled(values.map(async (value, index) => write(`${index}`, value)));
  return results.map((result) => (result.status === 'fulfilled' ? 'ok' : result.reason.code));
}

test('of concurrent writes to a cache, only the one beyond the quota fails', async () => {
  await client.quotas.set('cache/', { maxBytes: 10_000 });
  const store = new QuorateKeyv({ client, prefix: 'cache/' });
  for (const ttlMs of [undefined, 3_600_000]) {
    const outcomes = await outcomesOf(async (name, value) => store.set(name, value, ttlMs));
    assert.deepEqual(outcomes, ['ok', 'quota-exceeded', 'ok']);
  }
});

test('of concurrent saves of sessions, only the one beyond the quota fails', async () => {
  await client.quotas.set('sessions/', { maxBytes: 10_000 });
  const store = new QuorateSessionStore({ client });
  const save = promisify(store.set.bind(store));
  const outcomes = await outcomesOf(async (name, value) => save(name, { cookie: {}, value }));
  assert.deepEqual(outcomes, ['ok', 'quota-exceeded', 'ok']);
});
