import assert from 'node:assert/strict';
import test from 'node:test';
import { boundsPresets } from './bounds.ts';
import { type Cluster, ClusterModel } from './cluster.ts';
import { startOf } from './start.ts';

function logsOf(model: ClusterModel, { members }: Cluster): string[][] {
  return members.map(({ log }) =>
    log.map((number) => {
      const entry = model.tables.entryAt(number);
      return `${entry.term}:${entry.kind === 'command' ? `c${entry.data[0]}` : entry.kind}`;
    }),
  );
}

test('elected: n1 leads, and all members have its entries and know that they are committed', () => {
  for (const bounds of [boundsPresets.durability, boundsPresets.everything, boundsPresets.lease]) {
    const model = new ClusterModel(bounds);
    const cluster = startOf(model, 'elected');
    assert.deepEqual(
      cluster.members.map(({ member }) => member.core.role.kind),
      ['leader', 'follower', 'follower'],
    );
    for (const log of logsOf(model, cluster)) assert.deepEqual(log, ['1:configuration', '2:no-op']);
    for (const { member } of cluster.members) assert.equal(member.core.commit, 2);
    assert.deepEqual(cluster.network, []);
  }
});

test('contested: figure 8 of the paper, between (b) and (c)', () => {
  const model = new ClusterModel(boundsPresets.contested);
  const cluster = startOf(model, 'contested');
  assert.deepEqual(
    cluster.members.map(({ member }) => `${member.core.role.kind} ${member.core.term}`),
    ['leader 4', 'leader 3', 'follower 4'],
  );
  assert.deepEqual(logsOf(model, cluster), [
    ['1:configuration', '2:no-op', '2:c0', '4:no-op'],
    ['1:configuration', '2:no-op', '3:no-op', '3:c1'],
    ['1:configuration', '2:no-op'],
  ]);
});

test('succeeded: n2 leads with a command of n1, which still leads and can commit that command', () => {
  const model = new ClusterModel(boundsPresets.succession);
  const cluster = startOf(model, 'succeeded');
  assert.deepEqual(
    cluster.members.map(({ member: { core } }) => `${core.role.kind} ${core.term}, commit ${core.commit}`),
    ['leader 2, commit 2', 'leader 3, commit 2', 'follower 3, commit 2'],
  );
  assert.deepEqual(logsOf(model, cluster), [
    ['1:configuration', '2:no-op', '2:c0'],
    ['1:configuration', '2:no-op', '2:c0', '3:no-op'],
    ['1:configuration', '2:no-op'],
  ]);
  const messages = cluster.network.map((number) => model.tables.messages.at(number).message);
  assert(messages.some(({ type, term }) => type === 'append-response' && term === 2));
});
