import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { encodeCommand, MemoryEngine, Store, thisMember } from '@quorate/kv';
import { SqliteEngine } from '@quorate/kv/sqlite';
import { type Configuration, type Entry, toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, SnapshotDirectory, WriteAheadLog } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { runCommand } from '../testing/run-command.ts';

const memberId = toMemberId(1n);
const configuration: Configuration = {
  voters: [memberId],
  outgoingVoters: [],
  learners: [],
  learnersNext: [],
  addresses: [{ id: memberId, name: 'm', peerUrls: ['http://127.0.0.1:1'] }],
};

/** The entries of one leader. Without an id, it is of a cluster version below 6. */
type Run = { readonly term: number; readonly id?: bigint; readonly through: number };

type Content = {
  readonly runs: readonly Run[];
  readonly commit: number;
  readonly historyId?: bigint;
  /** `compacted`: only SQLite has the entries. `installing`: only a snapshot file has them, and the log has the first. */
  readonly form?: 'compacted' | 'installing';
};

function entriesOf(runs: readonly Run[]): Entry[] {
  const entries: Entry[] = [{ kind: 'configuration', index: toLogIndex(1), term: toTerm(1), configuration }];
  const add = (term: number, body: Parameters<typeof encodeCommand>[0]['body'] | null): void => {
    const at = { index: toLogIndex(entries.length + 1), term: toTerm(term) };
    const data = body === null ? null : encodeCommand({ requestId: undefined, body, author: thisMember });
    entries.push(data === null ? { kind: 'no-op', ...at } : { kind: 'command', ...at, data });
  };
  for (const { term, id, through } of runs) {
    if (id !== undefined)
      add(term, { $case: 'startTerm', startTerm: { id, term, index: entries.length + 1 } });
    while (entries.length < through) add(term, null);
  }
  return entries;
}

async function writeDirectory(path: string, { runs, commit, historyId = 1n, form }: Content): Promise<void> {
  const [fileSystem, random] = [new NodeFileSystem(), seededRandom(1)];
  const identity = { clusterId: 7n, memberId, name: 'm', history: { id: historyId, index: 1 } };
  const directory = await DataDirectory.open({ fileSystem, path, identity, random });
  const log = await WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random });
  const entries = entriesOf(runs);
  const logged = form === 'installing' ? entries.slice(0, 1) : entries;
  const hardState = { term: toTerm(99), vote: null, commit: toLogIndex(Math.min(commit, logged.length)) };
  await log.append([{ hardState, entries: logged, sync: true }]);
  if (form !== undefined) {
    const store = Store.open(
      form === 'compacted' ? SqliteEngine.open({ directory: directory.stateDirectory }) : new MemoryEngine(),
    );
    store.apply(entries.map((entry) => ({ ...entry, data: entry.kind === 'command' ? entry.data : null })));
    const description = {
      index: toLogIndex(entries.length),
      term: toTerm(runs.at(-1)?.term ?? 1),
      configuration,
    };
    if (form === 'compacted') {
      await log.removeThrough(description.index, description);
    } else {
      const snapshots = await SnapshotDirectory.open(fileSystem, directory.snapshotDirectory);
      const writer = await snapshots.create({ clusterId: 7n, description });
      for (const chunk of store.openSnapshot().chunks()) await writer.write(chunk);
      await writer.finish();
    }
    await store.close();
  }
  await log.close();
  await directory.close();
}

/** Writes the data directories `a` and `b` into a new folder. */
async function folderWith(context: TestContext, a: Content, b: Content): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-position-'));
  context.after(() => rm(directory, { recursive: true }));
  await writeDirectory(join(directory, 'a'), a);
  await writeDirectory(join(directory, 'b'), b);
  return directory;
}

const shared: Run = { term: 2, id: 20n, through: 5 };
const cutOffLeader: Content = { runs: [{ ...shared, through: 60 }], commit: 5 };
const successor: Content = { runs: [shared, { term: 10, id: 30n, through: 9 }], commit: 9 };

for (const form of [undefined, 'compacted', 'installing'] as const) {
  test(`a later term is newer than a longer log, also if the log is ${form ?? 'whole'}`, async (context) => {
    const directory = await folderWith(context, cutOffLeader, { ...successor, ...(form && { form }) });
    const before = await readdir(directory, { recursive: true });
    const { code, stdout } = await runCommand(['inspect', 'position', 'a', 'b', '--json'], { directory });
    const { sources, newest } = JSON.parse(stdout);
    assert.deepEqual(
      [code, newest, sources[0].position, sources[1].position, sources[1].notes],
      [0, ['b'], '000002.000000000060', '000010.000000000009', []],
    );
    assert.deepEqual(await readdir(directory, { recursive: true }), before);
  });
}

const twinTerm: Run = { term: 10, id: 31n, through: 20 };
const conflicts: readonly (readonly [string, Content, Content, RegExp])[] = [
  ['two histories', successor, { ...successor, historyId: 2n }, /two different histories/],
  ['two leaders of one term', successor, { runs: [shared, twinTerm], commit: 5 }, /two branches/],
  [
    'branches whose logs are compacted',
    { ...successor, form: 'compacted' },
    { runs: [shared, { ...twinTerm, term: 11 }], commit: 20, form: 'compacted' },
    /two branches/,
  ],
  [
    'branches of an earlier release',
    { runs: [{ term: 2, through: 9 }], commit: 9 },
    {
      runs: [
        { term: 2, through: 5 },
        { term: 3, through: 20 },
      ],
      commit: 20,
    },
    /two branches/,
  ],
];

for (const [what, a, b, reason] of conflicts) {
  test(`${what} cannot be compared`, async (context) => {
    const directory = await folderWith(context, a, b);
    const { code, stdout } = await runCommand(['inspect', 'position', 'a', 'b'], { directory });
    assert.equal(code, 1);
    assert.match(stdout, /^[\d.]+ .* a\n[\d.]+ .* b\nThese positions cannot be compared/m);
    assert.match(stdout, reason);
    assert.doesNotMatch(stdout, /The newest/);
  });
}

test('"recover" names a newer directory beside its own, and "inspect wal" tells the position', async (context) => {
  const directory = await folderWith(context, cutOffLeader, successor);
  const wal = await runCommand(['inspect', 'wal', 'a'], { directory });
  assert.match(wal.stderr, /^position 000002\.000000000060/);
  const recover = ['recover', '--force-new-cluster', '--json', '--data-dir'];
  const outdated = await runCommand([...recover, 'a'], { directory });
  assert.match(outdated.stderr, /^The newest is .*b\.$[^]*does NOT have the newest data/m);
  const newest = await runCommand([...recover, 'b', '--yes'], { directory });
  assert.doesNotMatch(newest.stderr, /NOT/);
  assert.equal(JSON.parse(newest.stdout).position, '000010.000000000009');
});
