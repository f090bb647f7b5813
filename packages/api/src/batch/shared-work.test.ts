import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandBody } from '@quorate/kv';
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  DeleteRangeRequest,
  PutRequest,
} from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { SoloMember } from '../testing/solo-member.ts';
import { SharedWork } from './shared-work.ts';

test('under the alarm NOSPACE, a put is proposed between the deletions around it', async () => {
  const member = new SoloMember(new ManualClock());
  const call = { deadlineMs: Infinity };
  const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: member.id };
  await member.propose({ $case: 'alarm', alarm }, call);
  const key = Buffer.from('k');
  const deletion: CommandBody = { $case: 'deleteRange', deleteRange: DeleteRangeRequest.create({ key }) };
  const writes: CommandBody[] = [deletion, { $case: 'put', put: PutRequest.create({ key }) }, deletion];
  const shared = new SharedWork(member, 10_000);
  const answers = writes.map((body) => shared.propose(body, call));
  shared.flush();
  await Promise.allSettled(answers);
  assert.deepEqual(
    member.proposals.slice(1).map(({ body }) => body),
    writes,
  );
});

test('a write does not share an entry with one that its predecessor may wait for', async () => {
  const member = new SoloMember(new ManualClock());
  const shared = new SharedWork(member, 10_000);
  const put: CommandBody = { $case: 'put', put: PutRequest.create({ key: Buffer.from('k') }) };
  const answers = [1, 2, 4, 5].map((sequence) => {
    const predecessors = sequence === 1 ? undefined : { sequences: [sequence - 1] };
    const session = { session: 1n, sequence, firstIncomplete: 1, nonce: 0, predecessors };
    return shared.propose(put, { deadlineMs: Infinity, session });
  });
  shared.flush();
  await Promise.allSettled(answers);
  assert.deepEqual(
    member.proposals.map(({ body }) => body.writeBatch.writes.map(({ session }) => session.sequence)),
    [
      [1, 2],
      [4, 5],
    ],
  );
});
