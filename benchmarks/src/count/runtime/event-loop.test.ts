import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';

// It replaces functions of node:fs, so it needs a process of its own.
const program = `
  import fs from 'node:fs';
  import { Agenda } from './agenda.ts';
  import { scheduleDiskWork } from './disk.ts';
  import { EventLoop } from './event-loop.ts';
  const agenda = new Agenda();
  scheduleDiskWork(agenda);
  const [, file] = process.argv;
  const countInFile = async () => {
    await fs.promises.writeFile(file, '0');
    for (let turn = 0; turn < 100; turn += 1)
      await fs.promises.writeFile(file, String(Number(await fs.promises.readFile(file, 'utf8')) + 1));
    return fs.promises.readFile(file, 'utf8');
  };
  console.log(await new EventLoop(agenda).finish(countInFile()), agenda.nowMs);`;

test('the clock waits for whole files to be read and written', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-test-'));
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '--eval', program, join(directory.path, 'number')],
    { cwd: import.meta.dirname, env: { ...process.env, FORCE_COLOR: '0', UV_THREADPOOL_SIZE: '1' } },
  );
  assert.equal(stdout.trim(), '100 0');
});
