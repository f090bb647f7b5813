import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemberState } from '@quorate/protocol';
import { type PeerRequest, type ResponseTo } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { SoloMember } from '../testing/solo-member.ts';
import { ClusterReports } from './cluster-reports.ts';

/** Reports of a member whose peer answers in this way. */
async function report(answer: () => Promise<unknown>) {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const reports = new ClusterReports({
    member: {
      clock,
      store: member.store,
      status: () => member.status(),
      callPeer: async <Request extends PeerRequest>() => answer() as Promise<ResponseTo<Request>>,
    },
    own: { state: async () => MemberState.create({ version: 'own' }) },
  });
  const { members } = await reports.make(0, { deadlineMs: 60_000 });
  return members.find(({ id }) => id === member.peer);
}

test('a peer speaks for itself', async () => {
  const state = MemberState.create({ version: 'other', term: 7 });
  const peer = await report(async () => ({ type: 'report', state }));
  assert.deepEqual([peer?.state, peer?.problem], [state, '']);
});

test('a fault of the program is not hidden', async () => {
  await assert.rejects(
    report(async () => {
      throw new TypeError('a fault');
    }),
    TypeError,
  );
});
