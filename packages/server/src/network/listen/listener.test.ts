import assert from 'node:assert/strict';
import { link, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { Server } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { SystemClock } from '../../platform/system-clock.ts';
import { Listener } from './listener.ts';

const clock = new SystemClock();
const skip = process.platform === 'win32' && 'it needs Unix sockets';

async function listen(file: string): Promise<Listener> {
  return Listener.open({ urls: [`unix://${file}`], option: 'listen-client-urls', connectionsMax: 10, clock });
}

test('only a Unix socket of a killed process is replaced', { skip }, async (context) => {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-listener-'));
  context.after(async () => rm(directory, { recursive: true }));
  const [socket, left, document] = ['s', 'left', 'document'].map((name) => path.join(directory, name));
  assert.ok(socket !== undefined && left !== undefined && document !== undefined);

  const first = await listen(socket);
  assert.deepEqual(first.urls, [`unix://${socket}`]);
  await assert.rejects(listen(socket), { code: 'port-in-use' });
  // The second name stays when the socket is closed in order.
  await link(socket, left);
  await first.close(clock, 0);
  await (await listen(left)).close(clock, 0);

  await writeFile(document, 'kept');
  await assert.rejects(listen(document), { code: 'port-in-use' });
  assert.equal(await readFile(document, 'utf8'), 'kept');
});

test('[::] leaves the family to Node.js, which takes IPv4 on a kernel without IPv6', async (context) => {
  const { mock } = context.mock.method(Server.prototype, 'listen');
  const listener = await Listener.open({ urls: ['http://[::]:0'], option: 'any', connectionsMax: 10, clock });
  context.after(async () => listener.close(clock, 0));
  assert.deepEqual(mock.calls[0]?.arguments[0], { port: 0, exclusive: true });
  assert.match(listener.urls.join(), /^http:\/\/\[::\]:[1-9]\d*$/);
});
