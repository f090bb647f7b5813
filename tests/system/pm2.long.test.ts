/** Follows the guide's recipe for PM2's cluster mode, with the installed package. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { installInto, packPackage } from './harness/installed-package.ts';
import { withLongTimeout } from './harness/shared-counter.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

type Worker = { readonly pid: number; readonly pm2_env: { readonly status: string } };

/** Each request has a connection of its own, so that the workers take turns. Resolves to the count of visits. */
async function visit(port: number): Promise<number> {
  const request = get({ host: '127.0.0.1', port, agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  assert.equal(response.statusCode, 200);
  return Number(await text(response));
}

test('pm2 reload replaces all workers of a shared store, and each request counts exactly once', async () => {
  await using directory = await TemporaryDirectory.create();
  const { path } = directory;
  await installInto(path, ['--omit=optional', '--ignore-scripts', await packPackage(path), 'pm2@7.0.4']);
  const [port = 0] = await freePorts(1);
  const guide = new Guide('docs/guides/embedded-deployment.md', path, { 8080: port });
  const [program, commands] = guide.blocks('member.failed', 'pm2 start');
  await writeFile(join(path, 'web.mjs'), withLongTimeout(program));
  const [exported = '', start = '', reload = '', read = ''] = commands.split('\n');
  // The daemon is this test's own. The last two variables keep PM2 from asking its makers for a newer version.
  const variables = `PATH="$PWD/node_modules/.bin:$PATH" PM2_HOME="$PWD/pm2" PM2_DISCRETE_MODE=1 PM2_DISABLE_VERSION_CHECK=1`;
  const run = async (command: string): Promise<string> =>
    guide.succeeds(`export ${variables}\n${exported.replace('~', '"$PWD"')}\n${command}`);
  const workers = async (): Promise<Worker[]> => JSON.parse(await run('pm2 jlist')) as Worker[];
  await using daemon = new AsyncDisposableStack();
  daemon.defer(async () => void (await run('pm2 kill')));

  // On a busy machine, PM2 must not give up on a worker that is starting or stopping.
  await run(start.replaceAll(/-timeout \d+/g, '-timeout 240000'));
  const visits = [await eventually('a worker listens', async () => visit(port))];
  const oldPids = (await workers()).map(({ pid }) => pid);
  assert.equal(oldPids.length, 4);

  const reloaded = new AbortController();
  const keepVisiting = async (): Promise<void> => {
    while (!reloaded.signal.aborted) visits.push(await visit(port));
  };
  const reloading = run(reload).finally(() => reloaded.abort());
  const results = await Promise.allSettled([reloading, keepVisiting(), keepVisiting()]);
  assert.deepEqual(
    results.filter(({ status }) => status === 'rejected'),
    [],
  );
  visits.push(await visit(port));

  assert.deepEqual(
    visits.toSorted((a, b) => a - b),
    visits.map((_, index) => index + 1),
  );
  assert.deepEqual(
    (await workers()).map(({ pid, pm2_env }) => [pm2_env.status, oldPids.includes(pid)]),
    oldPids.map(() => ['online', false]),
  );
  assert.equal(await run(`${read} --timeout 2m`), String(visits.length));
  assert.equal(await run('cat pm2/logs/web-error*.log'), '');
});
