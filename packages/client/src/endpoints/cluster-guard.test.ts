import assert from 'node:assert/strict';
import { test } from 'node:test';
import { grpcStatus, localStatus } from '@quorate/grpc/client';
import { systemClock } from '../clock.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { startClient } from '../testing/start-client.ts';
import { warningsOf } from '../testing/warnings.ts';
import { parseEndpoint } from '../transport/endpoint.ts';
import { otherCluster, toFailure } from '../transport/transport-failure.ts';
import { ClusterGuard, noHistory } from './cluster-guard.ts';
import { Login } from '../sessions/login.ts';

const known = parseEndpoint('127.0.0.1:1');
const other = parseEndpoint('127.0.0.1:2');

function guardOfA(): { guard: ClusterGuard; login: Login } {
  const login = new Login(null, systemClock, 1);
  const guard = new ClusterGuard(login);
  assert.equal(guard.check(known, { clusterId: 0xan }), null);
  return { guard, login };
}

test('a client follows only the successor of its cluster, and warns of that', async () => {
  for (const [endpoint, origin, expected] of [
    [known, '', 0xan],
    [known, '; it was restored', 0xbn],
    [known, '; it was restored from c', 0xbn],
    [other, '; it was restored', 0xan],
    [other, '; it was restored from ca', 0xan],
    [other, '; it was restored from c, a', 0xbn],
  ] as const) {
    const { guard, login } = guardOfA();
    const refusal = toFailure(localStatus(grpcStatus.unavailable, `${otherCluster} b, not to a${origin}`));
    const warnings = await warningsOf(() => guard.noteFailure(endpoint, refusal));
    assert.deepEqual([login.clusterId, warnings.length], [expected, expected === 0xbn ? 1 : 0], origin);
    assert.equal(guard.check(known, { clusterId: 0xan }) === null, expected === 0xan, 'it never returns');
  }
});

test('of the first requests to one address, only those that one cluster answers count', () => {
  assert.notEqual(guardOfA().guard.check(known, { clusterId: 0xbn }, noHistory), null);
});

test('the answers of a second cluster that refuses nothing are not used', async (context) => {
  await using own = await FakeCluster.start(1);
  await using foreign = await FakeCluster.start(1);
  foreign.api.clusterId = 0xc2n;
  const { client } = await startClient(context, { endpoints: [...own.endpoints, ...foreign.endpoints] });
  await client.put('a', '1');
  for (const _ of client.endpoints)
    assert.equal((await client.get('a', { serializable: true }))?.text(), '1');
  assert.equal((await client.status(foreign.member(0).endpoint)).clusterId, 0xc2n);
  await own.member(0).stop();
  await assert.rejects(client.get('a'), { code: 'wrong-cluster' });
});

test('the first history id counts, and an answer of another one is not used', () => {
  const { guard, login } = guardOfA();
  assert.equal(guard.check(known, { clusterId: 0xan, historyId: 1n }), null);
  assert.match(guard.check(known, { clusterId: 0xan, historyId: 2n })?.details ?? '', /history 2, not to/);
  // etcd's gRPC proxy passes on no metadata, so its answers have no history id.
  assert.equal(guard.check(other, { clusterId: 0xan }), null);
  assert.deepEqual([login.historyId, guard.generation], [1n, 0]);
});

test('a second restore is followed at a proven endpoint, and begins a generation with its first answer', async () => {
  const { guard, login } = guardOfA();
  guard.check(known, { clusterId: 0xan, historyId: 1n });
  const message = `${otherCluster} a with history 2, not to a with history 1; it was restored from c`;
  const refusal = toFailure(localStatus(grpcStatus.unavailable, message));
  guard.noteFailure(other, refusal);
  assert.equal(login.historyId, 1n);
  const named = guard.current;
  await warningsOf(() => guard.noteFailure(known, refusal));
  assert.notEqual(
    guard.check(known, { clusterId: 0xan }, named),
    null,
    'a late result of the first is not used',
  );
  assert.deepEqual([login.historyId, guard.generation], [2n, 0]);
  assert.equal(guard.check(known, { clusterId: 0xan, historyId: 2n }), null);
  assert.equal(guard.generation, 1);
});
