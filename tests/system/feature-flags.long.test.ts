import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from 'quorate';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

test('the program of the guide to feature flags follows a change', async () => {
  await using directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const [port = 0] = await freePorts(1);
  const endpoint = `127.0.0.1:${port}`;
  await using member = await openMember({
    dataDir: join(directory.path, 'data'),
    listenClientUrls: [`http://${endpoint}`],
  });
  await member.ready;
  const guide = new Guide('docs/guides/feature-flags.md', directory.path, { 2379: port });
  await writeFile(join(directory.path, 'flags.mjs'), guide.block('liveMap()'));
  await using program = guide.start('node --conditions=quorate-source flags.mjs');
  await program.prints(/^dark mode is off\n/);
  await guide.succeeds(`${guide.block('quorate put').trim().replace('npx ', '')} --endpoints ${endpoint}`);
  await program.prints(/dark mode is on\n/);
});
