import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MemberAddress, toLogIndex, toMemberId } from '@quorate/raft';
import { type Description, decideStart, type Seeker } from './decide-start.ts';

const at = (id: bigint, url: string): MemberAddress => ({ id: toMemberId(id), name: url, peerUrls: [url] });
const [a, b, c, successor] = [at(1n, 'a'), at(2n, 'b'), at(3n, 'c'), at(4n, 'a')];
const ids = { clusterId: 7n, memberId: a.id };
const empty: Description = { clusterId: 7n, settled: null, started: [], isIncomplete: false };

function running(voting: MemberAddress[], learning: MemberAddress[] = []): Description {
  const [voters, learners] = [voting.map(({ id }) => id), learning.map(({ id }) => id)];
  const addresses = [...voting, ...learning];
  const configuration = { voters, learners, outgoingVoters: [], learnersNext: [], addresses };
  return { ...empty, started: voters, settled: { index: toLogIndex(5), configuration } };
}

async function decide(answers: Record<string, Description>, seeker: Partial<Seeker> = {}): Promise<string> {
  const decision = await decideStart({
    ...{
      name: 'a',
      peerUrl: 'a',
      others: ['b', 'c'],
      initialMember: ids,
      former: null,
      admittedAs: null,
      heardOf: 0,
    },
    ask: async (url) => {
      const description = answers[url];
      return description ? { url, description } : { url, problem: 'silent', isUnknown: false };
    },
    ...seeker,
  });
  if (decision.kind !== 'apply') return decision.kind;
  return `${decision.admission.becomesVoter ? 'voter' : 'learner'} for ${decision.admission.replaces}`;
}

test('bootstraps only with members that are all empty and have the same list', async () => {
  assert.equal(await decide({ b: empty, c: empty }), 'bootstrap');
  assert.equal(await decide({ b: empty }), 'wait');
  assert.equal(await decide({ b: empty, c: { ...empty, clusterId: 8n } }), 'wait');
  assert.equal(await decide({ b: empty, c: { ...empty, isIncomplete: true } }), 'wait');
  assert.equal(await decide({ b: empty, c: running([a, b, c]) }), 'voter for 1');
});

test('unusable data is replaced only in its own cluster, and at its own URL', async () => {
  const damaged = { initialMember: null, former: ids };
  assert.equal(await decide({ b: empty, c: empty }, damaged), 'wait');
  assert.equal(await decide({ b: running([b, c], [{ ...a, name: '' }]) }, damaged), 'learner for 1');
  assert.equal(await decide({ b: running([b, c]) }, damaged), 'voter for null');
  assert.equal(await decide({ b: running([at(1n, 'x'), b, c]) }, damaged), 'wait');
  assert.equal(await decide({ b: { ...running([b, c]), clusterId: 8n } }, damaged), 'clusters-differ');
});

test('joins only with the id of its own admission, when a majority confirms it', async () => {
  const added = running([b, c], [{ ...successor, becomesVoter: true }]);
  const admitted = { admittedAs: successor.id, others: ['b'] };
  assert.equal(await decide({ b: added, c: added }, admitted), 'join');
  assert.equal(await decide({ b: added }, admitted), 'wait');
  assert.equal(await decide({ b: added, c: added }), 'voter for 4');
});

const unnamed = { id: 0n, index: 0, isCommitted: false, durableCommit: 0 };
const history = (id: bigint) => ({ id, index: 3, isCommitted: true, durableCommit: 9 });

test('a member that was given a token joins only a cluster with that token', async () => {
  const production = { ...running([b, c]), tokenHash: 1n };
  assert.equal(await decide({ b: production }, { tokenHash: 2n }), 'clusters-differ');
  assert.equal(await decide({ b: running([b, c]), c: production }, { tokenHash: 2n }), 'clusters-differ');
  assert.equal(await decide({ b: production }, { tokenHash: 1n }), 'voter for null');
  assert.equal(await decide({ b: production }), 'voter for null');
});

test('unusable data is replaced only by its own timeline', async () => {
  const damaged = { initialMember: null, former: { ...ids, history: { id: 1n, index: 3 } } };
  const of = (id: bigint) => ({ ...running([a, b, c]), history: history(id) });
  assert.equal(await decide({ b: of(1n), c: of(1n) }, damaged), 'voter for 1');
  assert.equal(await decide({ b: of(2n), c: of(2n) }, damaged), 'other-history');
  assert.equal(await decide({ b: running([a, b, c]) }, damaged), 'wait');
  assert.equal(await decide({ b: of(1n), c: of(2n) }), 'wait');

  const without = async (more) =>
    decide({ b: of(1n), c: of(1n) }, { initialMember: null, former: { ...ids, ...more } });
  assert.equal(await without({}), 'other-history');
  assert.equal(await without({ unpublished: true, restoredFrom: [] }), 'other-history');
  assert.equal(await without({ unpublished: true }), 'voter for 1');
});

