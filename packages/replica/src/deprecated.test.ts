import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryEngine, Store } from '@quorate/kv';
import { PutRequest, RangeRequest, TxnRequest } from '@quorate/protocol';
import { defaultRaftOptions, replicationPreset, toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, SnapshotDirectory, WriteAheadLog } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import {
  defaultCompactionPolicy,
  defaultTransferLimits,
  digestRecords,
  PeerCalls,
  Replica,
} from './index.ts';
import { ManualClock } from './testing/manual-clock.ts';
import { defaultLimits } from './testing/replica-cluster.ts';
import { silentLogger } from './testing/silent-logger.ts';

const memberId = toMemberId(1n);
const key = new TextEncoder().encode('greeting');

test('Replica.open takes parts that the caller has opened', async (context) => {
  const clock = new ManualClock();
  const random = seededRandom(1);
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random }));
  const identity = { clusterId: 7n, memberId, name: 'm1' };
  const directory = await DataDirectory.open({ fileSystem, path: '/data', identity, random });
  const store = Store.open(new MemoryEngine());
  const opening = Replica.open({
    ...identity,
    version: 'test',
    raft: {
      ...defaultRaftOptions({ id: memberId, random: () => 0, electionTimeoutMs: 100 }),
      replication: replicationPreset('pipelined'),
    },
    tickMs: 10,
    log: await WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random }),
    founding: {
      voters: [memberId],
      outgoingVoters: [],
      learners: [],
      learnersNext: [],
      addresses: [{ id: memberId, name: 'm1', peerUrls: [] }],
    },
    store,
    clock,
    random,
    logger: silentLogger,
    connect: () => ({ setPeers() {}, send: () => [], call: () => assert.fail(), async close() {} }),
    corruptionCheckIntervalMs: 0,
    limits: defaultLimits,
    snapshots: {
      directory: await SnapshotDirectory.open(fileSystem, directory.snapshotDirectory),
      compaction: defaultCompactionPolicy,
      transfer: defaultTransferLimits,
    },
  });
  const replica = await clock.settling(opening);
  const call = { deadlineMs: 60_000 };
  await clock.finish(replica.propose({ $case: 'put', put: PutRequest.create({ key }) }, call));
  assert.equal(store.range(RangeRequest.create({ key })).count, 1);
  assert.equal(store.readTransaction(TxnRequest.create()).succeeded, true);
  assert.equal(replica.membership.nameOf(memberId), 'm1');
  const range = { firstPosition: 0, lastPosition: Infinity, throughRevision: Infinity };
  const digest = await clock.finish(digestRecords({ store, clock }, range, 10, call));
  assert.equal(digest.records, 1);

  const close = context.mock.method(store, 'close');
  await clock.settling(replica.close());
  assert.equal(close.mock.callCount(), 1);
  assert.deepEqual(await directory.setAsideState({ snapshots: true }), [
    '/data/state.damaged',
    '/data/snapshot.damaged',
  ]);
});

test('PeerCalls takes limits, and the result unreachable', async () => {
  const other = toMemberId(2n);
  const calls = new PeerCalls({
    clock: new ManualClock(),
    limits: { waitingMax: 1, answeringMax: 1 },
    send: (peer) => (peer === other ? 'unreachable' : 'sent'),
    asked: () => assert.fail(),
  });
  const ping = async (peer = memberId) => calls.call(peer, { type: 'ping' }, { deadlineMs: 60_000 });
  const waiting = ping();
  assert.equal(calls.waitingCount, 1);
  await assert.rejects(ping(), { code: 'overloaded' });
  await assert.rejects(ping(other), { code: 'unreachable' });
  calls.close();
  await assert.rejects(waiting, { code: 'lost' });
});
