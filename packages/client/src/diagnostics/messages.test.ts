import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBytes } from '../bytes.ts';
import { toIncrementRequest } from '../keys/operation.ts';
import { errorCodes, QuorateError } from '../quorate-error.ts';
import { sumOf } from '../transact/sum.ts';
import { toTracedError } from './messages.ts';

test('a traced error leaves out a message that quotes its key, and keeps any other', () => {
  const key = 'sessions/secret';
  assert.throws(
    () => sumOf(null, toIncrementRequest(toBytes(key), 2, { max: 1 })),
    (error) => toTracedError(error).message === errorCodes['out-of-bounds'].meaning,
  );
  assert.equal(toTracedError(new QuorateError('unavailable', 'no answer', { key })).message, 'no answer');
});
