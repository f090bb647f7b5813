import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pastInHistory, Undo, UndoJournal, type UndoRequest } from '@quorate/client/undo';
import { openTestCluster } from '@quorate/embedded/test-cluster';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';

const prefix = Buffer.from('k/');
const defaults = { origin: '', limit: 20, makePermanent: false, newTtlSeconds: 0, includesJobs: false };
const endedOptions = [{ makePermanent: true }, { newTtlSeconds: 60 }];

async function openScene() {
  const testCluster = await openTestCluster({ members: 1 });
  const { client, clock } = testCluster;
  const cluster = { client, call: {}, clock };
  const disk = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }));
  const journal = new UndoJournal(disk, '/undo', 1n);
  const prepare = (revision: number, options: Partial<UndoRequest> = {}): Promise<Undo> => {
    const moment = { revision, atMs: null, askedMs: null };
    const open = async () => (await pastInHistory(cluster, prefix, moment)) ?? assert.fail('compacted');
    return Undo.prepare(cluster, journal, { ...defaults, prefix, to: { revision }, ...options }, { open });
  };
  return {
    client,
    prepare,
    grant: async (ttlSeconds: number) => (await client.createLease({ ttlSeconds })).id,
    /** Resolves to the lines of the preview. */
    undo: async (revision: number, options: Partial<UndoRequest> = {}): Promise<string[]> => {
      await using undo = await prepare(revision, options);
      assert(await undo.write(false));
      return undo.preview.difference.shown.map(
        ({ action, key }) => `${action} ${Buffer.from(key).toString()}`,
      );
    },
    state: async () =>
      (await Array.fromAsync(client.range({ prefix }))).map((entry) => [
        entry.keyText(),
        entry.text(),
        entry.lease,
      ]),
    [Symbol.asyncDispose]: () => testCluster[Symbol.asyncDispose](),
  };
}

for (const ttlSeconds of [30, 86_400]) {
  test(`keys that a granted lease of ${ttlSeconds} s holds change only with includesLeased`, async () => {
    await using scene = await openScene();
    const { client, grant, undo, state } = scene;
    const [former, holder] = [await grant(ttlSeconds), await grant(ttlSeconds)];
    await client.put('k/leader', 'a', { lease: former });
    await client.put('k/plain', 'a');
    const { revision } = await client.put('k/settings', 'good');
    for (const name of ['leader', 'new', 'plain']) await client.put(`k/${name}`, 'b', { lease: holder });
    await client.delete('k/settings');
    const held = ['leased k/leader', 'leased k/new', 'leased k/plain'];
    assert.deepEqual(await undo(revision), [...held, 'create k/settings']);
    for (const options of endedOptions) assert.deepEqual(await undo(revision, options), held);
    const before = await state();
    assert.deepEqual(before, [
      ['k/leader', 'b', holder],
      ['k/new', 'b', holder],
      ['k/plain', 'b', holder],
      ['k/settings', 'good', 0n],
    ]);

    const beforeRevision = (await client.put('other', '')).revision;
    await undo(revision, { includesLeased: true });
    assert.deepEqual(await state(), [
      ['k/leader', 'a', former],
      ['k/plain', 'a', 0n],
      ['k/settings', 'good', 0n],
    ]);
    await undo(beforeRevision, { includesLeased: true });
    assert.deepEqual(await state(), before);
  });
}

test('an ephemeral key comes back only with includesLeased, and a key of a longer lease by default', async () => {
  await using scene = await openScene();
  const { client, grant, undo, state } = scene;
  const [short, long] = [await grant(300), await grant(301)];
  await client.put('k/deleted', 'a', { lease: short });
  await client.put('k/long', 'a', { lease: long });
  const { revision } = await client.put('k/overwritten', 'a', { lease: short });
  await client.deleteRange({ prefix });
  await client.put('k/overwritten', 'b');
  assert.deepEqual(await undo(revision), ['leased k/deleted', 'create k/long', 'leased k/overwritten']);
  for (const options of endedOptions) await undo(revision, options);
  assert.deepEqual(await state(), [
    ['k/long', 'a', long],
    ['k/overwritten', 'b', 0n],
  ]);
  await undo(revision, { includesLeased: true });
  assert.deepEqual(await state(), [
    ['k/deleted', 'a', short],
    ['k/long', 'a', long],
    ['k/overwritten', 'a', short],
  ]);
});

