import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdings } from './bucket-history.ts';

const orphan =
  '0000000000c0ffee/20260101T000001785Z-2ae94a55/segments/0000000000000039-r12-20260101T000001792Z-d46479f4-35-9684b18b.segment';
const snapshotAt = (timestamp) =>
  `0000000000c0ffee/20260101T000001786Z-17d9b954/snapshots/0000000000000062-r19-${timestamp}-3b3049b5.snapshot`;

test('an earlier chain without a snapshot justifies a refusal only if the clock has gone back since', () => {
  assert.equal(new Holdings([orphan, snapshotAt('20260101T000015730Z')]).isEndStranded, false);
  assert.equal(new Holdings([orphan, snapshotAt('20251231T230015730Z')]).isEndStranded, true);
  assert.equal(new Holdings([snapshotAt('20251231T230015730Z')]).isEndStranded, false);
});
