import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileSystemError } from './engine-directory.ts';

test('a call that the permission model forbids is named as such', () => {
  const cause = Object.assign(new Error('fsync API is disabled'), { code: 'ERR_ACCESS_DENIED' });
  const { code, message } = fileSystemError(cause, '/data/state');
  assert.equal(code, 'failed');
  assert.match(message, /^the permission model .* for \/data\/state: .* \(fsync API is disabled\)$/);
});
