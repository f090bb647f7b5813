import assert from 'node:assert/strict';
import { chmod, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { createLogger } from '../../observability/logging/create-logger.ts';
import { StandingWarnings } from '../../observability/logging/standing-warnings.ts';
import { watchSecretMode } from './secret-mode.ts';

const posix = process.platform === 'win32' ? 0 : 1;

for (const [what, folder, before, after, expected] of [
  ['until its mode is corrected', 'etc', 0o644, 0o640, [posix, 0]],
  ['if it becomes so later', 'etc', 0o600, 0o604, [0, posix]],
  ['except in a volume of Kubernetes', '..2026_01_02_03_04_05.678', 0o644, 0o644, [0, 0]],
] as const) {
  test(`a secret that everybody can read is reported ${what}`, async (context) => {
    const directory = await mkdtemp(join(tmpdir(), 'quorate-secret-'));
    context.after(async () => rm(directory, { recursive: true }));
    await mkdir(join(directory, folder));
    await symlink(join(directory, folder), join(directory, 'link'), 'junction');
    const file = join(directory, 'link', 'secret');
    await writeFile(file, '');
    await chmod(file, before);
    const clock = new ManualClock();
    const warnings = new StandingWarnings(clock);
    const log = createLogger({ name: 'a', logLevel: 'error', logFormat: 'json' }, process.stderr);
    const stop = await watchSecretMode({ file }, clock, warnings.observe(log));
    const atStart = warnings.list().length;
    await chmod(file, after);
    await clock.advance(10_000);
    await stop();
    assert.deepEqual([atStart, warnings.list().length], expected);
    assert.equal(clock.pendingTimers, 0);
  });
}
