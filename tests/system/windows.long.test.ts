import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { missingCommand } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange, freePorts } from './harness/free-ports.ts';
import { type InstalledPackage, installPackage } from './harness/installed-package.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { type WindowsProcess, Wine, windowsPath } from './harness/wine.ts';

const skip = process.arch === 'x64' ? missingCommand('wine', 'wine64') : 'Wine runs this Node.js only on x64';
const timeoutMs = 120_000;

/** The third member is away until the others have dropped their logs, so it must fetch a snapshot. */
const embeddingProgram = `
  import { resolve } from 'node:path';
  import { openMember } from 'quorate';
  const [a, b, c] = process.argv.slice(2).map((port) => '127.0.0.1:' + port);
  const settings = { 'snapshot-count': 10, 'snapshot-catchup-entries': 1 };
  const compacted = new Set();
  const open = (name) => {
    const info = ({ through }, text) => {
      if (text.startsWith('compacted the log') && through > 50) compacted.add(name);
      if (text.startsWith('has fetched the snapshot')) console.log(name, 'has fetched a snapshot');
    };
    const logger = { trace() {}, debug() {}, info, warn() {}, error: console.error, child: () => logger };
    return openMember({ dataDir: resolve('embedded', name), name, members: { a, b, c }, settings, logger });
  };
  const call = { timeoutMs: ${timeoutMs} };
  const members = await Promise.all(['a', 'b', 'c'].map(open));
  await members[2].client.put('color', 'red', call);
  await members[2].close();
  while (compacted.size < 2) await members[0].client.put('color', 'blue', call);
  members[2] = await open('c');
  console.log('c reads', (await members[2].client.get('color', call)).text());
  for (const member of members) await member.close();
`;

/** Counts in a shared store until Ctrl-C, and then closes its member and exits by itself. */
const sharingProgram = `
  import { setTimeout as sleep } from 'node:timers/promises';
  import { openMember } from 'quorate';
  let isStopping = false;
  process.once('SIGINT', () => (isStopping = true));
  const member = await openMember({ dataDir: 'shared data', shared: true });
  while (!isStopping) {
    console.log('visit', await member.client.increment('visits', 1, { timeoutMs: ${timeoutMs} }));
    await sleep(100);
  }
  await member.close();
`;

function visitsOf({ output }: WindowsProcess): number[] {
  return Array.from(output.matchAll(/visit (\d+)\n/g), ([, number]) => Number(number));
}

/** Waits for two more increments, because a host that has just ended may have answered the first. */
async function countsOn(counter: WindowsProcess): Promise<void> {
  await counter.sees(new RegExp(`^(visit \\d+\\n){${visitsOf(counter).length + 2}}`));
}

