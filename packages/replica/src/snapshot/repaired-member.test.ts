import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryEngine, Store } from '@quorate/kv';
import {
  type Configuration,
  defaultRaftOptions,
  type MemberId,
  toLogIndex,
  toMemberId,
  toTerm,
} from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, SnapshotDirectory, WriteAheadLog } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { PeerCallError, type PeerRequest, type ResponseTo } from '../peers/peer-call.ts';
import type { PeerEvents, PeerTransport } from '../peers/peer-transport.ts';
import { type MemberOptions, openMember } from '../open-member.ts';
import { ReplicaError } from '../replica-error.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { defaultVersionPolicy } from '../options/version-policy.ts';
import { defaultLimits } from '../testing/replica-cluster.ts';
import { defaultCompactionPolicy, defaultTransferLimits } from '../options/snapshot-options.ts';
import { silentLogger } from '../testing/silent-logger.ts';

const clusterId = 7n;
const memberId = toMemberId(1n);
const peer = toMemberId(2n);

function configurationOf(voters: readonly MemberId[]): Configuration {
  return {
    voters,
    outgoingVoters: [],
    learners: [],
    learnersNext: [],
    addresses: voters.map((id) => ({ id, name: `m${id}`, peerUrls: [`http://127.0.0.1:238${id}`] })),
  };
}

function storeAt(index: number): Store {
  const store = Store.open(new MemoryEngine());
  store.apply(Array.from({ length: index }, (_, at) => ({ index: at + 1, term: 2, data: null })));
  return store;
}

/**
 * A member that has lost its state machine. Its log goes from 5 to 12, and says that a snapshot of entry 9 was durable.
 * Its peer gives it one of entry 6, of this cluster.
 */
async function memberToRepair(peersCluster: bigint, configuration = configurationOf([memberId, peer])) {
  const random = seededRandom(1);
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random }));
  const term = toTerm(2);
  const entries = Array.from(
    { length: 12 },
    (_, at) => ({ kind: 'no-op', index: toLogIndex(at + 1), term }) as const,
  );
  const identity = { clusterId, memberId, name: 'm1' };
  await DataDirectory.create({ fileSystem, path: '/m1', identity }, async ({ logDirectory: directory }) => {
    const log = await WriteAheadLog.open({ fileSystem, directory, random });
    await log.append([{ hardState: { term, vote: null, commit: toLogIndex(9) }, entries, sync: true }]);
    await log.removeThrough(toLogIndex(4), { index: toLogIndex(9), term, configuration });
    await log.close();
  });

  const origin = await SnapshotDirectory.open(fileSystem, '/origin');
  const description = { index: toLogIndex(6), term, configuration };
  const writer = await origin.create({ clusterId: peersCluster, description });
  for (const chunk of storeAt(6).openSnapshot().chunks()) await writer.write(chunk);
  await writer.finish();
  const file = await origin.openFile(description);
  const answer = async (request: PeerRequest): Promise<unknown> => {
    if (request.type === 'snapshot-open') {
      const { sizeBytes, digest } = file;
      return { type: request.type, index: 6, term, sizeBytes, digest };
    }
    assert(request.type === 'snapshot-read');
    return { type: request.type, bytes: await file.read(request.offset, request.maxBytes) };
  };

  const line: { events: PeerEvents | null; isClosed: boolean } = { events: null, isClosed: false };
  const connect = (events: PeerEvents): PeerTransport => {
    line.events = events;
    return {
      setPeers: () => undefined,
      send: () => [],
      call: async <Request extends PeerRequest>(_peer: MemberId, request: Request) =>
        (await answer(request)) as ResponseTo<Request>,
      close: async () => {
        line.isClosed = true;
      },
    };
  };
  const clock = new ManualClock();
  const options: MemberOptions = {
    fileSystem,
    path: '/m1',
    identity,
    version: 'test',
    versionPolicy: defaultVersionPolicy,
    nilext: false,
    health: { leaderPriority: 0 },
    raft: defaultRaftOptions({ id: memberId, electionTimeoutMs: 100, random: () => 0 }),
    tickMs: 10,
    founding: async () => null,
    openStore: async () => storeAt(0),
    clock,
    random,
    logger: silentLogger,
    connect,
    corruptionCheckIntervalMs: 0,
    limits: defaultLimits,
    compaction: defaultCompactionPolicy,
    transfer: defaultTransferLimits,
  };
  return { options, clock, line };
}

