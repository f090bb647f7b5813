import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { clusterVersionMax, type CommandBody, encodeCommand } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { formatVersionMax } from '@quorate/storage';
import type { VersionPolicy } from '../options/version-policy.ts';
import type { Replica } from '../replica.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const put = { $case: 'put', put: PutRequest.create({ key: new Uint8Array([1]) }) } as const;
const delayMs = 2_000;
const allHighest = [clusterVersionMax, clusterVersionMax, clusterVersionMax];

/** Three members whose releases a test changes. */
class Releases implements AsyncDisposable {
  readonly policies: Partial<VersionPolicy>[];
  readonly cluster: ReplicaCluster;

  constructor(policies: Partial<VersionPolicy>[]) {
    this.policies = policies;
    const versionPolicy = (number: number) => ({ delayMs, ...policies[number - 1] });
    this.cluster = new ReplicaCluster({ members: 3, versionPolicy });
  }

  static async start(...policies: Partial<VersionPolicy>[]): Promise<Releases> {
    const releases = new Releases(policies);
    for (const id of releases.cluster.ids) await releases.cluster.open(id);
    await releases.cluster.awaitLeader();
    return releases;
  }

  /** A cluster that has served with the oldest release, after its members have got these. */
  static async upgraded(...policies: Partial<VersionPolicy>[]): Promise<Releases> {
    const releases = await Releases.start({ max: 1 }, { max: 1 }, { max: 1 });
    const publishMember = { memberId: 1n, name: 'm1', clientUrls: [] };
    await releases.finish(
      releases.member(1).propose({ $case: 'publishMember', publishMember }, releases.call),
    );
    for (const [index, policy] of policies.entries()) await releases.run(index + 1, policy);
    return releases;
  }

  get call() {
    return { deadlineMs: this.cluster.clock.monotonicMs() + 5_000 };
  }

  get versions(): number[] {
    return [1, 2, 3].map((number) => this.member(number).clusterVersion.current);
  }

  get formats(): number[] {
    return [1, 2, 3].map((number) => this.member(number).directory.formatVersion);
  }

  member(number: number): Replica {
    return this.cluster.member(number);
  }

  async run(number: number, policy: Partial<VersionPolicy>): Promise<void> {
    await this.cluster.stop(toMemberId(BigInt(number)));
    this.policies[number - 1] = policy;
    await this.cluster.open(toMemberId(BigInt(number)));
    await this.cluster.awaitLeader();
  }

  async finish<Result>(work: Promise<Result>): Promise<Result> {
    return this.cluster.clock.finish(work);
  }

  async wait(ms: number): Promise<void> {
    await this.cluster.clock.advance(ms);
  }

  async raiseAt(number: number): Promise<number> {
    return this.finish(this.member(number).clusterVersion.raise(this.call));
  }

  async startAt(number: number): Promise<void> {
    return this.finish(this.member(number).clusterVersion.raiseBeforeServing(this.call));
  }

  async openSessionAt(number: number): Promise<unknown> {
    return this.finish(this.member(number).sessions.open(0, this.call));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }
}

test('the newest format is that of the highest cluster version', () => {
  assert.equal(formatVersionMax, clusterVersionMax);
});

describe('a new cluster', () => {
  test('has the highest version at once, by one entry, also if an initial member has not come yet', async () => {
    await using all = await Releases.start();
    await all.cluster.stop(toMemberId(3n));
    const leader = await all.cluster.awaitLeader();
    await all.wait(50);
    const before = leader.status().lastIndex;
    await all.finish(
      Promise.all([1, 2].map(async (each) => all.member(each).clusterVersion.raiseBeforeServing(all.call))),
    );
    assert.equal(leader.clusterVersion.current, clusterVersionMax);
    assert.equal(leader.status().lastIndex, before + 1);
  });

  test('stays at version 6 if a member holds a later one back', async () => {
    await using all = await Releases.start({}, {}, { isHeld: true });
    for (const number of [1, 2, 3]) await all.startAt(number);
    await all.wait(3 * delayMs);
    assert.deepEqual(all.versions, [6, 6, 6]);
    assert.equal(all.member(1).store.times.hasDefaultRetention, true);
  });

  test('stays at version 6 while an older process may take over a follower', async () => {
    let older: string | null = '2.0.0 in process 7';
    await using all = await Releases.start({}, {}, { olderSuccessor: () => older });
    for (const number of [1, 2, 3]) await all.startAt(number);
    await all.wait(3 * delayMs);
    assert.deepEqual(all.versions, [6, 6, 6]);
    older = null;
    await all.wait(3 * delayMs);
    assert.deepEqual(all.versions, allHighest);
  });

  test('keeps the version 6 of restored data until the delay has passed', async () => {
    await using all = await Releases.start({ max: 6 }, { max: 6 }, { max: 6 });
    // No member publishes itself here, as in a cluster that was just restored.
    await all.startAt(1);
    for (const number of [1, 2, 3]) await all.run(number, {});
    for (const number of [1, 2, 3]) await all.startAt(number);
    assert.deepEqual(all.versions, [6, 6, 6]);
    await all.wait(3 * delayMs);
    assert.deepEqual(all.versions, allHighest);
  });
});

