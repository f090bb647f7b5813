import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listQueues } from '@quorate/api';
import { SoloMember } from '@quorate/api/testing';
import { auth as authMessages, AuthUserAddRequest, PutRequest } from '@quorate/protocol';
import { SystemClock } from '../platform/system-clock.ts';
import { TestFrontend } from '../testing/test-frontend.ts';

/** Counts how often somebody lets other work go first. */
class CountingClock extends SystemClock {
  pauses = 0;

  override defer(callback: () => void): void {
    this.pauses += 1;
    super.defer(callback);
  }
}

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function text(value: Uint8Array): string {
  return Buffer.from(value).toString();
}

/** Opens a member with leases that end one after the other: 0xa, 0xb and so on. */
async function openWith(leases: number): Promise<TestFrontend> {
  const frontend = await TestFrontend.open();
  for (let place = leases - 1; place >= 0; place -= 1) {
    await frontend.client.lease.leaseGrant({ ID: BigInt(10 + place), TTL: 3_600 * (place + 1) });
  }
  return frontend;
}

async function put(frontend: TestFrontend, key: string, lease = 0n, value = ''): Promise<void> {
  await frontend.client.kv.put(PutRequest.create({ key: bytes(key), value: bytes(value), lease }));
}

test('leases are listed with their keys, the one that ends first before the others', async () => {
  await using frontend = await openWith(3);
  for (let index = 0; index < 12; index += 1) await put(frontend, `key${index}`, 10n);
  const { total, leases } = await frontend.client.leases.list({ limit: 2 });
  assert.equal(total, 3);
  assert.deepEqual(
    leases.map(({ id, grantedTtl, keyCount, keys }) => [id, grantedTtl, keyCount, keys.length]),
    [
      [10n, 3_600, 12, 10],
      [11n, 7_200, 0, 0],
    ],
  );
  assert(leases.every(({ remainingMs, grantedTtl }) => remainingMs > 0 && remainingMs <= 1_000 * grantedTtl));
});

test('users see and count only the keys that they may read', async () => {
  await using frontend = await openWith(1);
  for (const key of ['a/1', 'b/1', 'b/2']) await put(frontend, key, 10n);
  const { auth, leases } = frontend.client;
  for (const name of ['root', 'ada']) {
    await auth.userAdd(AuthUserAddRequest.create({ name, password: name }));
    await auth.roleAdd({ name });
    await auth.userGrantRole({ user: name, role: name });
  }
  const perm = { permType: authMessages.Permission_Type.READ, key: bytes('b/'), rangeEnd: bytes('b0') };
  await auth.roleGrantPermission({ name: 'ada', perm });
  await auth.authEnable({});
  const seen = async (name: string): Promise<unknown> => {
    const { token } = await auth.authenticate({ name, password: name });
    const [lease] = (await leases.list({ limit: 0 }, { metadata: { token } })).leases;
    return [lease?.keyCount, lease?.keys.map(text)];
  };
  assert.deepEqual(await seen('root'), [3, ['a/1', 'b/1', 'b/2']]);
  assert.deepEqual(await seen('ada'), [2, ['b/1', 'b/2']]);
});

test('a lock is listed with those who wait, in their order, and other keys with leases are not', async () => {
  await using frontend = await openWith(3);
  await put(frontend, 'jobs/nightly/c', 12n, 'the owner');
  await put(frontend, 'jobs/nightly/a', 10n);
  await put(frontend, 'jobs/nightly/b', 11n, 'x'.repeat(1_000));
  await put(frontend, 'jobs/nightly/other', 11n);
  await put(frontend, 'jobs/nightly/d');
  await put(frontend, 'jobs/weekly/b', 11n);
  const { total, queues } = await frontend.client.leases.queues({ limit: 1 });
  assert.equal(total, 2);
  const [queue] = queues;
  assert(queue !== undefined && queues.length === 1);
  assert.deepEqual([text(queue.name), queue.length], ['jobs/nightly', 3]);
  assert.deepEqual(
    queue.places.map(({ lease, createRevision, value }) => [lease, createRevision, text(value).slice(0, 9)]),
    [
      [12n, 2, 'the owner'],
      [10n, 3, ''],
      [11n, 4, 'xxxxxxxxx'],
    ],
  );
  assert.equal(queue.places[2]?.value.length, 200);
  assert(queue.places.every(({ remainingMs }) => remainingMs > 0));
});

test('leases without keys do not delay other requests while locks are looked for', async () => {
  const clock = new CountingClock();
  const member = new SoloMember(clock);
  const call = { deadlineMs: clock.monotonicMs() + 3_600_000 };
  for (let id = 1n; id <= 10_000n; id += 1n) {
    await member.propose({ $case: 'leaseGrant', leaseGrant: { ID: id, TTL: 3_600 } }, call);
  }
  clock.pauses = 0;
  assert.equal((await listQueues(member, 10, call)).total, 0);
  assert(clock.pauses >= 10, `${clock.pauses} pauses`);
});

test('sessions are listed in JSON with what is kept for them', async () => {
  await using frontend = await TestFrontend.open();
  const { session } = await frontend.client.sessions.open({ idleMs: 0 });
  const place = { metadata: { 'quorate-session': `${session} 1 1 5` } };
  await frontend.client.kv.put(PutRequest.create({ key: bytes('key') }), place);
  const response = await fetch(`${frontend.url}/v3/quorate/sessions/list`, {
    method: 'POST',
    body: '{}',
    headers: { 'content-type': 'application/json' },
  });
  const { total, sessions } = (await response.json()) as {
    readonly total: string;
    readonly sessions: readonly unknown[];
  };
  assert.equal(total, '1');
  assert.deepEqual(sessions, [{ session: String(session), idle_ms: '600000', answers: '1' }]);
});
