import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError, isAnswerTooLarge } from './api-error.ts';

test('a message loses the prefixes of the wire, and nothing else', () => {
  const messages = [
    'etcdserver: permission denied',
    'etcdserver: mvcc: database space exceeded',
    'mvcc: watcher range is empty',
    'quorate: could not defragment: the disk is full',
    'quorate: the write would exceed the quota of the prefix "quorate: "',
  ];
  assert.deepEqual(
    messages.map((message) => new ApiError(message, 9).message),
    [
      'permission denied',
      'database space exceeded',
      'watcher range is empty',
      'could not defragment: the disk is full',
      'the write would exceed the quota of the prefix "quorate: "',
    ],
  );
});

test('refusals are recognized by their messages as they come from the wire', () => {
  assert.ok(new ApiError('etcdserver: user name is empty', 3).isLoginNeeded);
  assert.ok(new ApiError('etcdserver: revision of auth store is old', 3).isLoginNeeded);
  assert.ok(isAnswerTooLarge(new ApiError('quorate: the answer is too large; ask for less', 8)));
  assert.match(new ApiError('etcdserver: too many members in cluster', 9).hint ?? '', /^Remove one first/);
});
