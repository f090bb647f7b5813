import assert from 'node:assert/strict';
import { on } from 'node:events';
import { mkdir, mkdtempDisposable, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { openMember, restoreMember } from './open-member.ts';

const patient = { timeoutMs: 120_000 };

test('a member does not start empty beside its snapshots, and a restore does not choose between two histories', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const saved = join(folder.path, 'saved');
  await mkdir(saved);
  const at = (name: string) => ({ dataDir: join(folder.path, name), engine: 'memory' }) as const;
  const watching = (name: string) => ({ ...at(name), settings: { 'backup-dir': saved } });
  {
    await using member = await openMember(at('unused'));
    await member.ready;
    await member.saveBackup(join(saved, 'unused.snapshot'));
  }
  {
    await using member = await openMember(watching('lost'));
    await member.client.put('color', 'blue', patient);
    await member.saveBackup(join(saved, 'blue.snapshot'));
  }
  await assert.rejects(openMember(watching('new')), {
    code: 'backup-exists',
    message: /call restoreMember\(options, \{ file: '.*\.snapshot' \}\) .* \{ startEmpty: true \}$/,
  });
  await restoreMember(at('new'), { file: saved, bumpRevision: 10 });
  {
    await using member = await openMember(at('new'));
    assert.equal((await member.client.get('color', patient))?.text(), 'blue');
  }
  {
    await using member = await openMember({ ...watching('empty'), startEmpty: true });
    assert.equal((await member.client.put('color', 'red', patient)).revision, 2);
    await member.saveBackup(join(saved, 'red.snapshot'));
  }
  await assert.rejects(restoreMember(at('mixed'), { file: saved }), /is of another history/);
});

for (const more of [{}, { shared: true }, { shared: true, thread: true }] as const) {
  test(`with ${JSON.stringify(more)}, an empty member says that it waits for its bucket, until it is cancelled`, {
    skip: process.platform === 'win32' && 'it needs a symbolic link',
  }, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
    // A link to itself fails every search.
    const bucket = join(folder.path, 'bucket');
    await symlink(bucket, bucket);
    const options = { dataDir: join(folder.path, 'data'), backupUrl: pathToFileURL(bucket).href, ...more };
    const warnings = on(process, 'warning');
    const cancel = new AbortController();
    const refused = assert.rejects(openMember({ ...options, signal: cancel.signal }), {
      code: 'start-cancelled',
    });
    for await (const [{ code, message }] of warnings) {
      if (code !== 'QUORATE_WAITING') continue;
      assert.match(message, /must see whether .* has a backup .* \{ startEmpty: true \}$/);
      break;
    }
    cancel.abort();
    await refused;
    await using member = await openMember({ ...options, startEmpty: true });
    assert.equal((await member.client.put('color', 'red', patient)).revision, 2);
  });
}
