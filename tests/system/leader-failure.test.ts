import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { eventually, putUntilAcknowledged, rejectsWithCode } from './harness/eventually.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { step } from './harness/steps.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** Five members that lose two are in durability.long.test.ts. */
describe('a cluster that loses its leader', () => {
  let cluster: TestCluster;
  let leader: MemberProcess;

  before(async () => {
    // Followers notice some of these failures only after this time.
    cluster = await TestCluster.start({ electionTimeoutMs: 4_000 });
  });

  beforeEach(async () => {
    leader = await cluster.startAll();
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  test('the leader is killed, the client is redirected and the put succeeds', async () => {
    const { client } = cluster;
    await putUntilAcknowledged(client, 'before', '1');
    step('The put before=1 is acknowledged.');
    await leader.kill();
    step(`The leader ${leader.name} is killed.`);
    await putUntilAcknowledged(client, 'after', '2');
    step('The put after=2 of the same client is acknowledged.');
    assert.equal((await client.get('before'))?.text(), '1');
    assert.equal((await client.get('after'))?.text(), '2');
    step('Gets return before=1 and after=2.');
    assert.notEqual((await cluster.leader()).name, leader.name);
  });

  test('a client that knows only a follower writes through it to the new leader', async () => {
    // Either follower may win the election, so each has a client.
    const followers = cluster.members.filter((member) => member !== leader);
    await using first = cluster.connect({ endpoints: followers[0].endpoint });
    await using second = cluster.connect({ endpoints: followers[1].endpoint });
    const putBoth = async (value: string) =>
      Promise.all(
        [first, second].map((client, at) => putUntilAcknowledged(client, `via-${followers[at].name}`, value)),
      );
    step(`One client knows only the follower ${followers[0].name}, and another only ${followers[1].name}.`);
    await putBoth('1');
    step(
      `Each puts a key. The followers forward the puts to the leader ${leader.name}, and both are acknowledged.`,
    );
    await leader.kill();
    step(`The leader ${leader.name} is killed, and both clients put again at once.`);
    await putBoth('2');
    const successor = await cluster.leader();
    const { name } = followers.find((member) => member !== successor);
    step(
      `${name} is still a follower. It has forwarded its client's put via-${name}=2 to ${successor.name}, and acknowledged it after the commit. The client needed no other address.`,
    );
    for (const follower of followers) {
      const entry = await cluster.onlyThrough(successor, (client) => client.get(`via-${follower.name}`));
      assert.equal(entry?.text(), '2');
    }
    step(`A get at the new leader ${successor.name} returns via-${name}=2.`);
  });

  test('a second member is killed: puts and linearizable gets fail with "no leader" until one returns', async () => {
    const { client } = cluster;
    await putUntilAcknowledged(client, 'key', 'before');
    step('The put key=before is acknowledged.');
    await leader.kill();
    step(`The leader ${leader.name} is killed.`);
    const second = await cluster.leader();
    // A member gives no data before it has caught up once since its start.
    for (const member of cluster.members.filter((each) => each !== leader && each !== second)) {
      await cluster.onlyThrough(member, async (direct) => direct.get('key'));
    }
    await second.kill();
    step(
      `${second.name} is killed too, so ${cluster.running.length} of ${cluster.members.length} members runs.`,
    );

    // The remaining member waits for a leader until the deadline of the client, and then reports that there is none.
    const options = { timeoutMs: 4_000 };
    await eventually('reads and writes are refused with "no leader"', async () => {
      await Promise.all([
        rejectsWithCode(client.get('key', options), 'no-leader'),
        rejectsWithCode(client.put('key', 'refused', options), 'no-leader'),
      ]);
    });
    step('A get and the put key=refused fail with "no-leader".');
    const local = await client.get('key', { serializable: true });
    assert.equal(local?.text(), 'before', 'a serializable get needs no leader');
    step('A serializable get, which may be stale, still returns key=before.');

    second.start();
    step(`${second.name} is started again.`);
    await cluster.leader();
    assert.equal((await client.get('key'))?.text(), 'before', 'what was refused has no effect');
    step('A get returns key=before: the refused put had no effect.');
    await putUntilAcknowledged(client, 'key', 'after');
    assert.equal((await client.get('key'))?.text(), 'after');
    step('The put key=after is acknowledged, and a get returns it.');
  });

  test('a leader that loses both followers steps down', async () => {
    const { client } = cluster;
    const followers = cluster.members.filter((member) => member !== leader);
    await Promise.all(followers.map((follower) => follower.kill()));
    await eventually('the member no longer claims to lead', async () => {
      assert.equal((await cluster.status(leader)).leader, 0n);
    });
    await eventually('it refuses writes', async () => {
      await rejectsWithCode(client.put('key', 'value', { timeoutMs: 4_000 }), 'no-leader');
    });
    followers[0]?.start();
    await putUntilAcknowledged(client, 'key', 'value');
  });

  test('a leader that hangs is replaced, and is a follower when it is resumed', async () => {
    const followers = cluster.members.filter((member) => member !== leader);
    const { term } = await cluster.status(leader);
    leader.pause();
    await eventually('the others have a leader of a later term', async () => {
      for (const follower of followers) {
        const status = await cluster.status(follower);
        assert(status.leader !== 0n && status.term > term);
      }
    });
    const [other] = followers;
    assert(other !== undefined);
    await cluster.onlyThrough(other, (client) => putUntilAcknowledged(client, 'key', 'while it hangs'));
    leader.resume();
    await eventually('it catches up', async () => {
      assert.equal(await cluster.readLocally(leader, 'key'), 'while it hangs');
    });
    assert((await cluster.status(leader)).term > term);
  });
});