describe('the installed package on Windows, as Wine provides it', { skip }, () => {
  const parts = new AsyncDisposableStack();
  let installed: InstalledPackage;
  let wine: Wine;

  before(async () => {
    const directory = parts.use(await TemporaryDirectory.create());
    installed = await installPackage(directory.path);
    wine = parts.use(await Wine.open(directory.path));
  });
  after(async () => parts.disposeAsync());

  const quorate = (...args: string[]): WindowsProcess =>
    wine.start([windowsPath(installed.command), ...args]);

  test('a member compacts, survives a kill, stops at Ctrl-C, and is restored from a snapshot', async () => {
    const port = await freePortRange(2);
    const endpoint = `127.0.0.1:${port}`;
    const serve = (dataDir: string): WindowsProcess =>
      quorate(
        ...['serve', `--data-dir=${dataDir}`, '--snapshot-count=10', '--snapshot-catchup-entries=1'],
        ...[`--listen-client-urls=http://${endpoint}`, `--listen-peer-urls=http://127.0.0.1:${port + 1}`],
      );
    const dataDir = windowsPath(join(installed.project, 'new parent/and another/data'));
    await using client = new QuorateClient({ endpoints: [endpoint], timeoutMs });

    const first = serve(dataDir);
    await first.sees(/ready to serve/);
    for (let count = 0; count < 30; count += 1) await client.put('color', `shade ${count}`);
    await client.compact((await client.put('color', 'blue')).revision);
    await first.sees(/compacted the log/);
    const recover = ['recover', '--force-new-cluster', '--yes'];
    assert.match(await quorate(...recover, `--data-dir=${dataDir}`).ends(1), /is in use by process \d+/);
    await first.kill();

    const second = serve(dataDir);
    await second.sees(/ready to serve/);
    assert.equal((await client.get('color'))?.text(), 'blue');
    await quorate('snapshot', 'save', 'saved.snapshot', `--endpoints=${endpoint}`, '--timeout=2m').ends();
    second.pressCtrlC();
    const lines = (await second.ends()).trim().split('\n');
    const log = lines.map((line) => JSON.parse(line) as { msg: string; caller: string });
    assert.deepEqual([log.at(-1)?.msg, log.at(-1)?.caller], ['stopped', 'server/server.ts']);

    await quorate('snapshot', 'restore', 'saved.snapshot', '--data-dir=restored\\data').ends();
    // This replaces the snapshot file, after it has read it.
    await quorate(...recover, '--data-dir=restored\\data').ends();
    const restored = serve('restored\\data');
    await restored.sees(/ready to serve/);
    await using newClient = new QuorateClient({ endpoints: [endpoint], timeoutMs });
    assert.equal((await newClient.get('color'))?.text(), 'blue');
    await restored.kill();
  });

  test('"quorate up" stops its members cleanly, at Ctrl-C and when it is killed', async () => {
    const port = await freePortRange(6);
    await using client = new QuorateClient({ endpoints: [`127.0.0.1:${port}`], timeoutMs });
    const expectCleanStops = async (count: number): Promise<void> => {
      for (const name of ['m1', 'm2', 'm3']) {
        const log = await readFile(join(installed.project, `quorate-data/${name}.log`), 'utf8');
        assert.equal(log.split(`${name}: stopped`).length - 1, count, log);
      }
    };

    const first = quorate('up', `--base-port=${port}`);
    await first.sees(/Ready: /);
    await client.put('color', 'blue');
    first.pressCtrlC();
    await first.ends();
    await expectCleanStops(1);

    const second = quorate('up');
    await second.sees(/Ready: /);
    assert.equal((await client.get('color'))?.text(), 'blue');
    await second.kill();
    await eventually('the members have stopped', async () => expectCleanStops(2));
  });

  test('an embedded member restarts, and catches up from a snapshot', async () => {
    await writeFile(join(installed.project, 'embedding.mjs'), embeddingProgram);
    const ports = (await freePorts(3)).map(String);
    const output = await wine.start(['--no-warnings', 'embedding.mjs', ...ports]).ends();
    assert.match(output, /^(c has fetched a snapshot\n)+c reads blue\n$/);
  });

  test('processes share a store through a kill and a close of the host, and the command reaches it', async () => {
    await writeFile(join(installed.project, 'sharing.mjs'), sharingProgram);
    const start = async (): Promise<WindowsProcess> => {
      const counter = wine.start(['--no-warnings', 'sharing.mjs']);
      await countsOn(counter);
      return counter;
    };
    const [first, second] = [await start(), await start()];
    await first.kill();
    await countsOn(second);
    const third = await start();
    second.pressCtrlC();
    await second.ends();
    await countsOn(third);

    const flags = ['--endpoints=unix://shared data/sockets/client.sock', '--timeout=2m'];
    await quorate('put', 'color', 'blue', ...flags).ends();
    assert.match(await quorate('get', 'color', ...flags).ends(), /^blue/);
    assert.match(await quorate('status', ...flags).ends(), /^default .* leader /m);
    await quorate('snapshot', 'save', 'shared.snapshot', ...flags).ends();
    third.pressCtrlC();
    await third.ends();

    const visits = [first, second, third].flatMap(visitsOf);
    assert.equal(new Set(visits).size, visits.length, `a number was counted twice: ${visits.join()}`);
    // Only the killed process can have made an increment that it did not print.
    assert.ok(Math.max(...visits) <= visits.length + 1, `an increment took effect twice: ${visits.join()}`);
    assert.ok(!existsSync(join(installed.project, 'shared data/sockets')));
  });
});
