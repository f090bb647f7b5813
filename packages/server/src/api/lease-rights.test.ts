import assert from 'node:assert/strict';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import {
  auth,
  DeleteRangeRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  leaseService,
  PutRequest,
} from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { GuardedMember, type Login } from '../testing/guarded-member.ts';
import { until } from '../testing/until.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const denied = 'etcdserver: permission denied';

/** Grants the leases 1, 2 and so on, with these keys. A later one ends sooner. */
async function grant(
  { frontend: { client }, root }: GuardedMember,
  ...leases: readonly string[][]
): Promise<void> {
  for (const [index, keys] of leases.entries()) {
    const { ID: lease } = await client.lease.leaseGrant(
      { ID: BigInt(index + 1), TTL: 3_600 - 600 * index },
      root,
    );
    for (const key of keys) await client.kv.put(PutRequest.create({ key: bytes(key), lease }), root);
  }
}

async function permit(
  { frontend, root }: GuardedMember,
  permType: auth.Permission_Type,
  key: string,
): Promise<void> {
  const perm = { permType, key: bytes(key), rangeEnd: bytes('') };
  await frontend.client.auth.roleGrantPermission({ name: 'team', perm }, root);
}

/** The leases that were answered on one stream, and the error that ended it, if any. */
async function renew(
  { frontend }: GuardedMember,
  login: Login,
  ...ids: readonly bigint[]
): Promise<readonly (bigint | string)[]> {
  const stream = frontend.client.openStream(leaseService.methods.leaseKeepAlive.path, login);
  const answered: bigint[] = [];
  stream.on('data', (message: Buffer) => answered.push(LeaseKeepAliveResponse.decode(message).ID));
  for (const ID of ids) stream.write(Buffer.from(LeaseKeepAliveRequest.encode({ ID }).finish()));
  stream.end();
  return new Promise((resolve) => {
    stream.once('status', ({ code, details }) =>
      resolve(code === status.OK ? answered : [...answered, details]),
    );
  });
}

test('a renewal needs the permission to write all keys of the lease', async () => {
  const clock = new ManualClock();
  await using member = await GuardedMember.open(clock);
  const { ada, root, frontend } = member;
  await grant(member, ['ada/1'], ['ada/2', 'secret'], []);
  await clock.advance(100_000);
  assert.deepEqual(await renew(member, ada, 1n, 3n, 404n, 1n, 2n, 1n), [1n, 3n, 404n, 1n, denied]);
  assert.equal((await frontend.client.lease.leaseTimeToLive({ ID: 2n, keys: false }, ada)).TTL, 2_900);
  const response = await fetch(`${frontend.url}/v3/lease/keepalive`, {
    method: 'POST',
    body: '{"ID":"2"}',
    headers: { authorization: ada.metadata.token, 'content-type': 'application/json' },
  });
  assert.match(await response.text(), /permission denied/);
  assert.deepEqual(await renew(member, root, 2n), [2n]);
  await permit(member, auth.Permission_Type.READ, 'secret');
  assert.deepEqual(await renew(member, ada, 2n), [denied]);
  await permit(member, auth.Permission_Type.WRITE, 'secret');
  assert.deepEqual(await renew(member, ada, 2n), [2n]);
});

test('a key that is no longer attached does not forbid a renewal', async () => {
  await using member = await GuardedMember.open();
  const { kv } = member.frontend.client;
  await grant(member, ['ada/1']);
  assert.deepEqual(await renew(member, member.ada, 1n), [1n]);
  await kv.put(PutRequest.create({ key: bytes('secret'), lease: 1n }), member.root);
  assert.deepEqual(await renew(member, member.ada, 1n), [denied]);
  await kv.deleteRange(DeleteRangeRequest.create({ key: bytes('secret') }), member.root);
  assert.deepEqual(await renew(member, member.ada, 1n), [1n]);
});

test('a renewal is decided by the latest permissions', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  await grant(member, ['ada/1']);
  const { promise, resolve } = Promise.withResolvers<void>();
  solo.gate = promise;
  const readsBefore = solo.reads.length;
  const renewal = renew(member, member.ada, 1n);
  await until('the member catches up', () => solo.reads.length > readsBefore);
  solo.gate = Promise.resolve();
  await client.auth.userRevokeRole({ name: 'ada', role: 'team' }, member.root);
  resolve();
  assert.deepEqual(await renewal, [denied]);
});

test('all leases are listed only for a user who may read all their keys', async () => {
  await using member = await GuardedMember.open();
  const { lease, leases } = member.frontend.client;
  const { ada, root } = member;
  const ofEtcd = async (login: Login): Promise<readonly bigint[]> =>
    (await lease.leaseLeases({}, login)).leases.map(({ ID }) => ID);
  const ofConsole = async (login: Login, limit = 0): Promise<unknown> => {
    const listed = await leases.list({ limit }, login);
    return [listed.total, listed.leases.map(({ id }) => id)];
  };
  await grant(member, ['ada/1'], ['ada/2', 'other'], ['secret'], []);
  assert.deepEqual(await ofEtcd(root), [1n, 2n, 3n, 4n]);
  assert.deepEqual(await ofConsole(root), [4, [4n, 3n, 2n, 1n]]);
  await assert.rejects(ofEtcd(ada), { details: denied });
  assert.deepEqual(await ofConsole(ada), [2, [2n, 1n]]);
  assert.deepEqual(await ofConsole(ada, 1), [2, [2n]]);
  await permit(member, auth.Permission_Type.READ, 'other');
  await permit(member, auth.Permission_Type.WRITE, 'secret');
  await assert.rejects(ofEtcd(ada), { details: denied });
  await permit(member, auth.Permission_Type.READ, 'secret');
  assert.deepEqual(await ofEtcd(ada), [1n, 2n, 3n, 4n]);
  assert.deepEqual(await ofConsole(ada), [4, [4n, 3n, 2n, 1n]]);
});
