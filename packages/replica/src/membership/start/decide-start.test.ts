import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MemberAddress, toLogIndex, toMemberId } from '@quorate/raft';
import type { Description } from './answers.ts';
import { decideLateBackup } from './bootstrap-rules.ts';
import { decideStart, defaultStartLimits } from './decide-start.ts';
import type { StartFacts } from './start-facts.ts';

const at = (id: bigint, url: string): MemberAddress => ({ id: toMemberId(id), name: url, peerUrls: [url] });
const [a, b, c, successor] = [at(1n, 'a'), at(2n, 'b'), at(3n, 'c'), at(4n, 'a')];
const ids = { clusterId: 7n, memberId: a.id };
const empty: Description = { clusterId: 7n, committed: null, started: [], isIncomplete: false };

function running(voting: MemberAddress[], learning: MemberAddress[] = []): Description {
  const [voters, learners] = [voting.map(({ id }) => id), learning.map(({ id }) => id)];
  const addresses = [...voting, ...learning];
  const configuration = { voters, learners, outgoingVoters: [], learnersNext: [], addresses };
  return { ...empty, started: voters, committed: { index: toLogIndex(5), configuration } };
}

/** By default, an empty member with a secret that has listened for long enough, and has no backups. A listed member without an answer is unreachable. */
function decide(answers: Record<string, Description>, more: Partial<StartFacts> = {}): string {
  const { others = ['b', 'c'] } = more;
  const decision = decideStart({
    ...{
      name: 'a',
      peerUrl: 'a',
      ids,
      listed: others,
      isListed: true,
      state: 'new',
      hasSecret: true,
      canRequestAdmission: true,
    },
    ...{ directory: { kind: 'empty' }, limits: defaultStartLimits, searches: [] },
    ...{ admittedAs: null, isAdded: false, refusedInRound: null, others, atOwnUrl: null, heardOf: 0 },
    ...{ round: 7, listenedMs: 3000, elapsedMs: 3000 },
    asked: [...new Set([...others, ...Object.keys(answers)])].map((url) =>
      answers[url]
        ? { url, description: answers[url] }
        : { url, problem: 'silent', rejectsCertificate: false },
    ),
    ...more,
  });
  if (decision.kind === 'refuse') return decision.code;
  if (decision.kind === 'wait') {
    const remembered = Object.entries(decision.remember ?? {}).map(([name, value]) => `${name} ${value}`);
    return ['wait', ...remembered].join(', ');
  }
  if (decision.kind !== 'request-admission') return decision.kind;
  return `${decision.admission.becomesVoter ? 'voter' : 'learner'} for ${decision.admission.replaces}`;
}

const unusable = (owner) => ({ directory: { kind: 'unusable', owner } });
const told = { hasSecret: false };
const existing = { hasSecret: false, state: 'existing' };

test('bootstraps only with members that are all empty and have the same list', () => {
  assert.equal(decide({ b: empty, c: empty }), 'bootstrap');
  assert.equal(decide({ b: empty }), 'wait');
  assert.equal(decide({ b: empty, c: { ...empty, clusterId: 8n } }), 'wait');
  assert.equal(decide({ b: empty, c: { ...empty, isIncomplete: true } }), 'wait');
  assert.equal(decide({ b: empty, c: running([a, b, c]) }), 'voter for 1');
});

test('unusable data is replaced only in its own cluster, and at its own URL', () => {
  const damaged = unusable(ids);
  assert.equal(decide({ b: empty, c: empty }, damaged), 'wait');
  assert.equal(decide({ b: running([b, c], [{ ...a, name: '' }]) }, damaged), 'learner for 1');
  assert.equal(decide({ b: running([b, c]) }, damaged), 'voter for null');
  assert.equal(decide({ b: running([at(1n, 'x'), b, c]) }, damaged), 'wait');
  assert.equal(decide({ b: { ...running([b, c]), clusterId: 8n } }, damaged), 'clusters-differ');
});

test('joins only with the id of its own admission, when a majority confirms it', () => {
  const added = running([b, c], [{ ...successor, becomesVoter: true }]);
  const admitted = { admittedAs: successor.id, others: ['b'] };
  assert.equal(decide({ b: added, c: added }, admitted), 'join');
  assert.equal(decide({ b: added }, admitted), 'wait');
  assert.equal(decide({ b: added, c: added }), 'voter for 4');
});

