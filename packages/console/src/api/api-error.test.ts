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

test('only a failure of the member or the network is transient', () => {
  assert.ok(new ApiError('m1 does not answer', 14).isTransient);
  assert.ok(new ApiError('etcdserver: too many requests', 8).isTransient);
  assert.ok(!new ApiError('quorate: the answer is too large; ask for less', 8).isTransient);
  assert.ok(!new ApiError('etcdserver: permission denied', 7).isTransient);
  assert.ok(!new ApiError('etcdserver: mvcc: required revision has been compacted', 11).isTransient);
});

test('a refusal at a quota names its prefix, which is empty for the store', () => {
  const messages = [
    'quorate: the write would exceed the quota of the prefix "a "b"/"',
    'etcdserver: mvcc: database space exceeded',
    'quorate: a cluster can have at most 1024 quotas; remove one',
  ];
  assert.deepEqual(
    messages.map((message) => new ApiError(message, 9).quotaPrefix),
    ['a "b"/', '', null],
  );
});
