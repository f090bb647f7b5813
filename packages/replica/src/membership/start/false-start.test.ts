import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MemberAddress, toLogIndex, toMemberId } from '@quorate/raft';
import { isFalseStart } from './false-start.ts';

const at = (id: bigint, url: string): MemberAddress => ({ id: toMemberId(id), name: url, peerUrls: [url] });
const [owner, b, successor] = [at(1n, 'a'), at(2n, 'b'), at(4n, 'a')];

function answer(voting: MemberAddress[], learning: MemberAddress[], more = {}) {
  const [voters, learners] = [voting.map(({ id }) => id), learning.map(({ id }) => id)];
  const addresses = [...voting, ...learning];
  const configuration = { voters, learners, outgoingVoters: [], learnersNext: [], addresses };
  const committed = { index: toLogIndex(5), configuration };
  return {
    url: 'b',
    description: { clusterId: 7n, committed, started: [b.id], isIncomplete: false, ...more },
  };
}

const identity = { clusterId: 7n, memberId: owner.id, name: 'a', unpublished: true };
const replaced = (more = {}) => ({ asked: [answer([b], [successor], more)] });
const ownedBy = (more) => ({ identity: { ...identity, ...more } });
const history = (id: bigint) => ({ history: { id, index: 3, isCommitted: true, durableCommit: 9 } });
const otherCluster = replaced({ clusterId: 8n });
const unreachable = { url: 'c', problem: 'no answer', rejectsCertificate: false };

for (const [rule, facts, expected] of [
  ['the cluster has replaced its owner', {}, 'delete'],
  ['only one of two peers answers', { asked: [unreachable, ...replaced().asked] }, 'delete'],
  ['the state is new', { state: 'new' }, 'keep'],
  ['the state is auto', { state: 'auto' }, 'keep'],
  ['its owner has published its start', ownedBy({ unpublished: undefined }), 'keep'],
  ['no peer answers', { asked: [unreachable] }, 'keep'],
  ['the peer has no committed configuration', replaced({ committed: null }), 'keep'],
  ['the cluster has no member at this URL', { asked: [answer([b], [])] }, 'keep'],
  ['its owner is still the learner at this URL', { asked: [answer([b], [owner])] }, 'keep'],
  ['its owner is a member at another URL', { asked: [answer([b, at(1n, 'x')], [successor])] }, 'keep'],
  ['the successor is a voter', { asked: [answer([b, successor], [])] }, 'keep'],
  ['the successor has run', replaced({ started: [successor.id] }), 'keep'],
  ['it has log entries of the same cluster', { isLogUnused: false }, 'delete'],
  ['it has log entries of another cluster', { ...otherCluster, isLogUnused: false }, 'keep'],
  ['it has an unused log of another cluster', otherCluster, 'delete'],
  [
    'it has the restored state of another cluster',
    { ...otherCluster, ...ownedBy({ restoredFrom: [] }) },
    'keep',
  ],
  ['the peer has the same timeline', { ...ownedBy(history(1n)), ...replaced(history(1n)) }, 'delete'],
  ['the peer has another timeline', { ...ownedBy(history(1n)), ...replaced(history(2n)) }, 'keep'],
  ['the peer reports no timeline', ownedBy(history(1n)), 'keep'],
] as const) {
  test(`${expected} the directory if ${rule}`, () => {
    const falseStart = { state: 'existing', peerUrl: 'a', identity, isLogUnused: true, ...replaced() };
    assert.equal(isFalseStart({ ...falseStart, ...facts }) ? 'delete' : 'keep', expected);
  });
}
