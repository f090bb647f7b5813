import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import {
  type Configuration,
  type Input,
  type LogIndex,
  type MemberId,
  type Output,
  type RaftStatus,
  type Term,
  toLogIndex,
  toMemberId,
  toTerm,
} from '@quorate/raft';
import { defaultMembershipLimits, type MembershipChange } from '../peers/membership-change.ts';
import { MembershipChanges, type MembershipView } from './membership-changes.ts';

const n1 = toMemberId(1n);
const n2 = toMemberId(2n);
const n9 = toMemberId(9n);
const proposalId = 77;
const add: MembershipChange = { kind: 'add', name: 'n9', peerUrls: ['http://n9'], becomesVoter: false };

function configuration(voters: readonly MemberId[], learners: readonly MemberId[] = []): Configuration {
  const addresses = [...voters, ...learners].map((id) => {
    return { id, name: `n${id}`, peerUrls: [`http://n${id}`] };
  });
  return { voters, outgoingVoters: [], learners, learnersNext: [], addresses };
}

/** The leader's view of a two-member cluster, and the inputs that its core has received. */
class Scene {
  readonly changes = new MembershipChanges(proposalId, 10);
  readonly given: Input[] = [];
  /** The pending roll-call pings, each with the function that answers it. */
  readonly asked: ((runs: boolean) => void)[] = [];
  refuses = false;
  /** Whether something else must come before a new configuration. */
  isDelayed = false;
  role: RaftStatus['role'] = 'leader';
  commit = 5;
  /** What is at index 6 of the log. */
  term: Term | null = null;
  /** What is at index 5. */
  termBefore: Term | null = null;
  configurations = [{ index: toLogIndex(1), configuration: configuration([n1, n2]) }];

  turn(): void {
    const status: RaftStatus = {
      id: n1,
      role: this.role,
      term: toTerm(3),
      vote: n1,
      leader: n1,
      commit: toLogIndex(this.commit),
      applied: toLogIndex(this.commit),
      firstIndex: toLogIndex(1),
      lastIndex: toLogIndex(5),
      durableIndex: toLogIndex(5),
      configuration: configuration([n1, n2]),
      transferringTo: null,
      peers: [],
    };
    const view: MembershipView = {
      status,
      configurations: this.configurations,
      termAt: (index: LogIndex) => (index === 6 ? this.term : index === 5 ? this.termBefore : null),
      ask: async () => new Promise((resolve) => this.asked.push(resolve)),
      isActive: () => true,
      isStarted: () => true,
      isInSync: () => true,
      limits: defaultMembershipLimits,
      newId: () => n9,
    };
    this.changes.turn(view, {
      step: (input) => this.#step(input),
      isDelayed: () => this.isDelayed,
      wake: () => {},
    });
  }

  /** The proposed configuration, or what is there instead, is committed. */
  commitAs(term: number, current: Configuration): void {
    this.term = toTerm(term);
    this.commit = 6;
    this.configurations = [{ index: toLogIndex(6), configuration: current }];
  }

  #step(input: Input): Output {
    this.given.push(input);
    return {
      messages: [],
      persist: null,
      messagesAfterPersist: [],
      entriesToApply: [],
      readsReady: [],
      readsRefused: [],
      proposalsRefused: this.refuses ? [{ id: proposalId, reason: 'configuration-change' }] : [],
      logReads: [],
      snapshotToInstall: null,
      events:
        input.type === 'propose-configuration' && !this.refuses
          ? [{ type: 'configuration-changed', index: toLogIndex(6), joint: false }]
          : [],
    };
  }
}

