import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';

type Matchers = Readonly<Record<string, (expected?: unknown) => void>>;

/** What Keyv's test suite asks of its test runner's assertions. */
export function expectIn(context: TestContext): (actual: unknown) => Matchers {
  let count = 0;
  const expect = (actual: unknown): Matchers => {
    count += 1;
    return matchersOf(actual);
  };
  expect.assertions = (expected: number): void => context.after(() => assert.equal(count, expected));
  return expect;
}

function matchersOf(actual: unknown): Matchers {
  return {
    toBe: (expected) => assert.equal(actual, expected),
    toEqual: (expected) => assert.deepEqual(actual, expected),
    toBeTruthy: () => assert.ok(actual),
    toBeFalsy: () => assert.ok(!actual),
    toBeUndefined: () => assert.equal(actual, undefined),
    toBeNull: () => assert.equal(actual, null),
    toBeDefined: () => assert.notEqual(actual, undefined),
  };
}
