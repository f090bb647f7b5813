import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LoggedConfiguration, type MemberId, toLogIndex, toMemberId } from '@quorate/raft';
import { KnownPeers } from './known-peers.ts';

const [n1, n2, n3, n4] = [1n, 2n, 3n, 4n].map(toMemberId) as [MemberId, MemberId, MemberId, MemberId];

/** Peers by their ids, each with its URL. */
function peers(urls: readonly (readonly [MemberId, string])[]) {
  return urls.map(([id, url]) => ({ id, urls: [url] }));
}

function configuration(index: number, urls: readonly (readonly [MemberId, string])[]): LoggedConfiguration {
  const addresses = urls.map(([id, url]) => ({ id, name: '', peerUrls: [url] }));
  const voters = urls.map(([id]) => id);
  return {
    index: toLogIndex(index),
    configuration: { voters, outgoingVoters: [], learners: [], learnersNext: [], addresses },
  };
}

/** n1 has been away since log index 5. */
function knownAsOf5(): KnownPeers {
  const known = new KnownPeers(n1, ['http://n3']);
  known.setLog(
    peers([
      [n2, 'http://n2'],
      [n3, 'http://n3'],
    ]),
    toLogIndex(5),
  );
  return known;
}

test('a member in the log can tell of new and moved members, until the log has them', () => {
  const known = knownAsOf5();
  const later = configuration(7, [
    [n1, 'http://n1'],
    [n2, 'http://n2'],
    [n3, 'http://moved'],
    [n4, 'http://n4'],
  ]);
  assert.equal(known.hear(n2, later), true);
  const all = [
    { id: n2, urls: ['http://n2'] },
    { id: n3, urls: ['http://n3', 'http://moved'] },
    { id: n4, urls: ['http://n4'] },
  ];
  assert.deepEqual(known.all, all);
  known.setLog(known.inLog, toLogIndex(6));
  assert.deepEqual(known.all, all);
  const inLog = peers([
    [n2, 'http://n2'],
    [n3, 'http://moved'],
  ]);
  known.setLog(inLog, toLogIndex(7));
  assert.deepEqual(known.all, inLog);
});

test('nobody outside the log can tell anything', () => {
  const known = knownAsOf5();
  assert.equal(known.hear(n4, configuration(9, [[n2, 'http://n4']])), false);
  assert.deepEqual(known.all, known.inLog);
});

test('what a member has told is forgotten when the log no longer has that member', () => {
  const known = knownAsOf5();
  const forged = configuration(Number.MAX_SAFE_INTEGER, [
    [n2, 'http://n3'],
    [n4, 'http://n3'],
  ]);
  assert.equal(known.hear(n3, forged), true);
  assert.deepEqual(known.all[0], { id: n2, urls: ['http://n2', 'http://n3'] });
  const later = configuration(9, [[n4, 'http://n4']]);
  assert.equal(known.hear(n2, later), true, 'one member does not silence another');
  const inLog = peers([[n2, 'http://n2']]);
  known.setLog(inLog, toLogIndex(6));
  assert.deepEqual(known.all, [...inLog, { id: n4, urls: ['http://n4'] }]);
});

test('a member that has just started, and does not know yet what is committed, takes nothing back', () => {
  const known = knownAsOf5();
  assert.equal(known.hear(n2, configuration(7, [[n4, 'http://n4']])), true);
  assert.equal(known.hear(n2, configuration(5, [])), false);
  assert.equal(known.all.length, 3);
});

test('the owners of earlier URLs may still say something', () => {
  const known = knownAsOf5();
  known.setLog(peers([[n2, 'http://moved']]), toLogIndex(6));
  assert.deepEqual(known.everyUrl, ['http://moved', 'http://n2', 'http://n3']);
  for (let index = 7; index < 100; index += 1) {
    known.setLog(peers([[n2, `http://${index}`]]), toLogIndex(index));
  }
  assert.equal(known.everyUrl.length, 66);
});
