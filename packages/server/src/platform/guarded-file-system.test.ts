import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { RecordingLogger } from '@quorate/api/testing';
import { toLogIndex, toTerm } from '@quorate/raft';
import { ManualClock } from '@quorate/replica/testing';
import { DataDirectory, WriteAheadLog } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { GuardedFileSystem, identifyFile, type IdentifyFile } from './guarded-file-system.ts';
import { SystemRandom } from './system-random.ts';

const failure = new Error('another failure');
const segment = 'log/0000000000000001.wal';

async function openDirectory(t: TestContext, identify: IdentifyFile = identifyFile) {
  const parent = await mkdtemp(join(tmpdir(), 'quorate-guard-'));
  const path = `${parent}/data`;
  const clock = new ManualClock();
  const fileSystem = new GuardedFileSystem(new NodeFileSystem(), clock, new RecordingLogger(), identify);
  const options = { fileSystem, random: new SystemRandom(), segmentMaxBytes: 4096 };
  const identity = { clusterId: 1n, memberId: 1n, name: 'n1' };
  const directory = await DataDirectory.open({ ...options, path, identity });
  const log = await WriteAheadLog.open({ ...options, directory: directory.logDirectory });
  t.after(async () => {
    await log.close();
    await directory.close();
    await rm(parent, { recursive: true });
    assert.equal(clock.pendingTimers, 0);
  });
  await writeFile(`${path}/state/store.sqlite`, '');
  await fileSystem.watch();
  return { path, clock, fileSystem, directory, log };
}

async function replaceByCopy(path: string): Promise<void> {
  await rename(path, `${path}.old`);
  await cp(`${path}.old`, path, { recursive: true });
}

async function fillSegments(log: WriteAheadLog): Promise<void> {
  const hardState = { term: toTerm(1), vote: null, commit: toLogIndex(0) };
  for (let index = 1; index <= 6; index += 1) {
    const entry = {
      kind: 'command',
      index: toLogIndex(index),
      term: toTerm(1),
      data: new Uint8Array(3000),
    } as const;
    await log.append([{ hardState, entries: [entry], sync: true }]);
  }
}

const mishaps: Readonly<Record<string, (path: string) => Promise<void>>> = {
  'is deleted': async (path) => rm(path, { recursive: true }),
  'is renamed': async (path) => rename(path, `${path}.old`),
  'is hidden by an empty one': async (path) => rename(path, `${path}.old`).then(async () => mkdir(path)),
  'is replaced by a copy': replaceByCopy,
  'loses its log': async (path) => rm(`${path}/log`, { recursive: true }),
  'loses its segment': async (path) => rm(`${path}/${segment}`),
  'gets a copy of its segment': async (path) => replaceByCopy(`${path}/${segment}`),
  'loses its identity': async (path) => rm(`${path}/identity.json`),
  "loses its engine's file": async (path) => rm(`${path}/state/store.sqlite`),
  'gets a copy of its state': async (path) => replaceByCopy(`${path}/state`),
};

for (const [name, mishap] of Object.entries(mishaps)) {
  test(`a directory that ${name} is lost, and not changed any more`, async (t) => {
    const { path, clock, fileSystem } = await openDirectory(t);
    await mishap(path);
    await clock.advance(1_000);
    const loss = await fileSystem.lost;
    assert.match(loss.message, /was deleted, moved, replaced or unmounted while the member was running/);
    assert.equal(await fileSystem.explain(failure), loss);
    await assert.rejects(fileSystem.remove(`${path}/identity.json`), loss);
  });
}

test('nothing is quarantined in a replaced directory, even before the next check', async (t) => {
  const { path, directory } = await openDirectory(t);
  await replaceByCopy(path);
  await assert.rejects(directory.setAsideState(), /is not the one that the member has opened/);
  assert(!(await readdir(path)).includes('state.damaged'));
});

test('segments that the member removes are not missed, and an old one that it needs is', async (t) => {
  const { path, fileSystem, log } = await openDirectory(t);
  await fillSegments(log);
  await fileSystem.remove(`${path}/${segment}`);
  assert.equal(await fileSystem.explain(failure), failure);
  await rm(`${path}/log/0000000000000002.wal`);
  assert.match((await fileSystem.explain(failure)).message, /0002\.wal is gone/);
});

test('a disk that fails or hangs has not lost the directory, and is asked once at a time', async (t) => {
  let identify = identifyFile;
  const { clock, fileSystem } = await openDirectory(t, async (path) => identify(path));
  identify = async () => Promise.reject(Object.assign(new Error('i/o error'), { code: 'EIO' }));
  assert.equal(await fileSystem.explain(failure), failure);
  let questions = 0;
  identify = async () => new Promise(() => (questions += 1));
  await clock.advance(60_000);
  assert.equal(questions, 1);
  const explained = fileSystem.explain(failure);
  await setImmediate();
  await clock.advance(1_000);
  assert.equal(await explained, failure);
  identify = identifyFile;
});
