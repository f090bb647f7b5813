import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { callHost, hostSocketOf } from '@quorate/server/directory-sockets';
import { explainNoHost } from './no-host.ts';

/** What a killed host leaves behind, with the id of a running process in `lock.pid`. */
function leftovers(context: TestContext, name: string): string {
  const root = fs.mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => fs.rmSync(root, { recursive: true }));
  const dataDir = join(root, name);
  fs.mkdirSync(join(dataDir, 'sockets'), { recursive: true });
  fs.writeFileSync(join(dataDir, 'lock'), '');
  fs.writeFileSync(join(dataDir, 'lock.pid'), `${process.pid}\n`);
  fs.writeFileSync(hostSocketOf(dataDir), '');
  return dataDir;
}

async function problemOf(dataDir: string): Promise<string> {
  const call = await callHost(dataDir);
  assert.equal(call.kind, 'nobody');
  return (await explainNoHost(dataDir, call.error)).problem;
}

test("a process that took the lock after a killed host is named, but not one with that host's id", async (context) => {
  const dataDir = leftovers(context, 'data');
  fs.utimesSync(hostSocketOf(dataDir), 200, 200);
  fs.utimesSync(join(dataDir, 'lock.pid'), 100, 100);
  assert.match(await problemOf(dataDir), /no process has the store open/);
  fs.utimesSync(join(dataDir, 'lock.pid'), 300, 300);
  assert.match(await problemOf(dataDir), /process \d+ has the store open, but does not share it/);
});

test('a user who may not enter a directory with a long path is told so', {
  skip: process.geteuid?.() !== 0 && 'it needs root',
}, async (context) => {
  const dataDir = leftovers(context, 'x'.repeat(150));
  process.seteuid?.(4321);
  try {
    assert.match(await problemOf(dataDir), /no permission to connect/);
  } finally {
    process.seteuid?.(0);
  }
});
