import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { openMember, QuorateClient } from 'quorate';

test('calls for one key need rights only to it, and leave no lease when they are denied', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-rights-'));
  await using member = await openMember({
    dataDir: directory.path,
    listenClientUrls: ['http://127.0.0.1:0'],
  });
  await member.ready;
  const { users, roles, authentication } = member.client;
  const [{ clientUrls: endpoints }] = await member.client.members();
  const password = 'correct horse';
  for (const name of ['root', 'ada']) {
    await users.add(name, { password });
    await roles.add(name);
    await users.grantRole(name, name);
  }
  await roles.grantPermission('ada', 'readwrite', { prefix: 'own/' });
  await authentication.enable();
  await using client = new QuorateClient({ endpoints, user: { name: 'ada', password }, timeoutMs: 120_000 });

  const denied = { code: 'permission-denied' };
  await assert.rejects(client.putIfMissing('key', '', { ttlSeconds: 3_600 }), denied);
  await assert.rejects(client.expire('key', 3_600), denied);
  await assert.rejects(client.ttl('key'), denied);
  await assert.rejects(client.tryLock('lock'), denied);
  assert.deepEqual(await client.leases(), []);

  assert(await client.putIfMissing('own/key', '', { ttlSeconds: 3_600 }));
  assert(await client.expire('own/key', 86_400));
  assert((await client.ttl('own/key'))! > 3_600);
  await using lock = await client.tryLock('own/lock', { ttlSeconds: 3_600 });
  assert.deepEqual([lock === null, await client.tryLock('own/lock')], [false, null]);
});
