/** Which process hosts a shared directory, beside other programs, other releases and deployments. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { clusterVersionMax } from '@quorate/kv';
import { runCommand, succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { missingRelease, Release } from './harness/releases.ts';
import {
  hostOf,
  programArguments,
  type SharingProcess,
  SharingProcesses,
} from './harness/sharing-process.ts';

const releases = { '2.0.0': '163389ee' };
const outdated = { '0.7.0': '919551ce', '1.1.0': 'e526807e' };
const bothWays =
  /before 2\.0\.0.*: upgrade all processes to 2\.0\.0 first, or stop all of them and upgrade them together/;
const backupOf = ({ directory }: SharingProcesses) => ({
  backupUrl: pathToFileURL(join(directory, 'backup')).href,
});
const replaced = /was deleted, moved, replaced or unmounted/;

describe('the host of a shared directory', {
  skip: process.platform !== 'linux' && 'needs signals and prlimit',
}, () => {
  test('gets no second host when it has lost its lock, with shared or without it', async () => {
    await using processes = await SharingProcesses.create();
    const { dataDir, directory } = processes;
    const [host, second, unshared] = [await processes.open(), processes.start(), processes.start()];
    assert.equal(await host.call('increment', 'n'), 1);
    const [copy, go] = [join(directory, 'copy'), join(directory, 'go')];
    const copying = Promise.allSettled([host.call('copyAndBlock', dataDir, copy, go)]);
    await eventually('the host has copied', () => assert.ok(existsSync(join(copy, 'identity.json'))));
    await assert.rejects(unshared.call('open', { dataDir, shared: false }), { code: 'locked' });
    const command = join(import.meta.dirname, '../../bin/quorate.js');
    for (const words of [
      [
        'serve',
        '--listen-client-urls=http://127.0.0.1:0',
        '--listen-peer-urls=http://127.0.0.1:0',
        '--initial-advertise-peer-urls=http://127.0.0.1:1',
      ],
      ['recover', '--force-new-cluster', '--yes'],
    ]) {
      const { stderr } = await runCommand(process.execPath, [
        ...programArguments,
        command,
        ...words,
        '--data-dir',
        dataDir,
      ]);
      assert.match(stderr, /is in use by another process/);
    }
    await assert.rejects(second.call('open', { dataDir }), { code: 'locked', message: /paused or blocked/ });
    await writeFile(go, '');
    assert.equal((await copying)[0].status, 'fulfilled');
    await second.call('open', { dataDir });
    assert.deepEqual([await second.call('increment', 'n'), await hostOf([host, second])], [2, host]);
  });

  test('is not followed into a copy that has replaced the directory', async () => {
    await using processes = await SharingProcesses.create();
    const { dataDir, directory } = processes;
    await (await processes.open()).end('close');
    await cp(dataDir, join(directory, 'copy'), { recursive: true });
    const [host, worker, late] = [await processes.open(), await processes.open(), await processes.open()];
    for (const each of [host, late]) each.signal('SIGSTOP');
    await rename(dataDir, join(directory, 'old'));
    await rename(join(directory, 'copy'), dataDir);
    await host.kill();
    assert.match(await worker.call('failed'), replaced);
    await processes.open();
    late.signal('SIGCONT');
    assert.match(await late.call('failed'), replaced);
  });

  test('gives each process its rank, but a paused successor delays nobody for long', async () => {
    await using processes = await SharingProcesses.create();
    const host = await processes.open(backupOf(processes));
    const [other, successor] = [await processes.open(), await processes.open(backupOf(processes))];
    await successor.call('increment', 'n');
    // The rank is a preference, which a slow successor may lose. A paused rival cannot win.
    other.signal('SIGSTOP');
    await host.end('close');
    assert.equal(await successor.call('increment', 'n'), 2);
    other.signal('SIGCONT');
    const paused = await processes.open(backupOf(processes));
    await Promise.all([other, paused].map(async (each) => each.call('increment', 'n')));
    paused.signal('SIGSTOP');
    await successor.end('kill');
    assert.equal(await other.call('increment', 'n'), 5);
    // It has a backup, so it gets the member when it runs again.
    paused.signal('SIGCONT');
    await eventually('the handover is done', async () => assert.equal(await hostOf([other, paused]), paused));
  });

  test('can take over while the installed files are missing', async () => {
    await using processes = await SharingProcesses.create();
    const { dataDir, directory } = processes;
    const [script, removed] = [join(directory, 'script.mjs'), join(directory, 'removed')];
    const options = { dataDir, shared: true, engine: 'segments', ...backupOf(processes) };
    const lines = [
      `import { registerHooks } from 'node:module';`,
      `const { openMember } = await import(${JSON.stringify(import.meta.resolve('quorate'))});`,
      `const member = await openMember(${JSON.stringify(options)});`,
      `registerHooks({ resolve(name, context, next) {`,
      `  if (name.startsWith('node:')) return next(name, context);`,
      `  throw new Error('the file of ' + name + ' is missing');`,
      `} });`,
      `const { writeFileSync, readFileSync } = process.getBuiltinModule('node:fs');`,
      `writeFileSync(${JSON.stringify(removed)}, '');`,
      `do await member.client.increment('n', 1, { timeoutMs: 240_000 });`,
      `while (Number(readFileSync(${JSON.stringify(join(dataDir, 'lock.pid'))}, { flag: 'a+' })) !== process.pid);`,
      `await member.client.increment('n', 1, { timeoutMs: 240_000 });`,
      `await member.close();`,
    ];
    await writeFile(script, lines.join('\n'));
    const host = await processes.open(backupOf(processes));
    const running = succeed(process.execPath, [...programArguments, script]);
    await eventually('the script has opened the store', () => assert.ok(existsSync(removed)));
    await host.kill();
    assert.equal((await running).stderr, '');
  });

  test('takes over after a lack of descriptors, however few were left', async () => {
    await using processes = await SharingProcesses.create();
    const [host, worker] = [processes.start(), processes.start()];
    await worker.call('isHost');
    await succeed('prlimit', [`--pid=${worker.pid}`, '--nofile=256']);
    // Each port takes a descriptor, so a start runs out of them although it had enough to begin.
    const listenClientUrls = Array.from({ length: 10 }, (_, at) => `http://127.0.0.${at + 1}:0`);
    for (const [engine, ports, left] of [
      ...[0, 1, 3].map((few) => ['sqlite', [], few] as const),
      ...[6, 7, 8, 9].map((few) => ['lmdb', [], few] as const),
      ...[16, 17, 18, 19, 20, 21].map((few) => ['sqlite', listenClientUrls, few] as const),
    ]) {
      const options = {
        dataDir: join(processes.directory, `${engine}-${left}`),
        engine,
        listenClientUrls: ports,
      };
      for (const each of [host, worker]) await each.call('open', options);
      assert.equal(await worker.call('increment', 'n'), 1);
      await worker.call('useUpDescriptors', left);
      await host.call('closeMember');
      await sleep(500);
      await worker.call('freeDescriptors');
      assert.equal(await worker.call('increment', 'n'), 2, `with ${left} descriptors`);
      await worker.call('closeMember');
    }
  });

  for (const [name, commit] of Object.entries(releases))
    test(`shares the directory with release ${name}, in both roles`, {
      skip: missingRelease(commit),
    }, async () => {
      await using processes = await SharingProcesses.create();
      await Release.of(commit);
      const openOld = async (options = {}): Promise<SharingProcess> => {
        const old = processes.start();
        await old.call('open', { dataDir: processes.dataDir, ...options }, commit);
        return old;
      };
      const old = await openOld();
      const plain = await processes.open();
      assert.deepEqual([await plain.call('increment', 'n'), await hostOf([old, plain])], [1, old]);
      await old.call('hold', 'old');
      // Each release hands the member over to a process of the other that has a backup.
      const service = await processes.open(backupOf(processes));
      await eventually('the service hosts', async () =>
        assert.equal(await hostOf([old, plain, service]), service),
      );
      assert.equal((await old.call('useHoldings')).terms, 1);
      await old.end('close');
      await service.kill();
      assert.equal(await plain.call('increment', 'n'), 2);
      const oldService = await openOld(backupOf(processes));
      await eventually('the old service hosts', async () =>
        assert.equal(await hostOf([plain, oldService]), oldService),
      );
      await oldService.kill();
      assert.equal(await plain.call('increment', 'n'), 3);
    });

  test('raises the cluster version only when no process of 2.0.0 can take over', {
    skip: missingRelease(releases['2.0.0']),
  }, async () => {
    await using processes = await SharingProcesses.create();
    await Release.of(releases['2.0.0']);
    const host = await processes.open({ settings: { 'hold-cluster-version': true } });
    await processes.open();
    const [old, script] = [processes.start(), processes.start()];
    await old.call('open', { dataDir: processes.dataDir }, releases['2.0.0']);
    await script.call('open', { dataDir: processes.dataDir, mayHost: false }, releases['2.0.0']);
    assert.equal(await old.call('increment', 'n'), 1);
    await assert.rejects(
      host.call('raiseVersion'),
      new RegExp(`release 2\\.0\\.0 in process ${old.pid}, so upgrade`),
    );
    assert.match(
      JSON.stringify(await host.call('concerns')),
      new RegExp(`process ${old.pid} shares the directory`),
    );
    await old.end('close');
    await eventually('the version rises', async () =>
      assert.equal(await host.call('raiseVersion'), clusterVersionMax),
    );
    assert.equal(await script.call('increment', 'n'), 2);
  });

  test('answers the command of 2.0.0', { skip: missingRelease(releases['2.0.0']) }, async () => {
    await using processes = await SharingProcesses.create();
    const old = await Release.of(releases['2.0.0']);
    await processes.open();
    const { code, stderr } = await old.quorate([
      'put',
      'key',
      'value',
      `--data-dir=${processes.dataDir}`,
      '--timeout=2m',
    ]);
    assert.equal(code, 0, stderr);
  });

  for (const [name, commit] of Object.entries(outdated))
    test(`refuses a host of ${name}, and opens its data when it has ended`, {
      skip: missingRelease(commit),
    }, async () => {
      await using processes = await SharingProcesses.create();
      await Release.of(commit);
      const old = processes.start();
      await old.call('open', { dataDir: processes.dataDir }, commit);
      await assert.rejects(processes.open(), bothWays);
      assert.equal(await old.call('increment', 'n'), 1);
      await old.end('close');
      assert.equal(await (await processes.open()).call('increment', 'n'), 2);
    });

  describe('beside a process of 1.1.0', { skip: missingRelease(outdated['1.1.0']) }, () => {
    const held = { settings: { 'hold-cluster-version': true } };
    const openOld = async (processes: SharingProcesses, options = {}): Promise<SharingProcess> => {
      await Release.of(outdated['1.1.0']);
      const old = processes.start();
      await old.call('open', { dataDir: processes.dataDir, ...options }, outdated['1.1.0']);
      return old;
    };

    test('a host refuses it, and keeps the member', async () => {
      await using processes = await SharingProcesses.create();
      const host = await processes.open(held);
      for (const options of [{}, { mayHost: false }, backupOf(processes)]) {
        // A process that is slow to introduce itself opens the member first, and is refused then.
        await assert.rejects(async () => {
          const old = await openOld(processes, options);
          for (;;) await old.call('increment', 'old');
        }, bothWays);
      }
      assert.deepEqual([await host.call('increment', 'n'), await hostOf([host])], [1, host]);
    });

    test('a process that uses the member waits while that has the lock, and goes on afterwards', async () => {
      await using processes = await SharingProcesses.create();
      const host = await processes.open(held);
      const guest = await processes.open(held);
      guest.signal('SIGSTOP');
      await host.kill();
      const old = await openOld(processes);
      guest.signal('SIGCONT');
      assert.equal(await old.call('increment', 'n'), 1);
      await eventually('the guest says why it waits', async () =>
        assert.rejects(guest.call('get', 'n', { timeoutMs: 500 }), bothWays),
      );
      await old.end('close');
      assert.equal(await guest.call('increment', 'n'), 2);
    });
  });
});
