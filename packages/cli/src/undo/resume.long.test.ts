import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pastInHistory, Undo, UndoJournal } from '@quorate/client/undo';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { openTestCluster } from '@quorate/embedded/test-cluster';

const keys = Array.from({ length: 300 }, (_, index) => `k/${String(index).padStart(3, '0')}`);
const prefix = Buffer.from('k/');
const rules = { origin: '', limit: 0, makePermanent: false, newTtlSeconds: 0, includesJobs: false };

/** The files that undos have left. The directory's `.gitignore` stays for later plans. */
const leftOn = (disk: MemoryDisk) =>
  [...disk.files()].filter(({ path }) => path !== '/state/undo/.gitignore');

/** A cluster whose keys were deleted by mistake. */
async function afterMistake(seed = 1) {
  const members = await openTestCluster({ members: 1 });
  const { client } = members;
  await client.putMany(
    keys.map((key) => [key, 'old']),
    { chunked: true },
  );
  const revision = (await client.deleteRange({ prefix })).revision - 1;
  const disk = new MemoryDisk({ random: seededRandom(seed) });
  const cluster = { client, call: {} };
  const open = async () =>
    (await pastInHistory(cluster, prefix, { revision, atMs: null, askedMs: 0 })) ?? assert.fail('compacted');
  const prepare = (request = {}, on = disk) => {
    const journal = new UndoJournal(new MemoryFileSystem(on), '/state/undo', 1n);
    return Undo.prepare(cluster, journal, { ...rules, prefix, to: { revision }, ...request }, { open });
  };
  const run = async (request = {}) => {
    await using undo = await prepare(request);
    return await undo.write(false);
  };
  const interrupt = async (request = {}) => {
    await using undo = await prepare(request);
    await assert.rejects(
      undo.write(false, () => assert.fail('interrupted')),
      /interrupted/,
    );
    return undo;
  };
  return {
    client,
    revision,
    disk,
    prepare,
    run,
    interrupt,
    [Symbol.asyncDispose]: () => members[Symbol.asyncDispose](),
  };
}

test('after a power loss at any disk operation, an undo completes and leaves the writes of others', async () => {
  for (let step = 1; ; step += 1) {
    await using scene = await afterMistake(step);
    const { client, disk, run, revision } = scene;
    const lost = Promise.withResolvers<boolean>();
    let operations = 0;
    disk.fault = () => {
      if ((operations += 1) !== step) return null;
      lost.resolve(false);
      return { kind: 'power-loss' };
    };
    if (await Promise.race([lost.promise, run()])) return assert(step > 20);
    const written = await client.count({ prefix });
    const isHalfway = written > 0 && written < keys.length;
    if (isHalfway) {
      await client.compact(revision + 1);
      await client.delete('k/000');
      await client.delete(`k/${written - 1}`);
      await client.put('k/001', 'theirs');
      await client.put('k/299', 'theirs');
    }
    assert(await run());
    const values = await Array.fromAsync(client.range({ prefix }), (entry) => entry.text());
    const theirs = values.filter((value) => value === 'theirs');
    assert.deepEqual([values.length, theirs.length], isHalfway ? [298, 2] : [300, 0], `step ${step}`);
    assert.deepEqual(leftOn(disk), []);
  }
});

test('a request that may not mean the unfinished undo is refused', async () => {
  await using scene = await afterMistake();
  const { run, interrupt, revision } = scene;
  await interrupt({ to: { atMs: 0, text: '10m ago' } });
  for (const [code, request] of [
    ['other-time', { to: { atMs: 86_400_000, text: '10m ago' } }],
    ['other-time', { to: { atMs: 1, text: '9m ago' } }],
    ['other-options', { makePermanent: true }],
    ['other-options', { includesLeased: true }],
  ] as const) {
    await assert.rejects(run(request), { problem: { code, revision } });
  }
  await using undo = await scene.prepare({ to: { atMs: 60_000, text: '10m ago' } });
  assert(undo.isResumed);
});

test('a plan is not resumed in another history with the same id, or if it is damaged', async () => {
  await using scene = await afterMistake();
  const { kept } = await scene.interrupt();
  await using other = await afterMistake();
  await other.client.put('other', '');
  await using undo = await other.prepare({}, scene.disk);
  assert(!undo.isResumed);
  const path = kept?.path ?? '';
  scene.disk.poke(path, scene.disk.peek(path).length - 1, Buffer.from('x'));
  await assert.rejects(scene.run(), { problem: { code: 'journal', path } });
});

test('nothing is written if the disk has no room for the plan', async () => {
  await using scene = await afterMistake();
  scene.disk.capacityBytes = 10_000;
  await assert.rejects(scene.run(), { problem: { code: 'journal', path: '/state/undo' } });
  assert.deepEqual([await scene.client.count({ prefix }), leftOn(scene.disk)], [0, []]);
});

test('of two runs at once, the one that loses leaves the plan to the other', async () => {
  await using scene = await afterMistake();
  await using late = await scene.prepare();
  await scene.interrupt();
  assert.equal(await late.write(false), false);
  await scene.client.compact(scene.revision + 1);
  assert(await scene.run());
  assert.deepEqual([await scene.client.count({ prefix }), leftOn(scene.disk)], [300, []]);
});