const unnamed = { id: 0n, index: 0, isCommitted: false, durableCommit: 0 };
const history = (id: bigint) => ({ id, index: 3, isCommitted: true, durableCommit: 9 });

test('a member that was given a token joins only a cluster with that token', () => {
  const production = { ...running([b, c]), tokenHash: 1n };
  assert.equal(decide({ b: production }, { tokenHash: 2n }), 'clusters-differ');
  assert.equal(decide({ b: running([b, c]), c: production }, { tokenHash: 2n }), 'clusters-differ');
  assert.equal(decide({ b: production }, { tokenHash: 1n }), 'voter for null');
  assert.equal(decide({ b: production }), 'voter for null');
});

test('unusable data is replaced only in a cluster of the same timeline', () => {
  const damaged = unusable({ ...ids, history: { id: 1n, index: 3 } });
  const of = (id: bigint) => ({ ...running([a, b, c]), history: history(id) });
  assert.equal(decide({ b: of(1n), c: of(1n) }, damaged), 'voter for 1');
  assert.equal(decide({ b: of(2n), c: of(2n) }, damaged), 'other-history');
  assert.equal(decide({ b: running([a, b, c]) }, damaged), 'wait');
  assert.equal(decide({ b: of(1n), c: of(2n) }), 'wait');

  const without = (more) => decide({ b: of(1n), c: of(1n) }, unusable({ ...ids, ...more }));
  assert.equal(without({}), 'other-history');
  assert.equal(without({ unpublished: true, restoredFrom: [] }), 'other-history');
  assert.equal(without({ unpublished: true }), 'voter for 1');
});

test('an initial member without data joins the restored cluster that lists it', () => {
  const { configuration } = running([a, b, c]).committed!;
  const committed = { index: toLogIndex(1), configuration };
  const restored = { ...empty, clusterId: 8n, committed, restoredFrom: [7n], history: unnamed };
  const loading = { ...restored, committed: null, isIncomplete: true, history: undefined };
  const joined = { ...loading, history: unnamed };
  assert.equal(decide({ b: restored, c: empty }), 'join');
  assert.equal(decide({ b: restored, c: joined }), 'join');
  assert.equal(decide({ b: restored }), 'wait');
  assert.equal(decide({ b: loading, c: empty }), 'wait');
  assert.equal(decide({ b: { ...restored, started: [a.id] }, c: empty }), 'voter for 1');

  assert.equal(decide({ b: { ...restored, started: [b.id] } }, existing), 'wait');

  assert.equal(decide({ b: restored }, told), 'join');
  assert.equal(decide({ b: loading }, told), 'wait');
  assert.equal(decide({}, told), 'bootstrap');
});

test('a member with the state new does not bootstrap a second cluster beside a running one', () => {
  const other = (description: Description): Description => ({ ...description, clusterId: 8n });
  assert.equal(decide({ b: other(running([b])), c: empty }, told), 'not-added');
  assert.equal(decide({ b: other({ ...empty, isIncomplete: true }), c: empty }, told), 'not-added');
  assert.equal(decide({ b: running([b]), c: empty }, told), 'not-added');
  assert.equal(decide({ b: other(running([successor, b])) }, told), 'already-started');
  const waiting = other({ ...running([successor, b]), started: [] });
  assert.equal(
    decide({ b: waiting }, told),
    'bootstrap',
    'an initial member with a wrong token does not block the bootstrap',
  );
  const history = { id: 5n, index: 3, isCommitted: true, durableCommit: 3 };
  assert.equal(decide({ b: { ...waiting, history } }, told), 'clusters-differ');
  const asked = [{ url: 'b', problem: 'unknown certificate', rejectsCertificate: true }];
  assert.equal(decide({}, { ...told, asked }), 'not-added');

  assert.equal(decide({ b: other(running([b], [successor])) }, told), 'join');
  assert.equal(decide({ b: other(running([b, c], [successor])) }, told), 'wait, isAdded true');
  // An initial member that starts late takes its id, also beside a member with a wrong list.
  const begun = { ...running([a, b, c]), started: [b.id] };
  assert.equal(decide({ b: begun, c: other(running([c])) }, told), 'bootstrap');
});

