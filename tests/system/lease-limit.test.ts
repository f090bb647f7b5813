// The limit of a user's leases without keys, through the fronts of real members.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openMember } from 'quorate';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs } from './harness/test-cluster.ts';

test('leaked leases are refused before they fill the store, also through the gateway and after a restart', async () => {
  await using directory = await TemporaryDirectory.create();
  const open = () =>
    openMember({
      dataDir: directory.path,
      listenClientUrls: ['http://127.0.0.1:0'],
      settings: { 'quota-backend-bytes': '1MiB' },
    });
  const day = { ttlSeconds: 86_400, timeoutMs: requestTimeoutMs };
  const refusal = { code: 'too-many-leases', outcome: 'none', message: /hold no key; revoke/ };
  {
    await using member = await open();
    await Promise.all(Array.from({ length: 1024 }, () => member.client.createLease(day)));
    await member.client.createLease(day);
    await assert.rejects(member.client.createLease(day), refusal);
  }
  await using member = await open();
  await assert.rejects(member.client.createLease({ ...day, id: 7n }), refusal);
  const response = await fetch(`${member.clientUrls[0]}/v3/lease/grant`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ TTL: 301 }),
  });
  const { code, message } = await response.json();
  assert.deepEqual([response.status, code], [400, 9]);
  assert.match(message, refusal.message);
  await member.client.put('key', 'value', day);
  assert.equal((await member.client.createLease({ ...day, ttlSeconds: 300 })).ttlSeconds, 300);
});
