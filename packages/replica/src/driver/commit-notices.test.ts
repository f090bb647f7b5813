import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest, WatchCreateRequest } from '@quorate/protocol';
import { type Message, toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { ManualClock } from '../testing/manual-clock.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';
import { CommitNotices, noticeDelayMaxMs, allowLateNotice } from './commit-notices.ts';

const term = toTerm(1);
const index = toLogIndex(1);
const toFollower = { from: toMemberId(1n), to: toMemberId(2n), term };
const toLeader = { from: toFollower.to, to: toFollower.from, term };
const notice = {
  ...toFollower,
  type: 'append-request',
  previousIndex: index,
  previousTerm: term,
  entries: [],
  commit: index,
} as const;
const acknowledgement: Message = {
  ...toLeader,
  type: 'append-response',
  result: { kind: 'matched', matchIndex: index },
};

/** A leader that holds a notice. */
function holding(): { clock: ManualClock; notices: CommitNotices; sent: Message[] } {
  const clock = new ManualClock();
  const sent: Message[] = [];
  const send = (messages: readonly Message[]): Message[] => {
    sent.push(...messages);
    return [];
  };
  const notices = new CommitNotices(clock, { send });
  notices.heard(allowLateNotice(acknowledgement));
  notices.send([notice]);
  assert.equal(sent.length, 0);
  return { clock, notices, sent };
}

test('the next append replaces a notice', () => {
  const { clock, notices, sent } = holding();
  const data = new Uint8Array(1);
  const append: Message = { ...notice, entries: [{ kind: 'command', term, index: toLogIndex(2), data }] };
  notices.send([append]);
  assert.deepEqual(sent, [append]);
  assert.equal(clock.pendingTimers, 0);
});

test('no other message overtakes a notice', () => {
  const { notices, sent } = holding();
  const invitation: Message = { ...toFollower, type: 'timeout-now' };
  notices.send([invitation]);
  assert.deepEqual(sent, [notice, invitation]);
});

test('later notices do not prolong the delay', async () => {
  const { clock, notices, sent } = holding();
  await clock.advance(noticeDelayMaxMs - 1);
  const later = { ...notice, commit: toLogIndex(2) };
  notices.send([later]);
  await clock.advance(1);
  assert.deepEqual(sent, [later]);
});

test('a follower that forwards a request, or acknowledges as earlier releases do, gets notices at once', () => {
  for (const message of [acknowledgement, { ...toLeader, type: 'forwarded-read', id: 1 } as const]) {
    const { notices, sent } = holding();
    notices.heard(message);
    notices.send([notice]);
    assert.deepEqual(sent, [notice, notice]);
  }
});

test('a follower applies a write at once if a client waits there, and otherwise a little later', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3, tickMs: 100 });
  const { clock } = cluster;
  const leader = await cluster.awaitLeader();
  const follower = cluster.member(Number(cluster.ids.find((id) => id !== leader.status().memberId)));
  const key = Buffer.from('key');
  const put = { $case: 'put', put: PutRequest.create({ key }) } as const;
  const call = { deadlineMs: clock.monotonicMs() + 60_000 };
  await clock.finish(leader.propose(put, call));
  await clock.advance(100 - (clock.monotonicMs() % 100)); // No heartbeat comes in what follows.
  const lagAfterPut = async (): Promise<number> => {
    await clock.settling(leader.propose(put, call));
    await clock.settle();
    return leader.store.revision - follower.store.revision;
  };

  assert.equal(await lagAfterPut(), 1);
  await clock.advance(noticeDelayMaxMs);
  assert.equal(follower.store.revision, leader.store.revision);

  assert.equal(await lagAfterPut(), 1);
  await clock.settling(follower.linearize(call));
  assert.equal(follower.store.revision, leader.store.revision);

  await clock.settling(follower.propose(put, call));

  follower.store.watch(() => undefined).create(WatchCreateRequest.create({ key }));
  assert.equal(await lagAfterPut(), 0);
});
