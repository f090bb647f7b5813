import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileSystemError, freeBytes } from './engine-directory.ts';

test('a call that the permission model forbids is named as such', () => {
  const cause = Object.assign(new Error('fsync API is disabled'), { code: 'ERR_ACCESS_DENIED' });
  const { code, message } = fileSystemError(cause, '/data/state');
  assert.equal(code, 'failed');
  assert.match(message, /^the permission model .* for \/data\/state: .* \(fsync API is disabled\)$/);
});

const skip = process.platform !== 'linux' && 'needs /proc, which reports zero blocks as ramfs does';

test('a file system without a size is not taken for a full one', { skip }, () => {
  assert.equal(freeBytes('/proc'), Infinity);
});
