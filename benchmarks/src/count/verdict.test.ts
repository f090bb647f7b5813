import assert from 'node:assert/strict';
import { test } from 'node:test';
import { measured, rowOf, rowWith } from './testing/made-up-counts.ts';
import { judgeByRecord, judgeByVersion } from './verdict.ts';

function outcomeOf(recorded: number, now: number): string | undefined {
  return judgeByRecord({ put: rowOf(recorded) }, measured({ put: rowOf(now) }))[0]?.outcome;
}

test('a count may be 1 % above its record and 3 % below it', () => {
  const outcomes = [969, 970, 1010, 1011].map((now) => outcomeOf(1000, now));
  assert.deepEqual(outcomes, ['failed', 'passed', 'passed', 'failed']);
});

test('a recorded row that is no longer counted fails', () => {
  const verdicts = judgeByRecord({ put: rowOf(10), get: rowOf(10) }, measured({ put: rowOf(10) }));
  assert.deepEqual(
    verdicts.map(({ row, outcome }) => `${row} ${outcome}`),
    ['put passed', 'get failed'],
  );
});

test('a row may also gain or lose 5,000 steps of a member in all', () => {
  const outcomes = [1499, 1500, 2500, 2501].map((steps) => {
    const now = measured({ page: rowOf(steps) }, { operations: { page: 10 } });
    return judgeByRecord({ page: rowOf(2000) }, now)[0]?.outcome;
  });
  assert.deepEqual(outcomes, ['failed', 'passed', 'passed', 'failed']);
});

test('an idle client may gain half a step', () => {
  const idle = (total: number) => ({ idle: { ...rowOf(1), client: { total, functions: {} } } });
  const outcomes = [0.5, 0.6].map(
    (total) => judgeByRecord(idle(0), measured(idle(total), { operations: { idle: 10 } }))[0]?.outcome,
  );
  assert.deepEqual(outcomes, ['passed', 'failed']);
});

test('growth names the functions that grew, the most first, and those that shrank', () => {
  const record = { put: rowWith({ 'a.ts:same': 50, 'a.ts:grown': 40, 'a.ts:gone': 10 }) };
  const now = measured({ put: rowWith({ 'a.ts:same': 50, 'a.ts:grown': 45, 'b.ts:new': 25 }) });
  assert.deepEqual(
    judgeByRecord(record, now)[0]?.lines.map((line) => line.trim()),
    [
      'leader: 100 -> 120 steps (+20.0 %)',
      '+25.0  b.ts:new (0 -> 25)',
      '+5.0  a.ts:grown (40 -> 45)',
      '-10.0  a.ts:gone (10 -> 0)',
    ],
  );
});

test('the functions that are not listed are summed up', () => {
  const functions = Object.fromEntries(Array.from({ length: 11 }, (_, index) => [`a.ts:f${index}`, 2]));
  const [verdict] = judgeByRecord({ put: rowWith({}) }, measured({ put: rowWith(functions) }));
  assert.equal(verdict?.lines.at(-1)?.trim(), '+6.0  all other functions');
});

test('a row fails if it has no record, gave a wrong answer, or lacks its method', () => {
  const now = measured(
    { put: rowOf(1) },
    { lacking: { transact: 'transact' }, errors: { get: 'a wrong value' } },
  );
  assert.deepEqual(judgeByRecord({ get: rowOf(1) }, now), [
    { row: 'put', outcome: 'failed', lines: ['The record lacks this row. Add it with --record.'] },
    { row: 'transact', outcome: 'failed', lines: ['The client has no method transact.'] },
    { row: 'get', outcome: 'failed', lines: ['a wrong value'] },
  ]);
});

test('beside another version, a fall passes, and only a method that it lacks excuses a row', () => {
  const other = measured(
    { put: rowOf(100), get: rowOf(100) },
    { lacking: { transact: 'transact' }, errors: { page: 'a wrong value' } },
  );
  const now = measured({ put: rowOf(50), get: rowOf(110), transact: rowOf(1), page: rowOf(1) });
  const outcomes = judgeByVersion('0.3.0', other, now).map(({ outcome }) => outcome);
  assert.deepEqual(outcomes, ['passed', 'failed', 'not compared', 'failed']);
});
