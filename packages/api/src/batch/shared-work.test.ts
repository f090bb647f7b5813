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
