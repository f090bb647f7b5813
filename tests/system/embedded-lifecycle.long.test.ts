/** Follows the guide to the life of an embedded service, with a loopback address for each host. */
import assert from 'node:assert/strict';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const skip = process.platform !== 'linux' && 'needs several loopback addresses';

test('an embedded service keeps its count while it grows, restarts and shrinks', { skip }, async () =>
  followGuide({ restartsEarly: false }),
);

test('an embedded service grows although its first member restarts meanwhile', { skip }, async () =>
  followGuide({ restartsEarly: true }),
);

async function followGuide({ restartsEarly }: { readonly restartsEarly: boolean }): Promise<void> {
  await using directory = await TemporaryDirectory.create();
  await using processes = new AsyncDisposableStack();
  const [client = 0, peer = 0, web = 0] = await freePorts(3);
  const ports = { 2379: client, 2380: peer, 8080: web };
  const guide = new Guide('docs/guides/embedded-lifecycle.md', directory.path, ports);
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  await writeFile(join(directory.path, 'service.mjs'), guide.block('createServer'));
  const run = (block: string) => guide.succeeds(block.replaceAll('10.0.0.', '127.0.0.').replace('npx ', ''));
  const urlOf = (name: string) => `http://127.0.0.${'abc'.indexOf(name) + 1}:${web}`;
  let visits = 0;
  const visit = async (name: string) => {
    const count = await eventually(`${name} counts a visit`, async () => {
      const response = await fetch(urlOf(name));
      assert.equal(response.status, 200);
      return Number(await response.text());
    });
    assert.ok(count > visits, `${count} follows ${visits}`);
    visits = count;
  };
  const launch = (name: string) =>
    processes.use(
      guide.start(`env DATA_DIR="$PWD/${name}" node --conditions=quorate-source service.mjs ${name}`),
    );
  const start = async (name: string, service = launch(name)) => {
    await service.prints(/ready to serve/);
    await eventually(`${name} is ready`, async () => assert.ok((await fetch(`${urlOf(name)}/ready`)).ok));
    await visit(name);
    return service;
  };

  await run(guide.block('secret create'));
  let first = await start('a');
  await run(guide.block('10.0.0.3'));
  if (restartsEarly) {
    await first.stop();
    first = launch('a');
    await first.prints(/has run alone, and waits .*127\.0\.0\.2/);
  }
  const others = { b: launch('b'), c: launch('c') };
  await start('b', others.b);
  await start('c', others.c);
  await visit('a');
  if (restartsEarly) return;

  await run(guide.block('safe-to-stop'));
  await first.stop();
  await first.prints(/a has shut down/);
  await visit('b');
  await start('a');

  for (const name of ['c', 'b'] as const) {
    await run(guide.block('member remove').replace('remove c', `remove ${name}`));
    await others[name].prints(/Error: .*removed/);
  }
  await visit('a');
}
