import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError } from '@quorate/api';
import { errorStatus } from './grpc-status.ts';

test('a failure is told by number, text and outcome', () => {
  assert.deepEqual(errorStatus(new ApiError('unavailable', 'etcdserver: no leader', 'none')), {
    code: 14,
    message: 'etcdserver: no leader',
    metadata: ['quorate-outcome', 'none'],
  });
});
