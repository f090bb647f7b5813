import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskError } from './testing/memory-disk.ts';
import { flushIfSupported, retryWhileInUse } from './windows-rules.ts';

/** An operation that fails with these codes, one for each attempt, and then succeeds. */
function failing(codes: string[]): () => Promise<void> {
  return async () => {
    const code = codes.shift();
    if (code !== undefined) throw diskError(code, 'file');
  };
}

const noPause = async (): Promise<void> => undefined;

test('a file that another program has open for a moment is changed after that', async () => {
  const codes = ['EPERM', 'EBUSY', 'EACCES'];
  await retryWhileInUse(failing(codes), noPause);
  assert.deepEqual(codes, []);
});

test('a file that stays in use is an error after a limited time', async () => {
  let pausedMs = 0;
  const change = failing(Array.from({ length: 100 }, () => 'EPERM'));
  const retried = retryWhileInUse(change, async (ms) => {
    pausedMs += ms;
  });
  await assert.rejects(retried, { code: 'EPERM' });
  assert.equal(pausedMs, 2550);
});

test('other errors are not retried', async () => {
  await assert.rejects(retryWhileInUse(failing(['ENOENT']), noPause), { code: 'ENOENT' });
});

test('a file system may lack the flush of directories, but a flush that fails is an error', async () => {
  await flushIfSupported({ sync: failing(['EISDIR']) });
  for (const code of ['EIO', 'EPERM', 'ENOSPC']) {
    await assert.rejects(flushIfSupported({ sync: failing([code]) }), { code });
  }
});
