import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdings } from './bucket-history.ts';

const orphan =
  '0000000000c0ffee/20260101T000001785Z-2ae94a55/segments/0000000000000039-r12-20260101T000001792Z-d46479f4-35-9684b18b.segment';
const snapshotAt = (timestamp) =>
  `0000000000c0ffee/20260101T000001786Z-17d9b954/snapshots/0000000000000062-r19-${timestamp}-3b3049b5.snapshot`;

test('an earlier chain without a snapshot explains a refusal only if the clock has gone back since', () => {
  const refusal = { code: 'missing', message: 'it lacks a snapshot. Restore with --chain c --index 62' };
  const wentBack = new Holdings([orphan, snapshotAt('20251231T230015730Z')]);
  assert.equal(wentBack.explainsRefusal(refusal), true);
  assert.equal(wentBack.explainsRefusal({ ...refusal, code: 'moment' }), false);
  assert.equal(wentBack.explainsRefusal({ ...refusal, message: refusal.message.replace('62', '39') }), false);
  assert.equal(new Holdings([orphan, snapshotAt('20260101T000015730Z')]).explainsRefusal(refusal), false);
  assert.equal(new Holdings([snapshotAt('20251231T230015730Z')]).explainsRefusal(refusal), false);
});
