import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { QuorateClient } from '@quorate/client';
import type { RunningCommand } from '../compatibility/harness/running-command.ts';
import { BackgroundWriter } from './harness/background-writer.ts';
import { missingCommand } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { backedUp } from './harness/small-backup.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs } from './harness/test-cluster.ts';

const isShort = process.env['QUORATE_TEST_SHORT'] === '1';
const initialMembers = [1, 2, 3];
const hostOf = (number: number): string => `127.0.0.${number}`;

/** Each host is an address of loopback and a directory. Each test continues with the cluster of the one before, under load. */
describe('the cluster of the guide', { skip: process.platform !== 'linux' }, () => {
  const parts = new AsyncDisposableStack();
  const running = new Map<number, RunningCommand>();
  let path: string;
  let port: number;
  let guide: Guide;
  let client: QuorateClient;
  let writer: BackgroundWriter;

  before(async () => {
    path = parts.use(await TemporaryDirectory.create()).path;
    port = await freePortRange(2);
    guide = new Guide('docs/operating/running.md', path, { 2379: port, 2380: port + 1 });
    guide.useEndpoint(`${hostOf(1)}:${port}`);
    for (const name of ['backups', ...[...initialMembers, 4, 5].map(hostOf)]) await mkdir(join(path, name));
  });
  after(async () => parts.disposeAsync());

  const localized = (block: string): string =>
    block
      .trim()
      .replace(/([abc])\.example/g, (_, letter: string) => hostOf(' abc'.indexOf(letter)))
      .replace('/mnt/backups/quorate', join(path, 'backups'));
  const dataOf = (number: number): string => join(path, hostOf(number), 'data');
  const certify = 'quorate certs create --client app --overwrite --cluster-secret-file cluster.secret';
  const distribute =
    'for host in 127.*; do cp cluster.secret $host/new; mv $host/new $host/cluster.secret; done';

  function serve(number: number, variables = ''): void {
    const own = number > 3 ? `n${number}=https://${hostOf(number)}:${port + 1},` : '';
    const command = localized(guide.block('quorate serve')).replace('n1=', `${own}n1=`);
    const line = `env -C ${hostOf(number)} ${variables} ${command} --name n${number} --data-dir data`;
    running.set(number, parts.use(guide.start(line)));
  }

  function connect(directory: string | null): QuorateClient {
    const own =
      directory === null
        ? {}
        : { cert: join(path, directory, 'app.crt'), key: join(path, directory, 'app.key') };
    const endpoints = initialMembers.map((number) => `${hostOf(number)}:${port}`);
    const tls = { ca: join(path, 'certs/ca.crt'), ...own };
    return parts.use(new QuorateClient({ endpoints, tls, timeoutMs: requestTimeoutMs }));
  }

  /** Waits until exactly the running members vote and serve, and none has the id `gone`. */
  async function settled(gone?: bigint): Promise<void> {
    for (const member of running.values()) await member.prints(/ready to serve/);
    await eventually('all members vote', async () => {
      const names = (await client.members()).map(({ id, name, isLearner }) =>
        isLearner || id === gone ? '' : name,
      );
      assert.deepEqual(
        names.sort(),
        [...running.keys()].map((number) => `n${number}`),
      );
    });
    await writer.progress(10);
  }

  async function returnsAfter(number: number, harm: () => Promise<void>): Promise<void> {
    const old = (await client.members()).find(({ name }) => name === `n${number}`);
    await running.get(number)?.stop();
    await harm();
    serve(number);
    await settled(old?.id);
  }

  test('is bootstrapped and backed up with five commands', async () => {
    const scp = 'scp() { cp "$1" "$2" "$3" "${4%:}"; }';
    await guide.succeeds(`${scp}\n${localized(guide.block('secret create'))}\n${certify}`);
    for (const number of initialMembers) serve(number);
    client = connect('certs');
    writer = new BackgroundWriter(client, 'load', 1);
    await settled();
    // On a busy machine, other checks warn of slow disks and peers.
    await eventually('doctor approves of the backup', async () => {
      const { stdout } = await guide.run(localized(guide.block('quorate doctor')));
      for (const check of ['quorum', 'identity', 'backup'])
        assert.match(stdout, new RegExp(`^${check} +ok`, 'm'));
    });
  });

  test('refuses clients without a certificate, and those of another secret', async () => {
    await guide.succeeds(`mkdir other; cd other; quorate secret create cluster.secret; ${certify}`);
    for (const directory of [null, 'other/certs']) {
      const refused = connect(directory);
      await eventually('the member refuses', () =>
        assert.rejects(refused.status(`${hostOf(1)}:${port}`), { code: 'certificate-required' }),
      );
    }
  });

  test('takes back each member whose disk was wiped', async () => {
    for (const number of isShort ? [1] : initialMembers)
      await returnsAfter(number, () => rm(dataOf(number), { recursive: true }));
  });

  test('takes back a member whose log is damaged', async () => {
    await returnsAfter(2, async () => {
      const log = join(dataOf(2), 'log');
      for (const name of await readdir(log))
        await writeFile(join(log, name), (await readFile(join(log, name))).fill(0x55, 100, 300));
    });
  });

  test('grows', async () => {
    for (const number of isShort ? [4] : [4, 5]) {
      await guide.succeeds(`cp cluster.secret backup.key ${hostOf(number)}`);
      serve(number);
    }
    await settled();
  });

  // Members take up to ten seconds to notice each step.
  test('rotates its secret', async () => {
    for (const step of ['add', 'switch', 'finish']) {
      for (const member of running.values()) member.output = '';
      await guide.succeeds(`quorate secret rotate ${step} cluster.secret\n${distribute}`);
      for (const member of running.values()) await member.prints(/new connections use the new content/);
      if (step === 'add') await guide.succeeds(certify);
      await writer.progress(10);
    }
  });

  test('has lost no write', async () => {
    await writer.stop();
    writer.assertContained(await content(''));
  });

  test('is restored on one host after it has lost all disks', async () => {
    const { revision } = await client.put('last', 'write');
    await backedUp(pathToFileURL(join(path, 'backups')).href, revision);
    for (const [number, member] of running) {
      await member[Symbol.asyncDispose]();
      await rm(dataOf(number), { recursive: true });
    }
    running.clear();
    const restore = new Guide('docs/operating/restore.md', path, { 2380: port + 1 }).block('a.example');
    await guide.succeeds(`cd ${hostOf(1)}\n${localized(restore)} --data-dir data`);
    for (const number of initialMembers) serve(number);
    for (const member of running.values()) await member.prints(/ready to serve/);
    writer.assertContained(await content(''));
    assert.ok((await connect('certs').put('first', 'write')).revision > revision + 1_000_000);
  });

  test('starts after two years', { skip: missingCommand('faketime', 'faketime') }, async () => {
    for (const member of running.values()) await member[Symbol.asyncDispose]();
    // The program faketime would leave its child behind when it is killed.
    const library = (await guide.succeeds('faketime -m -f +0 printenv LD_PRELOAD')).trim();
    const later = `LD_PRELOAD='${library}' FAKETIME=+731d FAKETIME_DONT_FAKE_MONOTONIC=1`;
    for (const number of initialMembers) serve(number, later);
    for (const number of initialMembers) await running.get(number)?.prints(/ready to serve/);
    writer.assertContained(await content(later));
  });

  async function content(variables: string): Promise<readonly string[]> {
    const files = '--cacert certs/ca.crt --cert certs/app.crt --key certs/app.key';
    const output = await guide.succeeds(`${variables} quorate get load/ --prefix --timeout 120s ${files}`);
    return output.replaceAll('\t', '=').split('\n');
  }
});