test('a member that cannot start after it has fetched a snapshot closes its transport', async () => {
  const { options, clock, line } = await memberToRepair(8n);
  await assert.rejects(clock.settling(openMember(options)), { code: 'inconsistent-data' });
  assert.ok(line.isClosed);
});

/** A peer turns the member away as of this index, cannot be reached, or knows the member and has no snapshot for it. */
type Stance = number | 'down' | 'busy';

/** The code with which the start fails, if it is cancelled after a minute. */
async function endOfRepairAmong(stances: readonly Stance[]): Promise<unknown> {
  const peers = new Map(stances.map((stance, at) => [toMemberId(BigInt(at + 2)), stance]));
  const { options, clock } = await memberToRepair(clusterId, configurationOf([memberId, ...peers.keys()]));
  const connect = (events: PeerEvents): PeerTransport => ({
    ...options.connect(events),
    call: async (to) => {
      const stance = peers.get(to);
      if (typeof stance === 'number') events.turnedAway(to, toLogIndex(stance));
      throw new PeerCallError(stance === 'busy' ? 'overloaded' : 'not-connected', 'no snapshot');
    },
  });
  const cancel = new AbortController();
  clock.setTimer(60_000, () => cancel.abort());
  const end = openMember({ ...options, connect, starting: cancel.signal }).catch((error: unknown) => error);
  while (!cancel.signal.aborted) await clock.advance(200);
  const error = await clock.settling(end);
  return error instanceof ReplicaError ? error.code : error;
}

test('a member without a state machine stops if most peers that it reaches have removed it', async () => {
  assert.equal(await endOfRepairAmong([13, 13, 'busy']), 'removed');
  assert.equal(await endOfRepairAmong(['down', 13, 'down']), 'removed');
});

test('a member without a state machine keeps asking if its removal is not certain', async () => {
  assert.equal(await endOfRepairAmong([13, 'busy']), 'stopped');
  assert.equal(await endOfRepairAmong([8, 8]), 'stopped', 'these peers may not know yet that it was added');
  assert.equal(await endOfRepairAmong(['down', 'down']), 'stopped');
});

test('no snapshot is made of a state machine that is older than the last one or what is asked for', async () => {
  const { options, clock, line } = await memberToRepair(clusterId);
  const replica = await clock.settling(openMember(options));
  try {
    assert.equal(replica.store.appliedIndex, 6);
    const ask = async (index: number) => line.events?.asked(peer, { type: 'snapshot-open', index });
    await assert.rejects(clock.settling(ask(8)), { name: 'PeerRefused', code: 'not-applied' });
    while (replica.store.appliedIndex < 9) await clock.advance(1);
    const directory = await SnapshotDirectory.open(options.fileSystem, '/m1/snapshot');
    const before = await directory.list();
    await assert.rejects(clock.settling(ask(99)), { name: 'PeerRefused', code: 'not-applied' });
    assert.deepEqual(await directory.list(), before, 'none is made that would not do');
    const offer = await clock.settling(ask(8));
    assert.ok(offer?.type === 'snapshot-open' && offer.index >= 9);
  } finally {
    await clock.settling(replica.close());
  }
  assert.ok(line.isClosed);
});

test('a start that fails says why, even if the data cannot be closed', async () => {
  const { options, clock } = await memberToRepair(8n);
  const openStore = async (directory: string) => {
    const store = await options.openStore(directory);
    store.close = async () => {
      throw new Error('the disk is busy');
    };
    return store;
  };
  await assert.rejects(clock.settling(openMember({ ...options, openStore })), { code: 'inconsistent-data' });
});
