import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackedUpCluster } from '../testing/backed-up-cluster.ts';

/** A member with three segments of writes, which would not look at its bucket again by itself. */
async function idleCluster(): Promise<BackedUpCluster> {
  const limits = { lookEveryMs: 3_600_000, tidyEveryMs: 3_600_000 };
  const cluster = await BackedUpCluster.begin({ members: 1, limits });
  for (let round = 0; round < 3; round += 1) {
    await cluster.put();
    await cluster.shipped();
  }
  return cluster;
}

async function check(cluster: BackedUpCluster) {
  const checker = cluster.member(1).chainChecker;
  assert(checker !== null);
  return cluster.clock.finish(checker.checkChain(new AbortController().signal));
}

function names(cluster: BackedUpCluster, kind: string): string[] {
  return [...cluster.bucket.objects.keys()].filter((name) => name.endsWith(kind)).sort();
}

test('the check of a sound chain takes two listings', async () => {
  await using cluster = await idleCluster();
  const { list } = cluster.bucket.calls;
  const found = await check(cluster);
  assert(found?.kind === 'restorable' && found.gap === null);
  await cluster.clock.advance(100);
  assert.equal(cluster.bucket.calls.list - list, 2);
});

const losses: Readonly<Record<string, (cluster: BackedUpCluster) => readonly string[]>> = {
  'its snapshot': (cluster) => names(cluster, '.snapshot'),
  'a segment in the middle': (cluster) => names(cluster, '.segment').slice(-2, -1),
  'its last segment': (cluster) => names(cluster, '.segment').slice(-1),
  'every object': (cluster) => names(cluster, ''),
};

for (const [what, lost] of Object.entries(losses)) {
  test(`the check finds that the backup of an idle cluster has lost ${what}, and the leader repairs it`, async () => {
    await using cluster = await idleCluster();
    for (const name of lost(cluster)) cluster.bucket.objects.delete(name);
    assert.equal((await check(cluster))?.kind, 'broken');
    await cluster.clock.advance(300);
    const found = await check(cluster);
    assert(found?.kind === 'restorable');
    assert.equal(found.gap !== null, what === 'a segment in the middle');
    const ends = (await cluster.chains()).map(({ spans }) => spans.at(-1)?.end.revision);
    assert.equal(ends.at(-1), cluster.member(1).store.revision);
  });
}

test('the check names an object that has lost its content', async () => {
  await using cluster = await idleCluster();
  const { objects } = cluster.bucket;
  for (const [kind, size] of [
    ['.segment', 0],
    ['.snapshot', 10],
  ] as const) {
    for (const name of names(cluster, kind)) objects.set(name, new Uint8Array(size));
    const found = await check(cluster);
    assert(found?.kind === 'broken');
    assert(found.problem.includes(`${kind} has lost content`), found.problem);
  }
});
