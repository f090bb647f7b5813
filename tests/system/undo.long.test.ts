/** Runs the guide's commands for `quorate undo`. */
import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { newChainName, objectName } from '@quorate/backup';
import { openBackupReader } from '@quorate/backup/node';
import { QuorateClient } from '@quorate/client';
import { eventually } from './harness/eventually.ts';
import { freePortRange } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

test('undo a mistake', async () => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(2);
  const guide = new Guide('docs/operating/undo.md', directory.path);
  const [byTime, dryRun, history, fromBackup] = guide.blocks(
    'config/ --to "10m ago"',
    '--to 3 --dry-run',
    'history config/size',
    '--to 6 --backup-url',
  );
  const here = (text: string): string => text.replace('/var/backups/quorate', `${directory.path}/backups`);
  const urls = `--listen-client-urls http://127.0.0.1:${base} --listen-peer-urls http://127.0.0.1:${base + 1}`;
  await using member = guide.start(`quorate serve --data-dir n1 ${urls}`);
  guide.useEndpoint(`127.0.0.1:${base}`);
  await using client = new QuorateClient({ endpoints: `127.0.0.1:${base}`, timeoutMs: 120_000 });
  await eventually('the member serves', () => client.count({ prefix: '' }));
  await client.put('config/color', 'blue');
  await client.put('config/size', '10');
  const values = () => Array.fromAsync(client.range({ prefix: '' }), (entry) => entry.text());
  const isBack = async (): Promise<void> => assert.deepEqual(await values(), ['blue', '10']);
  // Each run moves the time back by the delay of the member's answer, so the time must not be right after the puts.
  await sleep(2000);
  let time = '';
  await eventually('the time has the revision', async () => {
    time = new Date().toISOString();
    assert.match(await guide.succeeds(`quorate undo --all --to ${time} --dry-run`), /to revision 3,/);
  });
  await client.deleteRange({ prefix: 'config/' });

  assert.match(await guide.succeeds(history), /^REVISION +TIME +VERSION +VALUE\n4 .* deleted\n3 .* 1 +10\n$/);
  assert.equal(JSON.parse(await guide.succeeds(dryRun)).counts.create, 2);
  await guide.succeeds(`${byTime.trim().replace('10m ago', time)} --yes`);
  await isBack();

  await client.put('other', 'key');
  const { index } = JSON.parse(await guide.succeeds('quorate snapshot save file --json'));
  const file = await readFile(join(directory.path, 'file'));
  const { clusterId } = await client.status(`127.0.0.1:${base}`);
  const wallMs = Date.now() - 3_600_000;
  const save = async (folder: string, id: bigint): Promise<string> => {
    const point = { index, revision: 6, wallMs, link: 0 };
    const name = objectName({ kind: 'snapshot', clusterId: id, chain: newChainName(wallMs, 1), ...point });
    const url = pathToFileURL(join(directory.path, folder)).href;
    await mkdir(new URL(url), { recursive: true });
    const { bucket, sealer } = (await openBackupReader({ url })).source;
    await bucket.create(name, sealer.seal(name, file));
    return url;
  };
  const [url, foreign] = [await save('backups', clusterId), await save('foreign', 0xabcn)];
  await client.deleteRange({ prefix: '' });
  await client.compact(7);
  const refused = await guide.run(`quorate undo --all --to 6 --backup-url ${foreign} --yes`);
  assert.match(refused.stderr, /the backup is of cluster abc, and this cluster is.*--cluster abc\./);
  await save('backups', 0xabcn);
  const tooEarly = await guide.run(`quorate undo --all --to 5 --backup-url ${url} --yes`);
  assert.match(tooEarly.stderr, /before the oldest backup.*name it with --cluster abc\./s);
  const tenMinutes = await guide.succeeds(`${byTime.trim()} --backup-url ${url} --dry-run`);
  assert.match(
    tenMinutes,
    /back to revision 6, as of .*, read from the backup\n.* s before the time asked for/,
  );
  assert.match(await guide.succeeds(here(fromBackup)), /read from the backup/);
  await isBack();

  await member[Symbol.asyncDispose]();
  await inOtherTimelines(guide, `127.0.0.1:${base}`, urls, here(fromBackup));
});

/** The cluster is bootstrapped again, with the same id. A client stays with one timeline, so each gets a new one. */
async function inOtherTimelines(guide: Guide, endpoints: string, urls: string, fromBackup: string) {
  await using bootstrapped = guide.start(`quorate serve --data-dir again ${urls}`);
  await using second = new QuorateClient({ endpoints, timeoutMs: 120_000 });
  await eventually('the member serves', () => second.count({ prefix: '' }));
  assert.match((await guide.run(fromBackup.replace('--to 6', '--to "10m ago"'))).stderr, /only at 1/);
  for (let count = 0; count < 7; count += 1) await second.put('other', 'history');
  await second.compact(8);
  assert.match((await guide.run(fromBackup)).stderr, /the backup contradicts the cluster: other/);

  // The revision of a cluster that is named is not this cluster's, though this has one of that number.
  await bootstrapped[Symbol.asyncDispose]();
  await using _third = guide.start(`quorate serve --data-dir third ${urls}`);
  await using client = new QuorateClient({ endpoints, timeoutMs: 120_000 });
  await eventually('the member serves', () => client.count({ prefix: '' }));
  for (let count = 0; count < 7; count += 1) await client.put('config/color', 'red');
  assert.match(
    (await guide.run('quorate undo --all --to 6 --cluster abc --yes')).stderr,
    /only a backup has/,
  );
  await guide.succeeds(`${fromBackup.trim()} --cluster abc`);
  assert.equal((await client.get('config/color'))?.text(), 'blue');
}
