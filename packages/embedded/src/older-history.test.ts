import assert from 'node:assert/strict';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { OpenMemberOptions } from './member-options.ts';
import { openMember, restoreMember, restoreMemberAt } from './open-member.ts';

type More = Partial<OpenMemberOptions>;
type Kind = 'backup-url' | 'backup-dir';

const patient = { timeoutMs: 120_000 };

/** A store with a backup, which is then lost. */
async function lostStore(context: TestContext, kind: Kind) {
  const root = mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => rmSync(root, { recursive: true }));
  const [dataDir, saved] = [join(root, 'data'), join(root, 'saved')];
  const backupIn = (folder: string, option: Kind = kind): More => {
    mkdirSync(folder, { recursive: true });
    return { settings: { [option]: option === 'backup-url' ? pathToFileURL(folder).href : folder } };
  };
  const backup = backupIn(saved);
  const open = async (more: More) => openMember({ dataDir, engine: 'memory', ...more });
  /** Counts one more start of this history, and resolves to the count. */
  const run = async (more: More, isDone = () => true): Promise<number> => {
    await using member = await open(more);
    await member.client.increment('count', 1, patient);
    while (!isDone()) await sleep(10);
    return Number((await member.client.get('count', patient))?.text());
  };
  const hasSnapshot = () =>
    readdirSync(saved, { recursive: true, encoding: 'utf8' }).some((name) => name.endsWith('.snapshot'));
  await run({});
  await run(backup, hasSnapshot);
  await run(backup);
  rmSync(dataDir, { recursive: true });
  const restore = async () =>
    kind === 'backup-url'
      ? restoreMemberAt({ dataDir }, { url: pathToFileURL(saved).href })
      : restoreMember({ dataDir }, { file: saved });
  return { root, dataDir, backup, backupIn, open, run, restore };
}

const refusal = {
  code: 'backup-exists',
  message:
    /created without .* gives up the data .* call restoreMember.* keep the data .* choose another .* \{ startEmpty: true \}/,
};

for (const kind of ['backup-url', 'backup-dir'] as const) {
  test(`a store that was created anew without ${kind} is refused there, until it is restored`, async (context) => {
    const { dataDir, backup, open, run, restore } = await lostStore(context, kind);
    await (await open({})).close();
    await assert.rejects(open(backup), refusal);
    assert.equal(await run({}), 1);
    await assert.rejects(open(backup), refusal);
    renameSync(dataDir, `${dataDir}.old`);
    await restore();
    await run({});
    assert((await run(backup)) > 2);
  });

  test(`startEmpty and another ${kind} keep the data of such a store`, async (context) => {
    const { root, dataDir, backup, backupIn, run } = await lostStore(context, kind);
    for (const way of [backupIn(join(root, 'other')), { ...backup, startEmpty: true }]) {
      await run({});
      assert.equal(await run(way), 2);
      assert.equal(await run({ ...way, startEmpty: false }), 3);
      rmSync(dataDir, { recursive: true });
    }
  });

  test(`a store that was created with only the other kind of backup is refused by ${kind}`, async (context) => {
    const { root, backup, backupIn, open, run } = await lostStore(context, kind);
    await run(backupIn(join(root, 'other'), kind === 'backup-url' ? 'backup-dir' : 'backup-url'));
    await assert.rejects(open(backup), refusal);
  });

  test(`${kind} refuses no store of release 1.1.0, of another cluster, or that was empty on purpose`, async (context) => {
    const { dataDir, backup, run } = await lostStore(context, kind);
    await run({});
    const path = join(dataDir, 'identity.json');
    writeFileSync(
      path,
      JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), createdWithout: undefined }),
    );
    assert.equal(await run(backup), 2);
    rmSync(dataDir, { recursive: true });
    await run({ startEmpty: true });
    assert.equal(await run(backup), 2);
    rmSync(dataDir, { recursive: true });
    const token = { 'initial-cluster-token': 'other' };
    await run({ settings: token });
    assert.equal(await run({ settings: { ...backup.settings, ...token } }), 2);
  });
}

for (const thread of [false, true]) {
  test(`with thread: ${thread}, a process with the backup does not share such a store, whose host keeps serving`, async (context) => {
    const { backup, open, run } = await lostStore(context, 'backup-url');
    await using script = await open({ shared: true });
    await script.client.increment('count', 1, patient);
    await assert.rejects(open({ ...backup, shared: true, thread }), refusal);
    assert.equal(await run({ shared: true }), 2);
    assert.equal(await run({ ...backup, shared: true, thread, startEmpty: true }), 3);
  });
}
