import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand } from '@quorate/kv';
import type { TimeMark } from '@quorate/protocol';
import { LoggedTimes } from './logged-times.ts';

test('a mark just before a time settles it only if the cluster has logged it', () => {
  const isKnown = (...marks: TimeMark[]): boolean => {
    const times = new LoggedTimes({ index: 5, revision: 5, wallMs: 1000 }, 1100);
    const data = encodeCommand({ requestId: undefined, body: { $case: 'markTimes', markTimes: { marks } } });
    times.read([{ index: 10, term: 2, data }], 3000, true);
    return times.conclude(9).isKnown;
  };
  const later = { revision: 9, dateMs: 2000 };
  assert.deepEqual([isKnown(later), isKnown({ revision: 5, dateMs: 1010 }, later)], [false, true]);
});
