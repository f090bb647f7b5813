import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { eventually } from './harness/eventually.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { PartitionedCluster } from './harness/partitioned-cluster.ts';
import { step } from './harness/steps.ts';
import { TestCluster } from './harness/test-cluster.ts';

describe('a cluster whose members fail one at a time', () => {
  let cluster: TestCluster;
  let leader: MemberProcess;

  before(async () => {
    cluster = await TestCluster.start();
  });

  beforeEach(async () => {
    leader = await cluster.startAll();
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  function firstFollower(): MemberProcess {
    const follower = cluster.members.find((member) => member !== leader);
    assert(follower !== undefined);
    return follower;
  }

  test('puts and gets work without a killed follower, and its return does not depose the leader', async () => {
    const { client } = cluster;
    const { term } = await cluster.status(leader);
    const follower = firstFollower();
    await follower.kill();
    step(`The follower ${follower.name} is killed.`);
    await client.put('key', 'without the follower');
    assert.equal((await client.get('key'))?.text(), 'without the follower');
    step('A put is acknowledged, and a get returns its value.');

    follower.start();
    await eventually('the follower has caught up', async () => {
      assert.equal(await cluster.readLocally(follower, 'key'), 'without the follower');
    });
    step(`${follower.name} is started again, and has that value in its own data.`);
    assert.equal((await cluster.leader()).name, leader.name);
    assert.equal((await cluster.status(leader)).term, term);
    step(`${leader.name} still leads in term ${term}.`);
  });

  test('a leader that comes back is a follower and catches up', async () => {
    const { client } = cluster;
    await client.put('first', '1');
    await leader.kill();
    step(`The leader ${leader.name} is killed after one put.`);
    const entries = Array.from({ length: 100 }, (_, number) => [`k${number}`, `value ${number}`] as const);
    const next = await cluster.leader();
    await client.putMany(entries);
    step(`${entries.length} more keys are written without ${leader.name}.`);

    leader.start();
    step(`${leader.name} is started again.`);
    await eventually('the member has caught up', async () => {
      assert.equal(await cluster.readLocally(leader, 'k99'), 'value 99');
    });
    assert.equal((await cluster.status(leader)).isLeader, false);
    assert.equal((await cluster.leader()).name, next.name);
    step(`${leader.name} follows ${next.name}, and has the last key in its own data.`);
    const content = await cluster.agreedContent();
    assert.equal(content.filter((line) => /^(k\d+|first)=/.test(line)).length, 101);
    step('All members have the same data, with all 101 keys.');
  });

  test('a follower that hangs does not delay puts, and catches up when it is resumed', async () => {
    const { term } = await cluster.status(leader);
    const follower = firstFollower();
    follower.pause();
    // Use only the leader, because a client that does not know it yet might ask the member that hangs.
    await cluster.onlyThrough(leader, async (client) => {
      for (let number = 0; number < 50; number += 1) {
        await client.put(`large/${number}`, 'x'.repeat(10_000));
      }
    });
    follower.resume();
    await eventually('the follower has caught up', async () => {
      assert.notEqual(await cluster.readLocally(follower, 'large/49'), null);
    });
    assert.equal((await cluster.status(await cluster.leader())).term, term, 'nobody was deposed');
  });

  test('the last entry commits on followers without another write', async () => {
    const { revision } = await cluster.client.put('last', 'entry');
    for (const member of cluster.members) {
      await eventually(`${member.name} has applied the last entry`, async () => {
        assert.equal(await cluster.readLocally(member, 'last'), 'entry');
      });
      assert.equal((await cluster.status(member)).revision, revision);
    }
  });

  test('every member answers puts and linearizable gets', async () => {
    for (const member of cluster.members) {
      await cluster.onlyThrough(member, async (client) => {
        await client.put('key', member.name);
        assert.equal((await client.get('key'))?.text(), member.name);
      });
    }
  });
});

test('puts and gets work while a follower is cut off, and its return does not depose the leader', async () => {
  await using network = await PartitionedCluster.start();
  const { cluster } = network;
  const leader = await cluster.leader();
  const { term } = await cluster.status(leader);
  const [follower] = await cluster.followers();
  assert(follower !== undefined);
  await cluster.catchUp();
  const earlierLines = follower.logLines().length;
  const reconnect = network.cutOff(follower);
  step(`The follower ${follower.name} is cut off from the other members.`);
  await cluster.onlyThrough(leader, async (client) => {
    await client.put('key', 'without the follower');
    assert.equal((await client.get('key'))?.text(), 'without the follower');
  });
  step(`A put at ${leader.name} is acknowledged, and a get returns its value.`);
  await eventually('the follower asks for pre-votes', () => {
    const lines = follower.logLines().slice(earlierLines);
    assert(lines.some((line) => line['role'] === 'pre-candidate'));
  });
  assert.equal((await cluster.status(follower)).term, term);
  assert.equal(await cluster.readLocally(follower, 'key'), null);
  step(`${follower.name} lacks that value. It asks for pre-votes, and stays in term ${term}.`);

  reconnect();
  await eventually('the follower has caught up', async () => {
    assert.equal(await cluster.readLocally(follower, 'key'), 'without the follower');
  });
  step(`${follower.name} is connected again, and has that value in its own data.`);
  assert.equal((await cluster.leader()).name, leader.name);
  assert.equal((await cluster.status(leader)).term, term);
  step(`${leader.name} still leads in term ${term}.`);
});
