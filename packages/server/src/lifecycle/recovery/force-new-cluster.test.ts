import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand } from '@quorate/kv';
import { DeleteRangeRequest, DurableWrites, PutRequest } from '@quorate/protocol';
import { toLogIndex, toTerm } from '@quorate/raft';
import { WriteAheadLog } from '@quorate/storage';
import { clockAt, clockRevision, inspect, summarize, survivor } from '../../testing/survivor.ts';
import { describeBump, forceNewCluster } from './force-new-cluster.ts';
import { wasRecovered } from './recovery-marks.ts';

const billion = 1_000_000_000;
const recover = (options, more = {}) => forceNewCluster({ ...options, confirm: async () => true, ...more });

for (const snapshot of [0, 3]) {
  test(`a recovery applies the whole log and bumps the revision, ${snapshot === 0 ? 'without' : 'after'} a snapshot`, async () => {
    const { options } = await survivor({ logged: 5, snapshot });
    const forced = await recover(options);
    const found = await inspect(options);
    assert.deepEqual(found.keys, ['k2', 'k3', 'k4', 'k5']);
    assert.deepEqual(
      [forced.revision, found.revision, found.compactedRevision],
      Array(3).fill(clockRevision),
    );
    assert.deepEqual(
      found.addresses.map(({ name }) => name),
      ['m1'],
    );
    assert.notEqual(forced.clusterId, 7n);
    assert.deepEqual([found.identity.clusterId, found.snapshotCluster], [forced.clusterId, forced.clusterId]);
    const { revision, compactedRevision, clusterId } = await summarize(
      options.fileSystem,
      forced.historyFile,
    );
    assert.deepEqual([revision, compactedRevision, clusterId], [5, 0, 7n]);
  });
}

test('a recovery applies each nilext write once, in the order of the timestamps, and before the bump', async () => {
  const { options } = await survivor({ logged: 1 });
  const append = async (folder, first, payloads) => {
    await options.fileSystem.makeDirectory(`${options.path}/${folder}`);
    const log = await WriteAheadLog.open({ ...options, directory: `${options.path}/${folder}` });
    const entries = payloads.map((data, at) => ({ kind: 'command', term: 2, index: first + at, data }));
    await log.append([{ hardState: { ...log.recovered.hardState, term: 2 }, entries, sync: true }]);
    await log.close();
  };
  const held = (timestamp, $case, key) => {
    const request = $case === 'put' ? PutRequest : DeleteRangeRequest;
    const operation = { $case, [$case]: request.create({ key: new TextEncoder().encode(key) }) };
    const session = { session: 9n, sequence: timestamp, firstIncomplete: 1, nonce: 1 };
    return { timestamp, write: { session, operation } };
  };
  const [ordered, put, deletion, last] = [
    held(1, 'put', 'ordered'),
    held(2, 'put', 'deleted'),
    held(3, 'deleteRange', 'deleted'),
    held(4, 'put', 'held'),
  ];
  const bodies = [
    { $case: 'openSession', openSession: { id: 9n, idleMs: 60_000 } },
    { $case: 'writeBatch', writeBatch: { writes: [ordered.write], isAcknowledged: true } },
  ];
  await append(
    'log',
    2,
    bodies.map((body) => encodeCommand({ requestId: undefined, body })),
  );
  await append('durability', 1, [DurableWrites.encode({ writes: [ordered, last, deletion, put] }).finish()]);
  const { historyFile } = await recover(options);
  const { keys, revision } = await inspect(options);
  assert.deepEqual([keys, revision], [['held', 'ordered'], clockRevision]);
  assert.equal((await summarize(options.fileSystem, historyFile)).revision, 5);
});

test('a recovered directory differs from a restored one, although both have a start revision', async () => {
  const { options } = await survivor();
  await recover(options);
  const { identity } = await inspect(options);
  assert.equal(identity.origin.startRevision, clockRevision);
  assert.equal(wasRecovered(identity), true);
  assert.equal(wasRecovered({ ...identity, origin: { ...identity.origin, sourceRevision: 5 } }), false);
});

