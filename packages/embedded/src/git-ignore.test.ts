import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from './index.ts';

for (const shared of [false, true]) {
  test(`Git ignores the directory of a${shared ? ' shared' : ''} member, unless it existed`, async () => {
    using project = mkdtempDisposableSync(join(tmpdir(), 'quorate-'));
    const [created, existing] = [join(project.path, 'data', 'a'), join(project.path, 'b')];
    mkdirSync(existing);
    for (const dataDir of [created, existing]) await (await openMember({ dataDir, shared })).close();
    assert.equal(readFileSync(join(created, '.gitignore'), 'utf8'), '*\n');
    assert(!existsSync(join(existing, '.gitignore')));
  });
}
