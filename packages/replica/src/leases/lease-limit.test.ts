import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownershipLeaseId, PutRequest } from '@quorate/protocol';
import type { Call } from '../call.ts';
import type { Replica } from '../replica.ts';
import { ada, requireLogins, root } from '../testing/logins.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const day = 86_400;
const tooMany = { code: 'too-many-leases' };

type Grant = Partial<Call> & { id?: bigint; ttlSeconds?: number; forKeys?: boolean };

/** The calls of a client of one member. */
function clientOf({ clock }: ReplicaCluster, member: Replica) {
  const call = (): Call => ({ deadlineMs: clock.monotonicMs() + 5_000 });
  const grant = async ({ id = 0n, ttlSeconds = day, forKeys, ...more }: Grant = {}): Promise<bigint> =>
    (await clock.finish(member.leases.grant(id, ttlSeconds, { ...call(), ...more }, forKeys))).ID;
  const put = (key: string, lease: bigint): PutRequest => PutRequest.create({ key: Buffer.from(key), lease });
  return {
    call,
    grant,
    /** Grants leases until one is refused, and returns them. */
    async grantAll(options?: Grant): Promise<bigint[]> {
      const ids: bigint[] = [];
      await assert.rejects(async () => {
        while (ids.length < 100) ids.push(await grant(options));
      }, tooMany);
      return ids;
    },
    put: (key: string, id: bigint) =>
      clock.finish(member.propose({ $case: 'put', put: put(key, id) }, call())),
    putWithTtl: (key: string) => clock.finish(member.leases.putWithTtl(put(key, 0n), day, call())),
    revoke: (id: bigint) => clock.finish(member.leases.revoke(id, call())),
  };
}

async function start(members: number, limits: object): Promise<[ReplicaCluster, Replica]> {
  const cluster = await ReplicaCluster.start({ members, limits });
  const leader = await cluster.awaitLeader();
  const raiseVersion = { version: 8, isNilext: false };
  const call = clientOf(cluster, leader).call();
  await cluster.clock.finish(leader.propose({ $case: 'raiseVersion', raiseVersion }, call));
  return [cluster, leader];
}

test("a user's leases without keys get a sixteenth of the quota, and a longer name takes more of it", async () => {
  const [started, leader] = await start(1, { spaceQuotaBytes: 16 * 64 * 40 });
  await using cluster = started;
  const client = clientOf(cluster, leader);
  assert.equal((await client.grantAll()).length, 41);
  await requireLogins(cluster, leader);
  assert.equal((await client.grantAll({ author: ada })).length, 38);
  assert.equal((await client.grantAll({ author: root })).length, 38);
});

test('at the limit, short leases and the TTLs of keys go on, and a key or a revocation makes room', async () => {
  const [started, leader] = await start(1, { keylessLeasesMax: 2 });
  await using cluster = started;
  const client = clientOf(cluster, leader);
  const [first = 0n, second = 0n] = await client.grantAll();
  await assert.rejects(client.grant({ ttlSeconds: 301 }), tooMany);
  await assert.rejects(client.grant({ id: ownershipLeaseId(1n), forKeys: true }), tooMany);
  await client.grant({ ttlSeconds: 300 });
  assert.equal((await client.grantAll({ forKeys: true })).length, 3);
  await client.putWithTtl('a');
  await client.put('b', first);
  await client.revoke(second);
  assert.equal((await client.grantAll()).length, 2);
});

test('a cache with a lease for each put goes on with new keys, and reaches the limit with overwrites', async () => {
  const [started, leader] = await start(1, { keylessLeasesMax: 2 });
  await using cluster = started;
  const client = clientOf(cluster, leader);
  for (let number = 0; number < 20; number++) await client.put(`key ${number}`, await client.grant());
  for (let number = 0; number < 3; number++) await client.put('key 0', await client.grant());
  await assert.rejects(client.grant(), tooMany);
});

test('at the limit, the retry of a grant gets its first answer, or lease-exists', async () => {
  const [started, leader] = await start(1, { keylessLeasesMax: 0 });
  await using cluster = started;
  const client = clientOf(cluster, leader);
  const openSession = { id: 5n, idleMs: 600_000 };
  await cluster.clock.finish(leader.propose({ $case: 'openSession', openSession }, client.call()));
  const session = { session: 5n, sequence: 1, firstIncomplete: 1, nonce: 9 };
  const id = await client.grant({ session });
  assert.equal(await client.grant({ session }), id);
  await assert.rejects(client.grant({ id }), { code: 'lease-exists' });
  await assert.rejects(client.grant({ session: { ...session, sequence: 2 } }), tooMany);
});

test('a follower that has missed a revocation catches up instead of refusing', async () => {
  const [started, leader] = await start(3, { keylessLeasesMax: 0 });
  await using cluster = started;
  const id = cluster.ids.find((each) => each !== leader.status().memberId) ?? assert.fail();
  const follower = cluster.member(Number(id));
  const [lease = 0n] = await clientOf(cluster, follower).grantAll();
  cluster.disconnect(id);
  await clientOf(cluster, leader).revoke(lease);
  cluster.reconnect(id);
  assert.equal(follower.store.keylessLeases('', true), 1);
  assert.equal((await clientOf(cluster, follower).grantAll()).length, 1);
});
