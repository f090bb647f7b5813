import assert from 'node:assert/strict';
import { test } from 'node:test';
import { catalogOf } from '../format/catalog.ts';
import { timelineRecordName } from '../format/timeline-record.ts';
import { newChainName, objectName, replacementCheck } from '../format/object-name.ts';
import { chooseSpan, gapsOf, stateAfterGap } from './choose-span.ts';

const old = {
  clusterId: 1n,
  chain: newChainName(0, 0),
  kind: 'snapshot',
  index: 5,
  revision: 5,
  wallMs: 9000,
  link: 0,
};
const underSlowClock = { ...old, chain: newChainName(9500, 0), index: 20, revision: 12, wallMs: 2000 };

async function newestBeside(firstIndex: number, index: number): Promise<number> {
  const segment = { ...old, kind: 'segment', firstIndex, index, revision: index, previousLink: 0 };
  const names = [old, segment, underSlowClock].map(objectName).toSorted();
  const { chains } = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
  return chooseSpan(chains, { kind: 'newest' }).span.end.revision;
}

test('a segment of another chain with a later timestamp is a gap only after the first snapshot', async () => {
  assert.equal(await newestBeside(3, 5), 12);
  await assert.rejects(newestBeside(8, 9), /goes on to revision 9 .* but has a gap/);
});

test('a chain without a snapshot is no gap if the backup has passed it, though its timestamps went back since', async () => {
  const newest = async (index: number, wallMs: number, historyIds: readonly bigint[] = []) => {
    const segment = { ...old, kind: 'segment', previousLink: 0 };
    const abandoned = {
      ...segment,
      chain: newChainName(9500, 0),
      firstIndex: index,
      index,
      revision: 6,
      wallMs,
    };
    const ahead = { ...segment, firstIndex: 6, index: 10, revision: 8, wallMs: 12_000 };
    const back = { ...segment, firstIndex: 11, index: 20, revision: 12, wallMs: 2000 };
    const records = historyIds.map((historyId, at) =>
      timelineRecordName({ ...[old, abandoned][at], historyId }),
    );
    const names = [...[old, ahead, back, abandoned].map(objectName), ...records].toSorted();
    const { chains } = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
    return chooseSpan(chains, { kind: 'newest' }).span.end.revision;
  };
  assert.equal(await newest(7, 9600), 12);
  assert.equal(await newest(7, 9600, [0xan, 0xan]), 12);
  await assert.rejects(newest(7, 9600, [0xan, 0xbn]), /lacks a snapshot/);
  await assert.rejects(newest(7, 13_000), /lacks a snapshot/);
  await assert.rejects(newest(21, 9600), /lacks a snapshot/);
});

/** A chain without a snapshot, a chain that has passed it, and the newest one, whose leader's clock is an hour behind. */
async function afterStepBack(changes = {}, historyIds: readonly bigint[] = []) {
  const hourMs = 3_600_000;
  const abandoned = {
    ...old,
    kind: 'segment',
    chain: newChainName(hourMs, 0),
    firstIndex: 6,
    index: 7,
    previousLink: 0,
    wallMs: hourMs,
    ...changes.abandoned,
  };
  const passing = {
    ...old,
    chain: newChainName(hourMs + 1000, 0),
    index: 10,
    revision: 8,
    wallMs: hourMs + 1000,
    ...changes.passing,
  };
  const chain = newChainName(hourMs + 2000, replacementCheck(passing.chain, hourMs + 2000));
  const objects = [abandoned, passing, { ...underSlowClock, chain, ...changes.newest }];
  const records = historyIds.map((historyId, at) => timelineRecordName({ ...objects[at], historyId }));
  const names = [...objects.map(objectName), ...records].toSorted();
  const { chains } = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
  return chooseSpan(chains, { kind: 'newest' }).span.end.revision;
}

test('a chain without a snapshot is no gap if a chain before the newest has passed it', async () => {
  assert.equal(await afterStepBack(), 12);
  assert.equal(await afterStepBack({}, [0xan, 0xan, 0xan]), 12);
  const unrelated = { newest: { chain: newChainName(3_602_000, 0) } };
  await assert.rejects(afterStepBack(unrelated), { code: 'ambiguous', message: /choose one with --chain/ });
});

test('an earlier chain passes only what it has reached in its own timeline, and what began before the newest chain', async () => {
  const refusal = { code: 'missing', message: /lacks a snapshot.*--index 20/ };
  for (const abandoned of [
    { index: 11 },
    { revision: 9 },
    { wallMs: 3_601_001 },
    { chain: newChainName(3_603_000, 0) },
  ])
    await assert.rejects(afterStepBack({ abandoned }), refusal);
  await assert.rejects(afterStepBack({ passing: { revision: 13 } }), refusal);
  await assert.rejects(afterStepBack({}, [0xan, 0xbn, 0xan]), refusal);
  await assert.rejects(afterStepBack({}, [0xbn, 0xan, 0xan]), refusal);
});

test('the state after a gap may be in the chain that was replaced', async () => {
  const replacing = { ...old, chain: newChainName(900, replacementCheck(old.chain, 900)), wallMs: 1000 };
  const names = [{ ...old, index: 20, revision: 12 }, replacing].map(objectName).toSorted();
  const { chains } = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
  assert.equal(stateAfterGap(chains, chooseSpan(chains, { kind: 'revision', revision: 5 }))?.revision, 12);
});

/** A chain that ends at `revision`, and a later one that begins with revision 12. */
async function twoChains(revision: number, historyIds: readonly bigint[]) {
  const snapshots = [
    { ...old, revision },
    { ...underSlowClock, wallMs: 9500 },
  ];
  const records = historyIds.map((historyId, at) => timelineRecordName({ ...snapshots[at], historyId }));
  const names = [...snapshots.map(objectName), ...records].toSorted();
  const catalog = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
  assert.equal(catalog.unknownObjects, 0);
  return catalog.chains;
}

test('a restore does not choose between two timelines, even if one seems to continue the other', async () => {
  const newest = { kind: 'newest' } as const;
  for (const ids of [[], [0xan], [0xan, 0xan]])
    assert.equal(chooseSpan(await twoChains(12, ids), newest).span.end.index, 20);
  const chains = await twoChains(12, [0xan, 0xbn]);
  const refusal = { code: 'ambiguous', message: /--chain.*history a.*history b/ };
  assert.throws(() => chooseSpan(chains, newest), refusal);
  assert.throws(() => chooseSpan(chains, { kind: 'revision', revision: 12 }), refusal);
  assert.throws(() => chooseSpan(chains, { kind: 'time', wallMs: 9200 }), /in a gap/);
});

test('a timeline without a write is no rival, and leaves no gap before the next', async () => {
  const chains = await twoChains(1, [0xan, 0xbn]);
  assert.equal(chooseSpan(chains, { kind: 'newest' }).chain.historyId, 0xbn);
  assert.deepEqual(gapsOf(chains[1], chains), []);
});
