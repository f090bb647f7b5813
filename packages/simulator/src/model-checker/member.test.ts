import assert from 'node:assert/strict';
import test from 'node:test';
import type { Message } from '@quorate/raft';
import { boundsPresets } from './bounds.ts';
import { MemberRunner } from './member.ts';

test('after a crash, a member has its disk and the writes that reached it', () => {
  const bounds = { ...boundsPresets.elections };
  const runner = new MemberRunner(bounds);
  const [first] = runner.configuration.voters;
  assert(first !== undefined);
  const bootstrapped = runner.found(first);
  const asking = runner.step(bootstrapped, { type: 'campaign' }, 0).member;
  assert.equal(asking.core.role.kind, 'pre-candidate');
  const [, other] = runner.configuration.voters;
  assert(other !== undefined);
  const vote = { type: 'pre-vote-response', from: other, to: first, term: 2, granted: true } as Message;
  const candidate = runner.step(asking, { type: 'deliver', message: vote }, 0).member;
  assert.equal(candidate.core.role.kind, 'candidate');
  assert.equal(candidate.writing.length, 1);
  assert.equal(candidate.held.length, 2, 'vote requests wait for the disk');
  const { applied } = candidate.core.applying;
  const forgetful = runner.step(candidate, { type: 'crash', kept: 0, applied }, 0).member;
  assert.deepEqual([forgetful.core.term, forgetful.core.vote], [1, null]);
  const lucky = runner.step(candidate, { type: 'crash', kept: 1, applied }, 0).member;
  assert.deepEqual([lucky.core.term, lucky.core.vote], [2, first]);
});
