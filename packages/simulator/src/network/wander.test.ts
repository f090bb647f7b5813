import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/raft/testing';
import { Wander } from './wander.ts';

test('a latency wanders by half of its mean, and keeps each value for a while', () => {
  const wander = new Wander(100, seededRandom(1, 'wander'));
  const factors = Array.from({ length: 200 }, (_, step) => {
    const factor = wander.factorAt(step * 100);
    assert.equal(wander.factorAt(step * 100 + 99), factor);
    return factor;
  });
  const [least, most] = [Math.min(...factors), Math.max(...factors)];
  assert(least >= 0.5 && least < 0.6 && most > 1.4 && most <= 1.5);
});