test('an initial member joins a restored cluster whose members have their configuration from a later snapshot', () => {
  const restored = {
    ...running([a, b, c]),
    clusterId: 8n,
    started: [b.id, c.id],
    restoredFrom: [7n],
    history: history(1n),
  };
  const changed = { ...restored, committed: running([successor, b, c]).committed };
  assert.equal(decide({ b: restored, c: restored }), 'join');
  assert.equal(decide({ b: restored }, told), 'join');
  assert.equal(decide({ b: changed, c: changed }), 'voter for 4');
  assert.equal(decide({ b: restored, c: changed }), 'voter for 1');
});

test('a member with a rolled-back disk joins only a cluster that has its last entry', () => {
  const own = { id: 5n, index: 3 };
  const former = { ...ids, history: own, keptEntry: { index: 20, termId: 1n } };
  const beside = (durableCommit: number, id: bigint) => {
    const lineage = { starts: [{ id, term: 3, index: 10 }], isPartial: false };
    const history = { ...own, isCommitted: true, durableCommit, lineage };
    return decide({ b: { ...running([a, b, c]), history } }, unusable(former));
  };
  assert.equal(beside(30, 1n), 'voter for 1');
  assert.equal(beside(30, 2n), 'other-history');
  assert.equal(beside(19, 1n), 'wait');
});

const allEmpty = { b: empty, c: empty };
const cluster = running([a, b, c]);
const without = running([b, c]);
const begun = { ...cluster, started: [b.id] };
const added = running([b], [successor]);
const restored = { ...begun, clusterId: 8n, restoredFrom: [7n], history: unnamed };
const loading = { ...empty, restoredFrom: [7n], isIncomplete: true };
const named = (id: bigint) => ({ ...cluster, history: history(id) });
const early = { listenedMs: 2999, elapsedMs: 1999 };
const lone = { directory: { kind: 'lone' } };
const alone = { others: [] };
const twin = { atOwnUrl: { url: 'a', description: { ...cluster, memberId: a.id } } };
const backup = { kind: 'url', source: 's3://b', clusterId: 7n, revision: 5, restoreStep: 'restore' };
const search = (more = {}) => ({
  searches: [{ source: 's3://b', answer: null, failure: null, elapsedMs: 60_000, ...more }],
});
const found = search({ answer: backup });