describe('a member that is about to serve old data', () => {
  for (const isHeld of [false, true]) {
    test(`raises it to exactly 6, ${isHeld ? 'despite the hold' : 'without the delay'}`, async () => {
      const policy = { isHeld, delayMs: 3_600_000 };
      await using all = await Releases.upgraded(policy, policy, policy);
      await Promise.all([1, 2, 3].map(async (number) => all.startAt(number)));
      await all.run(2, policy);
      await all.startAt(2);
      await all.wait(3 * delayMs);
      assert.deepEqual(all.formats, [6, 6, 6]);
      assert.equal(await all.raiseAt(1), clusterVersionMax);
    });
  }

  test('leaves a later version to the delay', async () => {
    await using all = await Releases.upgraded({}, {}, {});
    await all.startAt(1);
    assert.equal(all.member(1).clusterVersion.current, 6);
    await all.wait(3 * delayMs);
    assert.deepEqual(all.formats, allHighest);
  });

  for (const remedy of ['starts', 'is removed']) {
    test(`names a missing member, and serves when that ${remedy}`, async () => {
      await using all = await Releases.upgraded({}, {}, {});
      const id = toMemberId(3n);
      await all.cluster.stop(id);
      await all.cluster.awaitLeader();
      for (const number of [1, 2]) {
        await assert.rejects(all.startAt(number), { code: 'cannot-raise-version' });
        assert.equal(all.member(number).clusterVersion.isServed, false);
        assert.equal(
          all.member(number).clusterVersion.obstacle,
          'this member serves only at cluster version 6 or higher, but the cluster version stays: m3 does not answer, so start or remove it',
        );
      }
      if (remedy === 'starts') await all.cluster.open(id);
      else await all.finish(all.member(1).changeMembership([{ kind: 'remove', id }], all.call));
      await all.startAt(1);
      await all.wait(100);
      for (const { clusterVersion } of [all.member(1), all.member(2)])
        assert.deepEqual([clusterVersion.isServed, clusterVersion.obstacle], [true, null]);
    });
  }
});

describe('a cluster with an old member', () => {
  test('keeps newer commands out of the log while that is cut off, and takes the others', async () => {
    await using all = await Releases.upgraded({}, {});
    all.cluster.disconnect(toMemberId(3n));
    await all.wait(3 * delayMs);
    const leader = await all.cluster.awaitLeader();
    const before = leader.status().lastIndex;
    const session = { session: 5n, sequence: 1, firstIncomplete: 1, nonce: 0 };
    const author = { user: 'ada', revision: 1 };
    const refusal = { code: 'cannot-raise-version' };
    await assert.rejects(all.openSessionAt(1), refusal);
    await assert.rejects(all.finish(all.member(1).propose(put, { ...all.call, session })), refusal);
    await assert.rejects(all.finish(all.member(1).propose(put, { ...all.call, author })), refusal);
    assert.equal(leader.status().lastIndex, before);
    await all.finish(all.member(1).propose(put, all.call));
    assert.deepEqual(all.formats, [2, 2, 2]);
  });

  test('serves in the mode nilext if a new leader gets the durability logs after it has applied its log', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3, replication: 'nilext' });
    const first = await cluster.awaitLeader();
    const answering = Promise.withResolvers<void>();
    for (const events of cluster.ids.map((id) => cluster.eventsOf(id))) {
      const asked = events.asked.bind(events);
      events.asked = async (from, request) => answering.promise.then(async () => asked(from, request));
    }
    await cluster.stop(first.status().memberId);
    const leader = await cluster.awaitLeader();
    await cluster.clock.advance(30);
    assert.equal(leader.status().appliedIndex, leader.status().lastIndex);
    answering.resolve();
    await cluster.clock.finish(leader.propose(put, { deadlineMs: cluster.clock.monotonicMs() + 1_000 }));
  });

  test('refuses a raise, and names the member', async () => {
    await using all = await Releases.upgraded({}, {});
    await assert.rejects(all.raiseAt(1), { code: 'cannot-raise-version', message: /m3 runs .*upgrade it/ });
  });

  test('counts a learner', async () => {
    await using all = await Releases.upgraded({ isHeld: true }, {}, {});
    const add = { kind: 'add', name: 'm4', peerUrls: ['http://127.0.0.1:1'], becomesVoter: false } as const;
    await all.finish(all.member(1).changeMembership([add], all.call));
    await assert.rejects(all.raiseAt(2), { code: 'cannot-raise-version', message: /m4 does not answer/ });
  });
});

