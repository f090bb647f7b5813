import assert from 'node:assert/strict';
import { readdir, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Commands } from './harness/locking-program.ts';
import { missingRelease, Release } from './harness/releases.ts';
import { SharingProcess } from './harness/sharing-process.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const program = join(import.meta.dirname, 'harness/locking-program.ts');
const commits = { '0.7.0': '919551ce', '2.0.0': '163389ee', 'this release': null } as const;
type ReleaseName = keyof typeof commits;
const releases = ['2.0.0', 'this release'] as const;
const skip = missingRelease(commits['2.0.0']);
const twoHoursMs = 2 * 3_600_000;

async function setUp(context: TestContext) {
  await Release.of(commits['2.0.0']);
  const directory = await TemporaryDirectory.create();
  const dataDir = join(directory.path, 'data');
  const started: SharingProcess<Commands>[] = [];
  context.after(async () => {
    await Promise.all(started.map(async (each) => each.kill()));
    await directory[Symbol.asyncDispose]();
  });
  const open = async (release: ReleaseName, aheadMs = 0): Promise<SharingProcess<Commands>> => {
    const opened = SharingProcess.start<Commands>('process', program);
    started.push(opened);
    await opened.call('stepClock', aheadMs);
    await opened.call('open', dataDir, commits[release]);
    return opened;
  };
  return { dataDir, open };
}

for (const first of releases) {
  for (const client of releases) {
    test(`a lock of ${client} under a host of ${first} stays held while the releases take turns`, {
      skip,
    }, async (context) => {
      const { open } = await setUp(context);
      let host = await open(first);
      const owner = await open(client);
      await owner.call('lock');
      assert.equal(await owner.call('renew'), 0);
      for (const next of ['this release', '2.0.0', 'this release'] as const) {
        // A stopped owner does not become the host.
        owner.signal('SIGSTOP');
        await host.kill();
        host = await open(next);
        owner.signal('SIGCONT');
        assert.equal(await host.call('takesLock'), false);
        await owner.call('renew');
        await owner.call('useLock');
      }
    });
  }

  test(`a step of the wall clock at a takeover from ${first} ends no lock`, { skip }, async (context) => {
    const { open } = await setUp(context);
    const host = await open(first);
    const [owner, rival] = [await open('this release'), await open('this release')];
    await owner.call('lock');
    host.signal('SIGSTOP');
    for (const each of [owner, rival]) await each.call('stepClock', twoHoursMs);
    await host.kill();
    assert.equal(await rival.call('takesLock'), false);
    await owner.call('useLock');
  });
}

test('a process that starts after a step of the wall clock ends no lock, whatever the times of the files', {
  skip,
}, async (context) => {
  const { dataDir, open } = await setUp(context);
  const host = await open('this release');
  const owner = await open('this release');
  await owner.call('lock');
  owner.signal('SIGSTOP');
  await host.kill();
  for (const name of await readdir(dataDir, { recursive: true })) await utimes(join(dataDir, name), 0, 0);
  const rival = await open('this release', twoHoursMs);
  owner.signal('SIGCONT');
  assert.equal(await rival.call('takesLock'), false);
  await owner.call('useLock');
});

test('a lock whose end 0.7.0 has stored in the log ends during a downtime', {
  skip: missingRelease(commits['0.7.0']),
}, async (context) => {
  await Release.of(commits['0.7.0']);
  const { open } = await setUp(context);
  const script = await open('0.7.0');
  await script.call('lock');
  await script.kill();
  assert.equal(await (await open('this release', twoHoursMs)).call('takesLock'), true);
});
