import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { callHost, hostSocketOf } from '@quorate/server/directory-sockets';
import { keepListening } from './shared-sockets.ts';

const service = 4321;

/** A data directory whose `sockets` is a link to the folder `target`. */
function setUp(context: TestContext) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  const [dataDir, link, target] = [
    join(folder, 'data'),
    join(folder, 'data/sockets'),
    join(folder, 'target'),
  ];
  for (const path of [dataDir, target]) fs.mkdirSync(path);
  fs.chmodSync(target, 0o755);
  fs.symlinkSync(target, link);
  return { dataDir, link, target };
}

/** Listens, checks that the socket answers, and resolves to the names in `target` at that time. */
async function listenOnce(dataDir: string, target: string): Promise<string[]> {
  await using _ = await keepListening(hostSocketOf(dataDir), null, (socket) => socket.destroy());
  const call = await callHost(dataDir);
  assert.equal(call.kind, 'connected');
  call.socket.destroy();
  return fs.readdirSync(target);
}

describe('a link at sockets', { skip: process.platform === 'win32' }, () => {
  const skip = process.geteuid?.() !== 0 && 'it needs root';

  test('is followed by the user who has made it, and stays', async (context) => {
    const { dataDir, link, target } = setUp(context);
    assert.deepEqual(await listenOnce(dataDir, target), ['host.sock']);
    assert.equal(fs.readlinkSync(link), target);
  });

  test("is followed by root to a folder of the store's owner", { skip }, async (context) => {
    const { dataDir, link, target } = setUp(context);
    for (const path of [dataDir, link, target]) fs.lchownSync(path, service, service);
    assert.deepEqual(await listenOnce(dataDir, target), ['host.sock']);
  });

  for (const owned of ['link', 'dataDir'] as const) {
    test(`is not followed by root to its own folder if another user owns ${owned}`, {
      skip,
    }, async (context) => {
      const paths = setUp(context);
      fs.lchownSync(paths[owned], service, service);
      assert.deepEqual(await listenOnce(paths.dataDir, paths.target), []);
      assert.equal(fs.statSync(paths.target).mode & 0o777, 0o755);
    });
  }
});
