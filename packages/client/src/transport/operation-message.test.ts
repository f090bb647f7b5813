import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OperationMethod } from '@quorate/protocol';
import { OperationMessage } from './operation-message.ts';

const put = {
  path: '',
  body: new Uint8Array(),
  signal: undefined,
  session: null,
  operation: OperationMethod.PUT,
};

/** Offers a put with each timeout to one message, and returns the timeouts that it takes. */
function taken(timeoutsMs: readonly number[]): number[] {
  const message = new OperationMessage();
  return timeoutsMs.filter((timeoutMs, id) => {
    const isTaken = message.takes({ ...put, timeoutMs });
    if (isTaken) message.add(id, { ...put, timeoutMs });
    return isTaken;
  });
}

test('no operation loses more than half of its time to the others in its message, in any order', () => {
  assert.deepEqual(taken([4_000, 3_000, 2_000, 1_500, 1_000]), [4_000, 3_000, 2_000]);
  assert.deepEqual(taken([1_000, 1_500, 2_000, 3_000, 4_000]), [1_000, 1_500, 2_000]);
  assert.deepEqual(taken([2_000, 4_000, 1_000]), [2_000, 4_000]);
});
