import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type DirectoryIdentity, identifyDirectory, isSameDirectory } from './directory-identity.ts';

/** Makes a data directory that has changed since its birth, like any that is in use. */
async function create(dataDir: string): Promise<DirectoryIdentity> {
  fs.mkdirSync(dataDir);
  fs.writeFileSync(join(dataDir, 'lock'), '');
  // The times of files advance in steps.
  const changedNs = (): bigint => fs.statSync(dataDir, { bigint: true }).ctimeNs;
  for (const before = changedNs(); changedNs() === before; await sleep(1)) fs.utimesSync(dataDir, 1, 1);
  const identity = await identifyDirectory(dataDir);
  assert.ok(identity !== null);
  return identity;
}

function newPath(context: TestContext): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  return join(folder, 'data');
}

test('a replaced directory is another one, although its lock has the inode of the old lock', {
  skip: process.platform !== 'linux' && 'only Linux reuses inodes',
}, async (context) => {
  const dataDir = newPath(context);
  const old = await create(dataDir);
  const { birthtimeNs, ctimeNs } = fs.statSync(dataDir, { bigint: true });
  if (birthtimeNs === 0n || birthtimeNs === ctimeNs) return context.skip('it needs times of birth');
  assert.equal(await isSameDirectory(dataDir, old), true);
  fs.rmSync(dataDir, { recursive: true });
  // No test can make the file system reuse an inode, so the old identity gets the new one.
  const { file } = await create(dataDir);
  assert.equal(await isSameDirectory(dataDir, { ...old, file }), false);
  assert.equal(await isSameDirectory(dataDir, { ...old, file, knowsBirth: false }), false);
});