describe('an upgraded cluster', () => {
  test('raises its version after the delay, and marks every directory', async () => {
    await using all = await Releases.upgraded({}, {}, {});
    await all.wait(delayMs - 100);
    assert.deepEqual(all.versions, [1, 1, 1]);
    await all.wait(2 * delayMs);
    assert.deepEqual(all.versions, allHighest);
    assert.deepEqual(all.formats, allHighest);
    await all.run(2, {});
    assert.equal(all.member(2).directory.formatVersion, clusterVersionMax);
  });

  for (const max of [3, clusterVersionMax - 1]) {
    test(`of version ${max} keeps it until its last member is upgraded`, async () => {
      await using all = await Releases.upgraded({ max }, { max }, { max });
      assert.equal(await all.raiseAt(1), max);
      for (const number of [1, 2]) await all.run(number, {});
      await all.wait(3 * delayMs);
      await assert.rejects(all.raiseAt(1), { code: 'cannot-raise-version', message: /m3 runs .*upgrade it/ });
      assert.deepEqual(all.formats, [max, max, max]);
      await all.run(3, {});
      await all.wait(3 * delayMs);
      assert.deepEqual(all.formats, allHighest);
    });
  }

  test('forgets the announcement of a member that goes back', async () => {
    await using all = await Releases.upgraded({}, {}, {});
    await all.wait(delayMs - 100);
    const { memberId } = (await all.cluster.awaitLeader()).status();
    await all.run((Number(memberId) % 3) + 1, { max: 1 });
    await all.wait(3 * delayMs);
    assert.deepEqual(all.versions, [1, 1, 1]);
  });

  for (const holder of [0, 1, 2]) {
    test(`waits for a request if member ${holder + 1} holds the version back`, async () => {
      await using all = await Releases.upgraded(...[0, 1, 2].map((each) => ({ isHeld: each === holder })));
      await all.wait(3 * delayMs);
      assert.deepEqual(all.versions, [1, 1, 1]);
      assert.equal(await all.raiseAt(1), clusterVersionMax);
      assert.equal(await all.raiseAt(2), clusterVersionMax);
    });
  }

  test('does not refuse a command because a member is behind', async () => {
    await using all = await Releases.upgraded({ isHeld: true }, {}, {});
    const leader = Number((await all.cluster.awaitLeader()).status().memberId);
    const behind = (leader % 3) + 1;
    // It has answered the ping, and misses the entry.
    const raised = all.member(leader).clusterVersion.raise(all.call);
    const before = all.member(leader).status().lastIndex;
    const events = all.cluster.eventsOf(toMemberId(BigInt(behind)));
    const receive = events.receive.bind(events);
    events.receive = (message) => {
      if (all.member(leader).status().lastIndex === before) receive(message);
    };
    await all.finish(raised);
    assert.equal(all.member(behind).clusterVersion.current, 1);
    const opened = all.openSessionAt(behind);
    events.receive = receive;
    await opened;
  });

  test('adds no member between the raise and its application', async () => {
    await using all = await Releases.upgraded({ isHeld: true }, {}, {});
    const leader = await all.cluster.awaitLeader();
    const { memberId, lastIndex } = leader.status();
    const events = all.cluster.eventsOf(memberId);
    const receive = events.receive.bind(events);
    const late = [];
    events.receive = (message) =>
      message.type === 'append-response' ? late.push(message) : receive(message);
    const raised = leader.clusterVersion.raise(all.call);
    await all.wait(100);
    assert.equal(leader.status().lastIndex, lastIndex + 1);
    const add = { kind: 'add', name: 'm4', peerUrls: ['http://127.0.0.1:1'], becomesVoter: false } as const;
    const added = leader.changeMembership([add], all.call);
    await all.wait(100);
    assert.equal(leader.status().lastIndex, lastIndex + 1);
    events.receive = receive;
    for (const message of late) receive(message);
    assert.equal(await all.finish(raised), clusterVersionMax);
    assert.equal((await all.finish(added)).added.length, 1);
  });

  test('takes no raise that another member forwards', async () => {
    await using all = await Releases.upgraded({}, {}, { max: 1 });
    const { memberId: to, term, lastIndex } = (await all.cluster.awaitLeader()).status();
    const from = toMemberId((to % 3n) + 1n);
    const body: CommandBody = { $case: 'raiseVersion', raiseVersion: { version: 3 } };
    const proposals = [{ id: 1, data: encodeCommand({ requestId: { member: from, sequence: 1 }, body }) }];
    all.cluster.eventsOf(to).receive({ type: 'forwarded-proposals', from, to, term, proposals });
    await all.wait(100);
    assert.equal(all.member(Number(to)).status().lastIndex, lastIndex);
  });
});
