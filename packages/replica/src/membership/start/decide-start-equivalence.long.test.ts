import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { seededRandom } from '@quorate/raft/testing';
import { decideLateBackup } from './bootstrap-rules.ts';
import { decideStart, defaultStartLimits, effectiveState } from './decide-start.ts';
import * as previous from './previous-decide-start.ts';

const cases = Number(process.env.QUORATE_EQUIVALENCE_CASES ?? 1_000_000);
const random = seededRandom(1);
const fraction = (): number => random.next() / 2 ** 32;
const chance = (probability: number): boolean => fraction() < probability;
const pick = (...values) => values[Math.floor(fraction() * values.length)];

function drawConfiguration() {
  const own = {
    id: pick(1n, 1n, 4n),
    name: pick('a', 'a', 'a', '', 'z'),
    peerUrls: [pick('a', 'a', 'a', 'a', 'x')],
    ...pick({}, { becomesVoter: true }, { becomesVoter: false }),
  };
  const peers = [
    { id: 2n, name: 'b', peerUrls: ['b'] },
    { id: 3n, name: 'c', peerUrls: ['c'] },
  ].slice(0, pick(1, 2));
  const addresses = chance(0.85) ? [own, ...peers] : peers;
  const voters = addresses.filter((each) => chance(each === own ? 0.5 : 0.95)).map(({ id }) => id);
  const learners = addresses.map(({ id }) => id).filter((id) => !voters.includes(id));
  const configuration = { voters, learners, outgoingVoters: [], learnersNext: [], addresses };
  return { index: pick(1, 1, 5, 6), configuration };
}

function drawHistory() {
  const id = pick(0n, 1n, 1n, 2n);
  const lineage = { starts: [{ id: pick(1n, 2n), term: 3, index: pick(10, 25) }], isPartial: chance(0.5) };
  const claim = { id, index: id === 0n ? 0 : 3, isCommitted: id !== 0n && chance(0.8) };
  return { ...claim, durableCommit: pick(0, 9, 20, 30), lineage: pick(undefined, lineage) };
}

function drawDescription() {
  return {
    clusterId: pick(7n, 7n, 8n),
    committed: chance(0.7) ? drawConfiguration() : null,
    started: pick([], [], [], [2n], [2n, 3n], [1n, 2n], [4n]),
    isIncomplete: chance(0.12),
    restoredFrom: pick(undefined, undefined, undefined, [], [6n, 5n]),
    restoredRevisions: pick(undefined, { sourceRevision: 5, startRevision: 9 }),
    history: chance(0.75) ? drawHistory() : undefined,
    tokenHash: pick(undefined, 1n),
  };
}

/** Peers mostly agree with `shared`. Independent answers would nearly always end in a conflict. */
function drawAnswer(url: string, shared) {
  if (chance(0.15)) return { url, problem: 'no answer', rejectsCertificate: chance(0.3) };
  const description = { ...shared, memberId: pick(undefined, { a: 1n, b: 2n, c: 3n, d: 3n }[url]) };
  if (chance(0.5)) {
    for (const [field, value] of Object.entries(drawDescription()))
      if (chance(0.3)) description[field] = value;
  }
  if (chance(0.15)) description.committed = null;
  return { url, description };
}

function drawSearch() {
  const backup = {
    kind: pick('url', 'file'),
    source: 's3://b',
    clusterId: 7n,
    revision: 5,
    restoreStep: 'restore',
  };
  return {
    option: pick('backup-url', 'backup-dir'),
    source: pick('s3://b', '/b'),
    answer: pick(null, 'no-backup', backup, backup),
    failure: pick(null, { reason: 'down', forMs: pick(19_999, 20_000) }),
    silentMs: pick(0, 19_999, 20_000),
    elapsedMs: pick(2_999, 3_000),
  };
}

function drawOwner() {
  return {
    ...{ clusterId: pick(7n, 7n, 7n, 8n), memberId: pick(1n, 1n, 4n, 9n) },
    ...pick({}, { history: { id: pick(1n, 2n), index: 3 } }),
    ...pick({}, { keptEntry: { index: 20, termId: 1n } }),
    ...pick({}, { unpublished: true }),
    ...pick({}, {}, { restoredFrom: [] }),
  };
}

function drawFacts() {
  const shared = drawDescription();
  const others = pick([], ['b'], ['b'], ['b', 'c'], ['b', 'c'], ['b', 'c']);
  const kind = pick('lone', 'unusable', 'unusable', 'unusable', ...Array(8).fill('empty'));
  const facts = {
    ...{ name: 'a', peerUrl: 'a', ids: { clusterId: 7n, memberId: 1n }, limits: defaultStartLimits },
    ...{ listed: others, others, isListed: chance(0.85), state: pick('new', 'new', 'existing', 'auto') },
    ...{ hasSecret: chance(0.25), canRequestAdmission: chance(0.7), waitsForBackup: chance(0.2) },
    tokenHash: pick(undefined, undefined, 1n, 1n, 2n),
    directory: kind === 'unusable' ? { kind, owner: chance(0.75) ? drawOwner() : null } : { kind },
    ...{ admittedAs: pick(null, 1n, 4n), isAdded: chance(0.08), refusedInRound: pick(null, null, 3, 4) },
    asked: [...others, ...(chance(0.15) ? ['d'] : [])].map((url) => drawAnswer(url, shared)),
    ...{ heardOf: pick(0, 0, 1, 2, 5, 6), round: pick(7, 7, 59, 60) },
    ...{ listenedMs: pick(2_999, 3_000), elapsedMs: pick(1_999, 2_000) },
  };
  // Two invariants of `runStart`: it asks its own URL only in the state `auto`, and it searches backups only after the decision
  // `search-backups`, which needs an empty directory.
  const asksOwnUrl = effectiveState(facts) === 'auto' && chance(0.15);
  const searchCount = kind === 'empty' ? pick(null, 0, 1, 1, 2) : null;
  return {
    ...facts,
    atOwnUrl: asksOwnUrl ? drawAnswer('a', shared) : null,
    searches: searchCount === null ? null : Array.from({ length: searchCount }, drawSearch),
  };
}

/** Compares the text and the terms of a message, but not how its template splits the text into parts. */
function comparable(decision) {
  const { reason } = decision;
  return reason?.parts === undefined ? decision : { ...decision, reason: [reason.toString(JSON.stringify)] };
}

test('the restructured rules of the start make the same decisions as the previous ones, with the same messages', (context) => {
  const counts = new Map<string, number>();
  for (let done = 0; done < cases; done += 1) {
    const facts = drawFacts();
    const [actual, expected] = [decideStart(facts), previous.decideStart(facts)].map(comparable);
    if (!isDeepStrictEqual(actual, expected))
      assert.deepEqual({ facts, decision: actual }, { facts, decision: expected });
    assert(expected.kind !== 'search-backups' || facts.directory.kind === 'empty');
    assert.equal(effectiveState(facts), previous.effectiveState(facts));
    const outcome = expected.kind === 'refuse' ? expected.code : expected.kind;
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  }
  context.diagnostic(JSON.stringify(Object.fromEntries(counts)));
});

test('the rule for a backup that is found late is unchanged', () => {
  for (let done = 0; done < 1000; done += 1) {
    const facts = {
      note: { raisesAlarm: chance(0.5), awaitsBucket: chance(0.5) },
      backup: { source: pick('s3://b', '/b') },
      ...{ marksOwnBackups: chance(0.5), isWrittenBeforeBootstrap: chance(0.5) },
    };
    assert.equal(decideLateBackup(facts), previous.decideLateBackup(facts));
  }
});
