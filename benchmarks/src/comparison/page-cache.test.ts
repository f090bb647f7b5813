import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fillPageCache } from './page-cache.ts';

test('the files of all members are read to their ends, except the Raft logs', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-page-cache-'));
  const sizes = { 'm1/state': 3_000_000, 'm1/log': 500, 'm2/member/snap': 7, 'm2/member/wal': 60 };
  for (const [folder, bytes] of Object.entries(sizes)) {
    await mkdir(join(directory.path, folder), { recursive: true });
    await writeFile(join(directory.path, folder, 'file'), new Uint8Array(bytes));
  }
  assert.equal(await fillPageCache(directory.path), 3_000_007);
});
