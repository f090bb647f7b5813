import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type QuotaFigures, quotasAround, quotaState } from './quota-fill.ts';

const quota = (changes: Partial<QuotaFigures>): QuotaFigures => ({
  bytes: 80,
  keys: 8,
  isCounting: false,
  ...changes,
});

test('the nearest limit decides the state of a quota', () => {
  assert.equal(quotaState(quota({ maxBytes: 101, maxKeys: 11 })), '');
  assert.equal(quotaState(quota({ maxBytes: 100, maxKeys: null })), 'nearly full');
  assert.equal(quotaState(quota({ maxBytes: 1_000, maxKeys: 8 })), 'full');
  assert.equal(quotaState(quota({ maxKeys: 0 })), 'closed');
});

test('a quota that is still counting is full only if its lower bound says so', () => {
  assert.equal(quotaState(quota({ maxKeys: 9, isCounting: true })), 'counting');
  assert.equal(quotaState(quota({ maxKeys: 7, isCounting: true })), 'full');
});

test('the quotas around a prefix are those above and below it, the fullest first', () => {
  const quotas = ['a/', 'a/b/', 'a/b/c', 'a/c/'].map((prefix, at) => ({
    ...quota({ maxKeys: 100 - at }),
    prefix,
  }));
  assert.deepEqual(
    quotasAround(quotas, 'a/b/', ({ prefix }) => prefix).map(({ prefix }) => prefix),
    ['a/b/c', 'a/b/', 'a/'],
  );
});
