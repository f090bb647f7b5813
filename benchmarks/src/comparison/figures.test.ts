import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare } from './figures.ts';

test('a figure has the median of the rounds, and the range of their ratios', () => {
  const { values, ratio, ratioRange } = compare('requests/s', [
    [10, 20],
    [40, 10],
    [30, 15],
  ]);
  assert.deepEqual(values, [30, 15]);
  assert.equal(ratio, 2);
  assert.deepEqual(ratioRange, [0.5, 4]);
});

test('the median of two rounds lies between them', () => {
  assert.deepEqual(compare('requests/s', [[10], [20]]).values, [15]);
});

test('a figure of one system has no ratio', () => {
  const { ratio, ratioRange } = compare('requests/s', [[10], [20]]);
  assert.deepEqual([ratio, ratioRange], [null, null]);
});

test('an unknown value makes median and ratio unknown', () => {
  const { values, ratio } = compare('CPU us/request', [
    [10, 20],
    [null, 20],
  ]);
  assert.deepEqual(values, [null, 20]);
  assert.equal(ratio, null);
});