test('a later recovery of another copy begins above the first one, under another id, and neither warns', async () => {
  const first = await recover((await survivor()).options);
  const second = await recover((await survivor()).options, { clock: clockAt(clockRevision + 100) });
  assert.deepEqual([first.revision, second.revision], [clockRevision, clockRevision + 100]);
  assert.notEqual(second.clusterId, first.clusterId);
  for (const forced of [first, second]) assert.doesNotMatch(describeBump(forced), /larger bump/);
});

test('with a clock before 2027, a recovery adds a billion, and warns', async () => {
  const forced = await recover((await survivor()).options, {
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
  });
  assert.equal(forced.revision, billion + 5);
  assert.match(describeBump(forced), /went beyond that revision, repeat this one with a larger bump/);
});

test('with a clock past 2057, a recovery needs a bump, which counts alone', async () => {
  const { disk, options } = await survivor();
  const clock = { monotonicMs: () => 0, wallMs: () => Date.UTC(2058, 0) };
  const { operations } = disk;
  await assert.rejects(recover(options, { clock }), {
    name: 'ConfigurationError',
    message: /past the year 2057.* --bump-revision N/,
  });
  assert.equal(disk.operations, operations);
  assert.equal((await recover(options, { clock, bumpRevision: 7 })).revision, 12);
});

test('a recovery that is not confirmed changes nothing', async () => {
  const { options } = await survivor();
  const before = await inspect(options);
  assert.equal(await recover(options, { confirm: async () => false }), null);
  assert.deepEqual(await inspect(options), before);
});

for (const [what, situation] of [
  ['is newer than the log', { logged: 5, loggedTerm: 2, snapshot: 9 }],
  ['the log differs from', { logged: 12, loggedTerm: 1, snapshot: 9 }],
] as const) {
  test(`a received snapshot that ${what} replaces the log`, async () => {
    const { options } = await survivor(situation);
    assert.equal((await recover(options)).lastIndex, 9);
    const { keys, revision, lastIndex } = await inspect(options);
    assert.deepEqual([keys.length, revision, lastIndex], [8, clockRevision, 10]);
  });
}

test('a second recovery before the first start bumps once, and takes the new options', async () => {
  const { options } = await survivor();
  const first = await recover(options);
  assert.equal((await recover(options)).revision, clockRevision);
  assert.equal(
    (await recover(options, { clock: clockAt(clockRevision + 100) })).revision,
    clockRevision + 100,
  );
  const last = await recover(options, { bumpRevision: 0, peerUrls: ['http://127.0.0.1:9'] });
  const { revision, compactedRevision, addresses, identity } = await inspect(options);
  assert.deepEqual([revision, compactedRevision, addresses[0].peerUrls], [5, 0, ['http://127.0.0.1:9']]);
  assert.deepEqual([identity.origin.sourceId, last.historyFile], [7n, first.historyFile]);
});

test('a recovery of a recovered member that has run bumps again', async () => {
  const { options } = await survivor();
  const first = await recover(options);
  const log = await WriteAheadLog.open({ ...options, directory: `${options.path}/log` });
  const [term, index] = [toTerm(4), toLogIndex(7)];
  const hardState = { term, vote: first.memberId, commit: index };
  await log.append([{ hardState, entries: [{ kind: 'no-op', term, index }], sync: true }]);
  await log.close();
  const second = await recover(options);
  assert.equal((await inspect(options)).revision, clockRevision + billion);
  assert.notEqual(second.historyFile, first.historyFile);
});

test('a member whose state machine is lost, and whose log begins later, is refused and keeps its cluster', async () => {
  const { options } = await survivor({ logged: 5 });
  const log = await WriteAheadLog.open({ ...options, directory: `${options.path}/log` });
  const [{ configuration }] = log.recovered.configurations;
  await log.removeThrough(toLogIndex(3), { index: toLogIndex(3), term: toTerm(2), configuration });
  await log.close();
  await assert.rejects(recover(options), { code: 'damaged', message: /entry 0, .* recover another member/ });
  assert.equal((await inspect(options)).identity.clusterId, 7n);
});