for (const [rule, answers, facts, expected] of [
  ['all listed members are empty', allEmpty, {}, 'bootstrap'],
  ['unlisted members have not had time to connect', allEmpty, early, 'wait'],
  ['a listed member is unreachable', { b: empty }, {}, 'wait'],
  ['a member with later data has connected', allEmpty, { heardOf: 2 }, 'wait'],
  ['initial-cluster does not list this member', allEmpty, { isListed: false }, 'wait'],
  ["the peers already run this member's cluster", { b: begun, c: empty }, found, 'bootstrap'],
  ["another process runs at this member's URL", { b: cluster }, twin, 'wait'],
  ['two clusters answer', { b: without, c: { ...without, clusterId: 8n } }, {}, 'clusters-differ'],
  [
    'the cluster has another token',
    { b: { ...without, tokenHash: 1n } },
    { tokenHash: 2n },
    'clusters-differ',
  ],
  ['two timelines answer', { b: named(1n), c: named(2n) }, {}, 'wait'],
  ['the cluster lacks this member', { b: without }, {}, 'voter for null'],
  [
    'the cluster lacks this member, and it cannot request admission',
    { b: without },
    { canRequestAdmission: false },
    'not-added',
  ],
  ['a wiped member has run before', { b: cluster }, {}, 'voter for 1'],
  [
    'a wiped member has run before, and cannot request admission',
    { b: cluster },
    { canRequestAdmission: false },
    'already-started',
  ],
  ['a majority confirms the admission', { b: added }, { admittedAs: successor.id }, 'join'],
  ['a restored cluster lists this member', { b: restored, c: empty }, {}, 'join'],
  ['new: all have answered', allEmpty, { ...told, ...early }, 'bootstrap'],
  ['new: a peer is unreachable at first', { b: empty }, { ...told, ...early }, 'wait'],
  ['new: a peer stays unreachable', { b: empty }, told, 'bootstrap'],
  ['new: a restored state is loading', { b: loading }, told, 'wait'],
  ['new: a cluster without this member answers', { b: without }, told, 'not-added'],
  ['new: the cluster that has added this member is unreachable', {}, { ...told, isAdded: true }, 'wait'],
  ['existing: nobody is listed', {}, { ...existing, ...alone }, 'cluster-unreachable'],
  ['existing: all are empty', allEmpty, existing, 'wait'],
  ['existing: the start has timed out', {}, { ...existing, round: 60 }, 'cluster-unreachable'],
  ['existing: an unreachable peer may know this member', { b: without }, existing, 'wait'],
  ['existing: no peer knows this member', { b: without, c: without }, existing, 'not-added'],
  ['existing: this member was added', { b: added }, existing, 'join'],
  [
    'existing: this member was added with another name',
    { b: added },
    { ...existing, name: 'z' },
    'not-added',
  ],
  ['unusable: all others are empty', allEmpty, unusable(ids), 'wait'],
  ['unusable: an unlisted member may still connect', {}, { ...unusable(ids), ...alone, ...early }, 'wait'],
  ['unusable: there is no other member', {}, { ...unusable(ids), ...alone }, 'unusable-data'],
  ['unusable: the cluster has another timeline', { b: named(2n) }, unusable(ids), 'other-history'],
  ['lone: all others are empty', allEmpty, lone, 'open'],
  ['lone: a peer is unreachable', { b: empty }, lone, 'wait'],
  ['lone: a member has data', { b: without }, lone, 'runs-alone'],
  ['backup: not searched yet', allEmpty, { searches: null }, 'search-backups'],
  ['backup: there is none', allEmpty, search({ answer: 'no-backup' }), 'bootstrap'],
  ['backup: the bucket is silent for an hour', allEmpty, search({ elapsedMs: 3_600_000 }), 'wait'],
  [
    'backup: the bucket fails for an hour',
    allEmpty,
    search({ elapsedMs: 3_600_000, failure: 'down' }),
    'wait',
  ],
  [
    'backup: the bucket is silent, and the peers have bootstrapped',
    { b: begun, c: empty },
    search({}),
    'bootstrap',
  ],
  ['backup: found, and no other member', {}, { ...found, ...alone }, 'backup-exists'],
  ['backup: found, and a peer is unreachable', { b: empty }, { ...found, ...told }, 'wait'],
  ['backup: found, and all are empty', allEmpty, found, 'wait, refusedInRound 7'],
  [
    'backup: found, and the peers need time to refuse too',
    allEmpty,
    { ...found, refusedInRound: 4 },
    'wait, refusedInRound 4',
  ],
  [
    'backup: found, and the peers have bootstrapped since',
    { b: begun, c: empty },
    { ...found, ...early, refusedInRound: 3 },
    'wait, refusedInRound null',
  ],
  [
    'backup: found, and the peers have had time to refuse',
    allEmpty,
    { ...found, refusedInRound: 3 },
    'backup-exists',
  ],
  ['backup: found, and the peers have refused', {}, { ...found, refusedInRound: 3 }, 'backup-exists'],
] as const) {
  test(`${rule}: ${expected}`, () => assert.equal(decide(answers, facts), expected));
}

for (const [rule, facts, expected] of [
  ['the URL is a folder', {}, 'raise-alarm'],
  ['it is a snapshot in a folder', { backup: { ...backup, source: '/b/a.snapshot' } }, 'raise-alarm'],
  ['the bucket has answered at the start', { backup }, 'fail-doctor'],
  ['its first write came after the bootstrap', { isWrittenBeforeBootstrap: false }, 'fail-doctor'],
  ['other members decided to bootstrap', { note: { raisesAlarm: false } }, 'fail-doctor'],
  ["it may be this cluster's own backup", { marksOwnBackups: false }, 'fail-doctor'],
] as const) {
  test(`a backup is found after the bootstrap, and ${rule}: ${expected}`, () => {
    const missed = {
      note: { raisesAlarm: true },
      backup: { ...backup, source: 'file:///b' },
      marksOwnBackups: true,
      isWrittenBeforeBootstrap: true,
    };
    assert.equal(decideLateBackup({ ...missed, ...facts }), expected);
  });
}
