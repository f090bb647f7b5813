import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { OpenMemberOptions } from './member-options.ts';
import { openMember, restoreMember, restoreMemberAt } from './open-member.ts';

type More = Partial<OpenMemberOptions>;

/** A store with a backup, which is then lost. */
async function lostStore(context: TestContext, kind: 'backup-url' | 'backup-dir') {
  const root = mkdtempSync(join(tmpdir(), 'quorate-'));
  const [dataDir, saved] = [join(root, 'data'), join(root, 'saved')];
  mkdirSync(saved);
  const warnings: string[] = [];
  const listener = ({ message }: Error) => void (message.includes('new history') && warnings.push(message));
  process.on('warning', listener);
  context.after(() => {
    process.off('warning', listener);
    rmSync(root, { recursive: true });
  });
  const url = pathToFileURL(saved).href;
  const backup: More = { settings: { [kind]: kind === 'backup-url' ? url : saved } };
  const run = async (more: More, isDone = () => true) => {
    await using member = await openMember({ dataDir, engine: 'memory', ...more });
    await member.client.increment('count', 1, { timeoutMs: 120_000 });
    while (!isDone()) await sleep(10);
    await member.close();
    await setImmediate();
  };
  const hasSnapshot = () =>
    readdirSync(saved, { recursive: true, encoding: 'utf8' }).some((name) => name.endsWith('.snapshot'));
  await run({});
  await run(backup, hasSnapshot);
  await run(backup);
  rmSync(dataDir, { recursive: true });
  const restore = async () =>
    kind === 'backup-url'
      ? restoreMemberAt({ dataDir }, { url })
      : restoreMember({ dataDir }, { file: saved });
  return { dataDir, saved, backup, warnings, run, restore };
}

for (const kind of ['backup-url', 'backup-dir'] as const) {
  test(`a store that was created anew without ${kind} warns once of the older history there`, async (context) => {
    const { backup, warnings, run } = await lostStore(context, kind);
    await run({});
    await run(backup, () => warnings.length > 0);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /begins to back up a new history beside an older one: .* backup of cluster/);
    // A process emits each warning only once, so the restart needs a logger.
    const note = (line: string) => void (line.includes('new history') && warnings.push(line));
    await run({ ...backup, logger: { info: note, warn: note, error: note } });
    assert.equal(warnings.length, 1);
  });

  test(`${kind} gives no such warning after startEmpty, after a restore, or to another cluster`, async (context) => {
    const { dataDir, backup, warnings, run, restore } = await lostStore(context, kind);
    await restore();
    await run({});
    await run(backup);
    rmSync(dataDir, { recursive: true });
    await run({ startEmpty: true });
    await run(backup);
    rmSync(dataDir, { recursive: true });
    const token = { 'initial-cluster-token': 'other' };
    await run({ settings: token });
    await run({ settings: { ...backup.settings, ...token } });
    assert.deepEqual(warnings, []);
  });
}

test('a failed search of the bucket for an older history gives a warning, because it is not repeated', {
  skip: process.platform === 'win32' && 'it needs a symbolic link',
}, async (context) => {
  const { saved, backup, warnings, run } = await lostStore(context, 'backup-url');
  await run({});
  const loop = join(saved, 'restores');
  symlinkSync(loop, loop);
  await run(backup);
  assert.match(warnings.join(), /new history, and could not look for an older one/);
});
