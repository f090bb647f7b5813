import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { writeGroups } from './shared-process.ts';

test('a group fails if one of its files exits early, also with 0', async () => {
  await using directory = await TemporaryDirectory.create();
  const [passes = '', exits = ''] = ['', 'process.exit(0)'].map((end, index) => {
    const file = join(directory.path, `${index}.mjs`);
    const body = `await new Promise((resolve) => setTimeout(resolve, 20)); ${end}`;
    writeFileSync(file, `import { test } from 'node:test'; test('it', async () => { ${body} });`);
    return file;
  });
  const groups = writeGroups([[passes], [exits, passes], [passes, exits]], join(directory.path, 'groups'));
  assert.deepEqual(
    groups.map((group) => spawnSync(process.execPath, [group]).status),
    [0, 1, 1],
  );
});
