/** What an operator does with a shared store: commands through its socket, and growth to three members. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { MutualTls } from './harness/cluster-security.ts';
import { quorateArguments, succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { SharingProcesses } from './harness/sharing-process.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const run = async (...args: string[]) => succeed(process.execPath, [...quorateArguments, ...args]);

/** Runs `get`, `snapshot save` and `status` through the socket of a store whose only key is `key`. Resolves to the status. */
async function operate({ dataDir, directory }: SharingProcesses): Promise<string> {
  const ask = async (...args: string[]): Promise<string> => {
    const flags = ['--endpoints', `unix://${dataDir}/sockets/client.sock`, '--timeout', '4m'];
    const { stdout, stderr } = await run(...args, ...flags);
    assert.doesNotMatch(stderr, /warning/i);
    return stdout;
  };
  assert.equal(await ask('get', 'key'), 'value');
  const file = join(directory, 'backup.snapshot');
  await ask('snapshot', 'save', file);
  assert.equal(JSON.parse((await run('snapshot', 'status', file, '--json')).stdout).keys, 1);
  // A slow machine may cause an election at any time.
  return eventually('status finds a leader', async () => ask('status'));
}

async function threeAddresses(): Promise<Record<'default' | 'b' | 'c', string>> {
  const [first = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  return { default: first, b, c };
}

describe('sockets', { skip: process.platform === 'win32' && 'needs Unix sockets' }, () => {
  test('commands reach a shared store, also after it has grown to three members with a secret', async () => {
    await using processes = await SharingProcesses.create();
    const { directory, dataDir } = processes;
    const alone = await processes.open();
    await alone.call('put', 'key', 'value');
    assert.match(await operate(processes), /^default +\w+ +unix:\S+client\.sock +\S+ +leader /m);

    const [clusterSecret, members] = [join(directory, 'cluster.secret'), await threeAddresses()];
    await run('secret', 'create', clusterSecret);
    const optionsOf = (name: string) => ({
      dataDir: name === 'default' ? dataDir : join(directory, name),
      name,
      members,
      clusterSecret,
    });
    const early = processes.start();
    await assert.rejects(early.call('open', optionsOf('default')), { message: /stop all processes/ });
    await Promise.all([alone.end('close'), early.end('close')]);
    const names = ['default', 'default', 'b', 'b', 'c'];
    const workers = await Promise.all(names.map(async (name) => processes.open(optionsOf(name))));
    for (const worker of workers) {
      await worker.call('ready');
      assert.equal(await worker.call('get', 'key'), 'value');
    }

    const status = await operate(processes);
    assert.match(status, /^b +\w+ +(leader, )?not asked\nc +\w+ +(leader, )?not asked\ndefault +\w+ +unix:/m);
    assert.match(status, /^b: the cluster does not know its client URLs: it has none,/m);
  });

  test('a shared store grows to three members without a secret', async () => {
    await using processes = await SharingProcesses.create();
    const alone = await processes.open();
    await alone.call('put', 'key', 'value');
    await alone.end('close');
    const members = await threeAddresses();
    const once = await processes.open({ members: { default: members.default } });
    for (const address of [members.b, members.c]) await once.call('addMember', `http://${address}`);
    await once.end('close');
    const workers = await Promise.all(
      ['default', 'b', 'b', 'c'].map(async (name) => {
        const dataDir = name === 'default' ? processes.dataDir : join(processes.directory, name);
        return processes.open({ dataDir, name, members, joins: true });
      }),
    );
    for (const worker of workers) await worker.call('ready');
    await workers.shift()?.end('kill');
    for (const worker of workers) assert.equal(await worker.call('get', 'key'), 'value');
  });

  test('QuorateClient and status reach quorate serve at unix:// and unixs://', async () => {
    await using directory = await TemporaryDirectory.create();
    const security = await MutualTls.create(join(directory.path, 'certificates'));
    const [plain, secure] = [`unix://${directory.path}/plain.sock`, `unixs://${directory.path}/tls.sock`];
    const peerUrl = `https://127.0.0.1:${(await freePorts(1))[0]}`;
    await using server = new RunningCommand(process.execPath, [
      ...quorateArguments,
      'serve',
      '--name=a',
      `--data-dir=${directory.path}/data`,
      `--listen-client-urls=${plain},${secure}`,
      `--listen-peer-urls=${peerUrl}`,
      ...(await security.flagsFor('a', peerUrl)),
    ]);
    await server.prints(/ready to serve/);
    const timeoutMs = 240_000;
    await using overPlain = new QuorateClient({ endpoints: [plain], timeoutMs });
    await using overTls = new QuorateClient({ endpoints: [secure], timeoutMs, ...security.client });
    await overPlain.put('key', 'value');
    assert.equal((await overTls.get('key'))?.text(), 'value');
    await using distrustful = new QuorateClient({ endpoints: [secure], timeoutMs: 500 });
    await eventually('the certificate is refused', async () =>
      assert.rejects(distrustful.get('key'), { code: 'unknown-authority' }),
    );
    const { ca, cert, key } = security.client.tls;
    const flags = [`--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`, '--timeout=4m'];
    assert.match((await run('status', `--endpoints=${secure}`, ...flags)).stdout, /^a .* leader /m);
  });
});