describe('a change of membership at the leader', () => {
  test('ends when it is committed under its own index and term', async () => {
    const scene = new Scene();
    const done = scene.changes.begin([add], { deadlineMs: 100 });
    scene.turn();
    assert.equal(scene.given[0]?.type, 'propose-configuration');
    scene.commitAs(3, configuration([n1, n2], [n9]));
    scene.turn();
    assert.deepEqual((await done).added, [n9]);
  });

  test('replaces a voter at its URL in one entry, although it was active a moment ago', () => {
    const scene = new Scene();
    const successor = { ...add, peerUrls: ['http://n2'] };
    void scene.changes.begin([{ kind: 'remove', id: n2 }, successor], { deadlineMs: 100 });
    scene.turn();
    const [input] = scene.given;
    assert(input?.type === 'propose-configuration');
    assert.deepEqual(input.configuration.learners, [n9]);
  });

  test('does not count an answer that was given before the request', async () => {
    const scene = new Scene();
    scene.configurations = [{ index: toLogIndex(1), configuration: configuration([n1, n2, n9]) }];
    scene.isDelayed = true;
    const first = scene.changes.begin([{ kind: 'remove', id: n9 }], { deadlineMs: 100 });
    scene.turn();
    scene.asked[0]?.(true);
    await setImmediate();
    scene.changes.tick(100, configuration([n1, n2, n9]));
    await assert.rejects(first, { code: 'timed-out' });
    scene.isDelayed = false;
    const second = scene.changes.begin([{ kind: 'remove', id: n9 }], { deadlineMs: 200 });
    scene.turn();
    scene.asked[1]?.(false);
    await setImmediate();
    scene.turn();
    assert.deepEqual(scene.given, []);
    await assert.rejects(second, { code: 'unhealthy-cluster' });
  });

  test('promotes a learner automatically only if the learner has just answered a roll call', async () => {
    for (const runs of [false, true]) {
      const scene = new Scene();
      const present = configuration([n1], [n2]);
      const addresses = present.addresses.map((one) =>
        one.id === n2 ? { ...one, becomesVoter: true } : one,
      );
      scene.configurations = [{ index: toLogIndex(1), configuration: { ...present, addresses } }];
      scene.turn();
      assert.equal(scene.given.length, 0);
      scene.asked[0]?.(runs);
      await setImmediate();
      scene.turn();
      assert.equal(scene.given.length, runs ? 1 : 0);
    }
  });

  test('has no effect when another entry was committed at its index', async () => {
    const scene = new Scene();
    const done = scene.changes.begin([add], { deadlineMs: 100 });
    scene.turn();
    scene.role = 'follower';
    scene.commitAs(4, configuration([n1, n2]));
    scene.turn();
    await assert.rejects(done, { code: 'not-leader' });
  });

  // Raft, figure 8: another member may still have the entry, become the leader, and commit it.
  test('can still be committed after an uncommitted entry has replaced it', async () => {
    for (const replacement of [toTerm(4), null]) {
      const scene = new Scene();
      const done = scene.changes.begin([add], { deadlineMs: 100 });
      scene.turn();
      scene.role = 'follower';
      scene.termBefore = toTerm(3);
      scene.term = replacement;
      scene.turn();
      scene.commitAs(3, configuration([n1, n2], [n9]));
      scene.turn();
      assert.deepEqual((await done).added, [n9]);
    }
  });

  test('has no effect when an entry of a later term was committed before it', async () => {
    const scene = new Scene();
    const done = scene.changes.begin([add], { deadlineMs: 100 });
    scene.turn();
    scene.role = 'follower';
    scene.termBefore = toTerm(4);
    scene.turn();
    await assert.rejects(done, { code: 'not-leader' });
  });

  test('has an unknown outcome when a snapshot of another leader has replaced its entry', async () => {
    const scene = new Scene();
    const done = scene.changes.begin([add], { deadlineMs: 100 });
    scene.turn();
    scene.role = 'follower';
    scene.commit = 9;
    scene.configurations = [{ index: toLogIndex(9), configuration: configuration([n1, n2]) }];
    scene.turn();
    await assert.rejects(done, { code: 'unknown-outcome' });
  });

  test('succeeds even if its entry is compacted before the joint phase ends', async () => {
    const scene = new Scene();
    const done = scene.changes.begin([add], { deadlineMs: 100 });
    scene.turn();
    scene.commitAs(3, { ...configuration([n1, n2], [n9]), outgoingVoters: [n1] });
    scene.turn();
    scene.term = null;
    scene.configurations = [{ index: toLogIndex(7), configuration: configuration([n1, n2], [n9]) }];
    scene.turn();
    assert.deepEqual((await done).added, [n9]);
  });

  test('is retried while the core refuses it, until its deadline', async () => {
    const scene = new Scene();
    scene.refuses = true;
    const done = scene.changes.begin([add], { deadlineMs: 100 });
    scene.turn();
    scene.turn();
    assert.equal(scene.given.length, 2);
    scene.changes.tick(100, configuration([n1, n2]));
    await assert.rejects(done, { code: 'timed-out' });
  });

  test('has an unknown outcome when it was proposed, but not seen to commit', async () => {
    const scene = new Scene();
    const done = scene.changes.begin([add], { deadlineMs: 100 });
    scene.turn();
    scene.changes.stop();
    await assert.rejects(done, { code: 'unknown-outcome' });
  });
});
