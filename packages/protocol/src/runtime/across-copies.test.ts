import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recognizeAcrossCopies } from './across-copies.ts';

function copyOf(name: string) {
  const type = class extends Error {};
  recognizeAcrossCopies(type, name);
  return type;
}

test('an instance of one copy is an instance of the other, and of no other class', () => {
  const [First, Second, Other] = [copyOf('A'), copyOf('A'), copyOf('B')];
  assert.deepEqual(
    [new First(), new Second(), new Other(), new Error(), null, 'A'].map((value) => value instanceof First),
    [true, true, false, false, false, false],
  );
});

test('a subclass accepts only its own instances', () => {
  const [First, Second] = [copyOf('A'), copyOf('A')];
  class Special extends First {}
  assert.deepEqual(
    [new Special() instanceof Special, new Special() instanceof Second, new First() instanceof Special],
    [true, true, false],
  );
});