test('a released lock stays away, also if its lease is longer and still alive', async () => {
  await using scene = await openScene();
  const { client, grant, undo } = scene;
  const lease = await grant(600);
  const key = `k/${lease.toString(16)}`;
  const { revision } = await client.put(key, '', { lease });
  await client.delete(key);
  assert.deepEqual(await undo(revision), [`leased ${key}`]);
});

for (const options of endedOptions) {
  test(`${Object.keys(options).join()} brings back a key whose lease has ended, unless it is held now`, async () => {
    await using scene = await openScene();
    const { client, grant, undo } = scene;
    const [former, holder] = [await grant(30), await grant(30)];
    await client.put('k/free', 'a', { lease: former });
    const { revision } = await client.put('k/taken', 'a', { lease: former });
    await client.revokeLease(former);
    const taken = await client.put('k/taken', 'b', { lease: holder });
    assert.deepEqual(await undo(revision), ['skip k/free', 'leased k/taken']);
    assert.deepEqual(await undo(revision, { includesLeased: true }), ['skip k/free', 'skip k/taken']);
    assert.deepEqual(await undo(revision, options), ['create k/free', 'leased k/taken']);
    assert.deepEqual(await undo(revision, { ...options, includesLeased: true }), ['skip k/taken']);
    // What the undo has written is not held, so the undo of the undo removes it.
    assert.deepEqual(await undo(taken.revision), ['delete k/free']);
    assert.equal((await client.get('k/taken'))?.modRevision, taken.revision);
  });
}

test('keys with a short TTL are neither held nor ephemeral', async () => {
  await using scene = await openScene();
  const { client, undo, state } = scene;
  const { revision, lease } = await client.put('k/old', 'a', { ttlSeconds: 30 });
  for (const key of ['k/new', 'k/old']) await client.put(key, 'b', { ttlSeconds: 30 });
  assert.deepEqual(await undo(revision), ['delete k/new', 'update k/old']);
  assert.deepEqual(await state(), [['k/old', 'a', lease]]);
});

test('a key that becomes held after the preview is a conflict, even with the same value', async () => {
  await using scene = await openScene();
  const { client, grant, prepare, state } = scene;
  const { revision } = await client.put('k/absent', 'a');
  await client.delete('k/absent');
  await client.put('k/present', 'b');
  await using undo = await prepare(revision);
  const lease = await grant(30);
  for (const key of ['k/absent', 'k/present']) await client.put(key, 'b', { lease });
  assert.deepEqual([await undo.write(true), undo.writer.conflictCount], [true, 2]);
  assert.deepEqual(await state(), [
    ['k/absent', 'b', lease],
    ['k/present', 'b', lease],
  ]);
});

test('the preview asks once for the lease of each held key, and lists such keys beside many skipped ones', async (context) => {
  await using scene = await openScene();
  const { client, grant, prepare } = scene;
  const ended = await grant(30);
  await client.put('k/a1', '', { lease: ended });
  const { revision } = await client.put('k/a2', '', { lease: ended });
  await client.revokeLease(ended);
  const hold = async (_: unknown, index: number) => client.put(`k/b${index}`, '', { lease: await grant(30) });
  await Promise.all(Array.from({ length: 300 }, hold));
  const { mock } = context.mock.method(client, 'leaseStatus');
  await using undo = await prepare(revision, { limit: 1 });
  const { counts, shown } = undo.preview.difference;
  assert.deepEqual([counts.skip, counts.leased, undo.changes.count, mock.callCount()], [2, 300, 0, 301]);
  assert.deepEqual(
    shown.map(({ action }) => action),
    ['skip', 'leased'],
  );
});

test('an interrupted undo of held keys resumes only with includesLeased', async () => {
  await using scene = await openScene();
  const { client, grant, prepare, undo } = scene;
  const { revision } = await client.put('other', '');
  const lease = await grant(30);
  await Promise.all(Array.from({ length: 130 }, (_, index) => client.put(`k/${index}`, '', { lease })));
  {
    await using first = await prepare(revision, { includesLeased: true });
    await assert.rejects(
      first.write(false, () => assert.fail('interrupted')),
      /interrupted/,
    );
  }
  await assert.rejects(prepare(revision), /other-options/);
  assert.equal(await client.count({ prefix }), 2);
  await undo(revision, { includesLeased: true });
  assert.equal(await client.count({ prefix }), 0);
});
