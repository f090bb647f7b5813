import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planRestore, revisionAt } from './plan-restore.ts';

test('the clock asks for 100 revisions a millisecond since 2027, and for under 15 digits through 2057', () => {
  assert.equal(revisionAt(Date.parse('2027-01-01T00:00:01Z') + 0.5), 100_000);
  assert.equal(String(revisionAt(Date.parse('2057-12-31T23:59:59.999Z'))).length, 14);
  assert.equal(revisionAt(Date.parse('2058-01-01T00:00:00Z')), undefined);
});

for (const [title, request, start] of [
  ["one member begins at the clock's revision", {}, 7e10],
  ['the clock counts also if it is less than a billion ahead', { revision: 7e10 - 1 }, 7e10],
  ["a store at the clock's revision rises by a billion", { revision: 7e10 }, 7.1e10],
  ['a clock before 2027 gives a billion', { clockRevision: revisionAt(0) }, 1e9 + 5],
  ['a given bump below the clock does not count', { bumpRevision: 1e9 }, 7e10],
  ['a given bump above the clock counts', { bumpRevision: 8e10 }, 8e10 + 5],
  ['a given bump counts alone without a clock', { bumpRevision: 9, clockRevision: undefined }, 14],
  ['the bump 0 keeps the revision', { bumpRevision: 0 }, 5],
  ['several members rise by a billion at any time', { isAlone: false }, 1e9 + 5],
  ['several members rise by a given bump at any time', { isAlone: false, bumpRevision: 9 }, 14],
] as const) {
  test(title, () => {
    const usual = { sourceId: 1n, revision: 5, isAlone: true, clockRevision: 7e10 };
    const whole = { ...usual, ...request, idOf: () => 2n };
    assert.equal(whole.revision + planRestore(undefined, whole).bumpRevision, start);
  });
}
