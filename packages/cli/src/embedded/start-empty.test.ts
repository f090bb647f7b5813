import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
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
    message: /call restoreMember\(options, \{ file: '.*\.snapshot', bumpRevision: .* \{ startEmpty: true \}$/,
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
