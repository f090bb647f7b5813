import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toStorageError } from './storage-error.ts';

test('a call that the permission model forbids is not blamed on the disk', () => {
  const cause = Object.assign(new Error('fsync API is disabled'), { code: 'ERR_ACCESS_DENIED' });
  const { code, message } = toStorageError(cause, 'creating', '/backups/saved');
  assert.equal(code, 'disk-failed');
  assert.match(
    message,
    /^the permission model of Node\.js forbids a call while creating \/backups\/saved: allow .* \(fsync API is disabled\)$/,
  );
});
