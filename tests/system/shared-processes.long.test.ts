/** `openMember({ shared: true })` in real processes and threads. shared-faults.long.test.ts kills them at random. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { hostOf, programArguments, SharingProcesses } from './harness/sharing-process.ts';
import { cannotMount, SmallDisk } from './harness/small-disk.ts';

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const sorted = (numbers: readonly number[]): number[] => numbers.toSorted((left, right) => left - right);

/** Writes a script that opens the directory, increments a key and prints the sum, and then runs `ending`. */
async function writeScript({ directory, dataDir }: SharingProcesses, ending: string): Promise<string> {
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory, 'node_modules'));
  const file = join(directory, 'script.mjs');
  const lines = [
    `import { openMember } from 'quorate';`,
    `const member = await openMember({ dataDir: ${JSON.stringify(dataDir)}, shared: true });`,
    `console.log('run ' + (await member.client.increment('runs', 1, { timeoutMs: 240_000 })));`,
    ending,
  ];
  await writeFile(file, lines.join('\n'));
  return file;
}

describe('a shared directory', { skip: process.platform === 'win32' && 'needs signals' }, () => {
  test('16 processes that start together get one store, and can all close together', async () => {
    await using processes = await SharingProcesses.create();
    const all = upTo(16).map(() => processes.start());
    // All have loaded their modules before the first one opens the directory.
    await Promise.all(all.map(async (each) => each.call('isHost')));
    await Promise.all(all.map(async (each) => each.call('open', { dataDir: processes.dataDir })));
    await hostOf(all);
    const sums = await Promise.all(
      all.map(async (each) => {
        const sum = await each.call('increment', 'count');
        await each.end('close');
        return sum;
      }),
    );
    assert.deepEqual(sorted(sums), upTo(16));
  });

  test('short scripts that overlap count once each, and exit by themselves', async () => {
    await using processes = await SharingProcesses.create();
    const script = await writeScript(processes, 'await member.close();');
    const runs: number[] = [];
    const runTwice = async (): Promise<void> => {
      for (const _ of upTo(2)) {
        const { stdout, stderr } = await succeed(process.execPath, [...programArguments, script]);
        assert.equal(stderr, '');
        runs.push(Number(/^run (\d+)\n$/.exec(stdout)?.[1]));
      }
    };
    await Promise.all(upTo(4).map(runTwice));
    assert.deepEqual(sorted(runs), upTo(8));
  });

  test('a paused host is not replaced, errors name it, and the others can close', async () => {
    await using processes = await SharingProcesses.create();
    const host = await processes.open();
    // Just after a takeover, this file still names the previous host.
    const ownerFile = join(processes.dataDir, 'lock.pid');
    await writeFile(ownerFile, `${process.pid}\n`);
    const [idle, busy, waiting] = await Promise.all([processes.open(), processes.open(), processes.open()]);
    await writeFile(ownerFile, `${host.pid}\n`);
    await busy.call('hold', 'busy');
    await waiting.call('increment', 'count');
    host.signal('SIGSTOP');
    const increment = Promise.allSettled([waiting.call('increment', 'count')]);

    const message = new RegExp(`process ${host.pid}\\b`);
    const brief = { timeoutMs: 500 };
    // `idle` has no connection and no client session yet, and `busy` has both.
    for (const guest of [idle, busy]) {
      await eventually('the silence is noticed', async () =>
        assert.rejects(guest.call('get', 'key', brief), { message: /is paused or blocked/ }),
      );
      await Promise.all([
        assert.rejects(guest.call('get', 'key', brief), { message }),
        assert.rejects(guest.call('put', 'key', 'value', brief), { message }),
        assert.rejects(guest.call('lock', 'lock', brief), { message }),
        assert.rejects(guest.call('lock', 'other', { waitMs: 500 }), { message }),
      ]);
      assert.equal(await guest.call('isHost'), false);
      await guest.end('close');
    }
    await assert.rejects(processes.open(), { code: 'locked', message });

    host.signal('SIGCONT');
    assert.deepEqual(await increment, [{ status: 'fulfilled', value: 2 }]);
    assert.equal(await hostOf([host, waiting]), host);
  });

  test("the survivors' locks, leaderships and live values outlast a killed host", async () => {
    await using processes = await SharingProcesses.create();
    let host = await processes.open();
    let survivors = await Promise.all([processes.open(), processes.open()]);
    for (const each of survivors) await each.call('hold', String(each.pid));
    for (const live of ['first', 'second']) {
      await host.end('kill');
      for (const each of survivors) {
        await each.call('put', 'live', live);
        await eventually('the live value follows', async () =>
          assert.equal((await each.call('useHoldings')).live, live),
        );
        assert.equal((await each.call('useHoldings')).terms, 1);
      }
      const next = (host = await hostOf(survivors));
      survivors = survivors.filter((each) => each !== next);
    }
  });

  test("a dead owner's lock expires while no process runs", async () => {
    await using processes = await SharingProcesses.create();
    await processes.open();
    const owner = await processes.open();
    await owner.call('lock', 'long');
    await owner.call('lock', 'short', { ttlSeconds: 2 });
    await processes.killAll();
    await sleep(3_000);
    const next = await processes.open();
    assert.deepEqual([await next.call('isFree', 'short'), await next.call('isFree', 'long')], [true, false]);
  });

  test('every process learns of a full disk, and none takes a turn', { skip: cannotMount }, async () => {
    await using processes = await SharingProcesses.create();
    await using disk = await SmallDisk.mount(join(processes.directory, 'disk'), '48m');
    const options = { dataDir: join(disk.path, 'data') };
    const host = await processes.open(options);
    const [writer, idle] = await Promise.all([processes.open(options), processes.open(options)]);
    await writer.call('put', 'before', 'kept');
    await disk.fill();
    const message = /no space left on the disk/;
    const fill = async (): Promise<void> => {
      for (let count = 0; ; count += 1) await writer.call('put', String(count), 'x'.repeat(500_000));
    };
    await assert.rejects(fill, { code: /^(unknown-outcome|unavailable)$/ });
    for (const each of [host, writer, idle]) {
      assert.match(await each.call('failed'), message);
      await assert.rejects(each.call('get', 'before'), { code: 'unavailable', message });
    }
    await host.end('close');
    const late = processes.start();
    await disk.fill();
    await assert.rejects(late.call('open', options), { message: /no space left/ });
    for (const each of [writer, idle]) {
      assert.equal(await each.call('isHost'), false);
      await each.end('close');
    }

    await disk.free();
    await late.call('open', options);
    assert.equal(await late.call('get', 'before'), 'kept');
    await late.end('close');
  });

  test('if the start fails at a takeover, every process learns the cause', async () => {
    await using processes = await SharingProcesses.create();
    await using occupant = createServer().listen(0, '127.0.0.1');
    await once(occupant, 'listening');
    const options = { listenClientUrls: [`http://127.0.0.1:${occupant.address().port}`] };
    const host = await processes.open();
    const guests = await Promise.all([processes.open(options), processes.open(options)]);
    await host.end('kill');
    for (const guest of guests) {
      assert.match(await guest.call('failed'), /in use/);
      await assert.rejects(guest.call('put', 'key', 'value'), { code: 'unavailable', message: /in use/ });
    }
    // The failed processes still run, and have left the directory.
    await (await processes.open()).call('put', 'key', 'value');
  });

  test('a process that holds it without shared is named, also behind a stale socket', async () => {
    await using processes = await SharingProcesses.create();
    await (await processes.open()).end('kill');
    const plain = await processes.open({ shared: false });
    await plain.call('put', 'key', 'value');
    const [sharing, options] = [processes.start(), { dataDir: processes.dataDir }];
    const message = new RegExp(`in use by process ${plain.pid}, which does not share it`);
    await assert.rejects(sharing.call('open', options), { code: 'locked', message });
    await plain.end('kill');
    await sharing.call('open', options);
    assert.equal(await sharing.call('get', 'key'), 'value');
  });

  test('workers of node:cluster take over from each other, with the ports of the member', async () => {
    await using processes = await SharingProcesses.create();
    const [peer, client] = await freePorts(2);
    const url = `http://127.0.0.1:${client}`;
    const options = { members: { a: `127.0.0.1:${peer}` }, listenClientUrls: [url] };
    let workers = await Promise.all(upTo(3).map(async () => processes.open(options, 'cluster')));
    let count = 0;
    for (const how of ['kill', 'close', 'close'] as const) {
      for (const worker of workers) assert.equal(await worker.call('increment', 'count'), (count += 1));
      assert.equal((await fetch(`${url}/version`, { headers: { connection: 'close' } })).status, 200);
      const host = await hostOf(workers);
      await host.end(how);
      workers = workers.filter((worker) => worker !== host);
    }
  });

  test('a program under node --watch restarts as the host, and as a guest', async () => {
    await using processes = await SharingProcesses.create();
    // The program ends with its input, so that it cannot outlive a test that is killed.
    const script = await writeScript(processes, `process.stdin.resume().on('end', () => process.exit());`);
    const watcher = new RunningCommand(process.execPath, [...programArguments, '--watch', script]);
    // SIGKILL would leave the program running.
    await using _ = { [Symbol.asyncDispose]: async () => watcher.stop() };
    const restart = async (): Promise<void> => {
      const length = watcher.output.length;
      await appendFile(script, '\n');
      await eventually('the program has run again', () =>
        assert.match(watcher.output.slice(length), /run \d+\n/),
      );
    };
    await watcher.prints(/run 1\n/);
    await restart();
    const other = await processes.open();
    await other.call('hold', 'other');
    await restart();
    await restart();
    assert.equal((await other.call('useHoldings')).terms, 1);
    assert.doesNotMatch(watcher.output, /Error|Warning|Failed/);
  });

  test('threads take over from a thread that is terminated or closes, and a process from them', async () => {
    await using processes = await SharingProcesses.create();
    const first = await processes.open({}, 'thread');
    let threads = await Promise.all(upTo(2).map(async () => processes.open({}, 'thread')));
    assert.equal(await first.call('increment', 'count'), 1);
    await first.end('kill');
    for (const thread of threads) await thread.call('increment', 'count');
    const second = await hostOf(threads);
    await second.end('close');
    threads = threads.filter((thread) => thread !== second);
    const third = await hostOf(threads);
    const other = await processes.open();
    assert.equal(await other.call('increment', 'count'), 4);
    await third.end('kill');
    assert.equal(await other.call('increment', 'count'), 5);
  });
});