test('an initial member without data joins the restored cluster that lists it', async () => {
  const { configuration } = running([a, b, c]).settled!;
  const settled = { index: toLogIndex(1), configuration };
  const restored = { ...empty, clusterId: 8n, settled, restoredFrom: [7n], history: unnamed };
  const loading = { ...restored, settled: null, isIncomplete: true, history: undefined };
  const joined = { ...loading, history: unnamed };
  assert.equal(await decide({ b: restored, c: empty }), 'join');
  assert.equal(await decide({ b: restored, c: joined }), 'join');
  assert.equal(await decide({ b: restored }), 'wait');
  assert.equal(await decide({ b: loading, c: empty }), 'wait');
  assert.equal(await decide({ b: { ...restored, started: [a.id] }, c: empty }), 'voter for 1');

  assert.equal(await decide({ b: { ...restored, history: undefined }, c: empty }), 'voter for 1');
  assert.equal(await decide({ b: { ...restored, started: [b.id] } }, { isAddedByOthers: true }), 'wait');

  const isToldNew = true;
  assert.equal(await decide({ b: restored }, { isToldNew }), 'join');
  assert.equal(await decide({ b: loading }, { isToldNew }), 'wait');
  assert.equal(await decide({}, { isToldNew }), 'bootstrap');
});

test('a member that is told to be new bootstraps nothing beside a cluster that answers', async () => {
  const told = { isToldNew: true };
  const other = (description: Description): Description => ({ ...description, clusterId: 8n });
  assert.equal(await decide({ b: other(running([b])), c: empty }, told), 'not-added');
  assert.equal(await decide({ b: other({ ...empty, isIncomplete: true }), c: empty }, told), 'not-added');
  assert.equal(await decide({ b: running([b]), c: empty }, told), 'not-added');
  assert.equal(await decide({ b: other(running([successor, b])) }, told), 'already-started');
  const waiting = other({ ...running([successor, b]), started: [] });
  assert.equal(
    await decide({ b: waiting }, told),
    'bootstrap',
    'an initial member with a wrong token holds nobody up',
  );
  const history = { id: 5n, index: 3, isCommitted: true, durableCommit: 3 };
  assert.equal(await decide({ b: { ...waiting, history } }, told), 'clusters-differ');
  const ask = async (url: string) => ({ url, problem: 'unknown certificate', isUnknown: true });
  assert.equal(await decide({}, { ...told, ask }), 'not-added');

  assert.equal(await decide({ b: other(running([b], [successor])) }, told), 'join');
  assert.equal(await decide({ b: other(running([b, c], [successor])) }, told), 'wait');
  // An initial member that starts late takes its id, also beside a member with a wrong list.
  const begun = { ...running([a, b, c]), started: [b.id] };
  assert.equal(await decide({ b: begun, c: other(running([c])) }, told), 'bootstrap');
});

test('an initial member joins a restored cluster whose members have their configuration from a later snapshot', async () => {
  const restored = {
    ...running([a, b, c]),
    clusterId: 8n,
    started: [b.id, c.id],
    restoredFrom: [7n],
    history: history(1n),
  };
  const changed = { ...restored, settled: running([successor, b, c]).settled };
  assert.equal(await decide({ b: restored, c: restored }), 'join');
  assert.equal(await decide({ b: restored }, { isToldNew: true }), 'join');
  assert.equal(await decide({ b: changed, c: changed }), 'voter for 4');
  assert.equal(await decide({ b: restored, c: changed }), 'voter for 1');
});

test('a disk that was set back joins only a cluster that has its last entry', async () => {
  const own = { id: 5n, index: 3 };
  const former = { ...ids, history: own, keptEntry: { index: 20, termId: 1n } };
  const beside = async (durableCommit: number, id: bigint) => {
    const lineage = { starts: [{ id, term: 3, index: 10 }], isPartial: false };
    const history = { ...own, isCommitted: true, durableCommit, lineage };
    return decide({ b: { ...running([a, b, c]), history } }, { former });
  };
  assert.equal(await beside(30, 1n), 'voter for 1');
  assert.equal(await beside(30, 2n), 'other-history');
  assert.equal(await beside(19, 1n), 'wait');
});
