import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

for (const name of ['forceExit', 'exitIfHung']) {
  test(`${name} ends a process whose disk hangs, with its code`, {
    skip: process.platform === 'win32',
  }, (context) => {
    const cwd = mkdtempSync(join(tmpdir(), 'quorate-exit-'));
    context.after(() => rmSync(cwd, { recursive: true }));
    // Opening a pipe without a writer blocks a thread, as a dead mount does.
    execFileSync('mkfifo', ['pipe'], { cwd });
    const program = `
      import { open } from 'node:fs/promises';
      import { ${name} } from ${JSON.stringify(import.meta.resolve('./force-exit.ts'))};
      open('pipe');
      ${name}(7);`;
    const options = { cwd, timeout: 60_000, killSignal: 'SIGKILL' } as const;
    const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], options);
    assert.equal(status, 7, String(stderr));
  });
}
