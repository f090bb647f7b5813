import assert from 'node:assert/strict';
import { test } from 'node:test';
import { catalogOf } from '../format/catalog.ts';
import { type BackupObject, clusterPrefix, newChainName, objectName } from '../format/object-name.ts';
import { endOf, recordName } from '../format/restore-record.ts';
import type { Target } from './choose-span.ts';
import { Lineage } from './lineage.ts';
import { planRestore } from './plan-restore.ts';

/** The names in a bucket. Cluster 1 has the revisions 1 to 20, at the times 1 to 20. */
class Names {
  #names: string[] = [];
  readonly #last = new Map<bigint, BackupObject>();

  constructor() {
    this.upload(1n, 1, 1);
    this.upload(1n, 20, 20);
  }

  upload(clusterId: bigint, revision: number, wallMs: number, hasSnapshot = true): void {
    const index = (this.#last.get(clusterId)?.index ?? 0) + 1;
    const kind = index === 1 && hasSnapshot ? 'snapshot' : 'segment';
    const links = { index, firstIndex: index, link: 0, previousLink: 0 };
    const object = { kind, clusterId, chain: newChainName(0, 0), revision, wallMs, ...links } as const;
    this.#last.set(clusterId, object);
    this.#names.push(objectName(object));
  }

  deleteFolder(clusterId: bigint): void {
    this.#names = this.#names.filter((name) => !name.startsWith(clusterPrefix(clusterId)));
  }

  catalog() {
    return catalogOf(this.#names.toSorted().map((name) => ({ name, sizeBytes: 1 })));
  }

  async plan(
    sourceId: bigint,
    revision: number,
    bumpRevision: number | undefined,
    isAlone = true,
    clockRevision?: number,
  ) {
    const idOf = (bump: number, attempt: number) => BigInt(`${revision}0${bump}0${attempt}`);
    const plan = planRestore(await this.catalog(), {
      sourceId,
      revision,
      bumpRevision,
      isAlone,
      clockRevision,
      idOf,
    });
    return { ...plan, sourceId, sourceRevision: revision, startRevision: revision + plan.bumpRevision };
  }

  announce(plan: Awaited<ReturnType<Names['plan']>>, wallMs: number): bigint {
    for (const replacedId of [plan.sourceId, ...plan.replaces]) {
      const replacedEnd = endOf(this.#last.get(replacedId));
      this.#names.push(recordName({ ...plan, wallMs, replacedId, replacedEnd, isDisputed: false }));
    }
    return plan.clusterId;
  }

  /** The cluster makes ten revisions in ten milliseconds. */
  run(plan: Awaited<ReturnType<Names['plan']>>, wallMs: number): bigint {
    for (const step of [0, 10]) this.upload(plan.clusterId, plan.startRevision + step, wallMs + step);
    return this.announce(plan, wallMs);
  }

  async choose(target: Target = { kind: 'newest' }): Promise<bigint> {
    return new Lineage(await this.catalog()).choose(target, 10_000).id;
  }
}

const at = (wallMs: number): Target => ({ kind: 'time', wallMs });
const ambiguous = { code: 'ambiguous', message: /choose one with --cluster/ };

test('ten restores of one moment follow each other and share no revision, under a clock that goes back', async () => {
  const names = new Names();
  for (let round = 0, highest = 0; round < 10; round++) {
    const plan = await names.plan(1n, 15, 100);
    assert.ok(plan.startRevision >= highest + 100);
    assert.deepEqual(plan.warnings, []);
    highest = plan.startRevision + 10;
    assert.equal(names.run(plan, 1_000 - round * 20), await names.choose());
  }
});

test('of the clock and the multiple that earlier restores need, the higher one counts', async () => {
  const names = new Names();
  const planAt = async (clockRevision: number) => names.plan(1n, 15, undefined, true, clockRevision);
  const first = await planAt(5e9);
  assert.equal(first.startRevision, 5e9);
  names.run(first, 100);
  assert.equal((await planAt(4e9)).startRevision, 6e9 + 15);
  assert.equal((await planAt(7e9)).startRevision, 7e9);
});

test('a time or a revision means the cluster that had it', async () => {
  const names = new Names();
  const second = names.run(await names.plan(1n, 15, 0), 100);
  const third = names.run(await names.plan(second, 25, 100), 200);
  const byTime = await Promise.all([18, 99, 105, 150, 205, 999].map((wallMs) => names.choose(at(wallMs))));
  assert.deepEqual(byTime, [1n, 1n, second, second, third, third]);
  const byRevision = (revision: number) => names.choose({ kind: 'revision', revision });
  assert.deepEqual(await Promise.all([15, 21, 125].map(byRevision)), [1n, second, third]);
  await assert.rejects(byRevision(18), ambiguous);
  await assert.rejects(byRevision(50), { code: 'moment' });
});

test('a time is refused if the clock of a restored cluster is behind or in the future', async () => {
  for (const [startMs, wallMs] of [
    [5, 12],
    [1e9, 500],
  ]) {
    const names = new Names();
    names.run(await names.plan(1n, 20, 100), startMs);
    await assert.rejects(names.choose(at(wallMs)), ambiguous);
  }
});

test('clusters that run side by side need a choice, which the next restore settles', async () => {
  const names = new Names();
  names.run(await names.plan(1n, 20, 100), 100);
  names.upload(1n, 21, 21);
  await assert.rejects(names.choose(), ambiguous);
  for (const plan of [await names.plan(1n, 21, 100), await names.plan(1n, 19, 100)]) names.run(plan, 200);
  await assert.rejects(names.choose(), ambiguous);
  assert.equal(names.run(await names.plan(1n, 21, 100), 300), await names.choose());
  names.upload(2n, 1, 1);
  await assert.rejects(names.choose(), ambiguous);
});

test('members agree across a last upload, and a late one joins with a warning', async () => {
  const names = new Names();
  const second = names.run(await names.plan(1n, 15, 100), 100);
  const first = await names.plan(1n, 11, 100, false);
  names.upload(second, 130, 120);
  assert.deepEqual(await names.plan(1n, 11, 100, false), first);
  names.run(first, 200);
  const late = await names.plan(1n, 11, 100, false);
  assert.deepEqual([late.clusterId, late.startRevision], [first.clusterId, first.startRevision]);
  assert.match(late.warnings.join(), /same options.*--bump-revision 2000000/);
});

test('without a bump, a restore warns of revisions in use, and gets a new id', async () => {
  const names = new Names();
  assert.deepEqual((await names.plan(1n, 20, 0)).warnings, []);
  const second = names.run(await names.plan(1n, 20, 0), 100);
  const { clusterId, warnings } = await names.plan(1n, 20, 0);
  assert.notEqual(clusterId, second);
  assert.match(warnings.join(), /has reached 30, .* fencing tokens/);
});

test('a cluster without a snapshot stands for its source only if that has the same state', async () => {
  const names = new Names();
  const died = names.announce(await names.plan(1n, 20, 100), 100);
  assert.equal(await names.choose(), 1n);
  assert.equal((await names.plan(1n, 20, 100)).startRevision, 220);
  names.upload(died, 123, 101, false);
  await assert.rejects(names.choose(), /up to revision 123 cannot be restored.* --cluster 1 --revision 20$/);
  names.announce(await names.plan(1n, 15, 100), 200);
  await assert.rejects(names.choose(), /--cluster 1 --revision 15$/);
});

test('the times of a cluster whose folder was deleted are refused, and the line goes on', async () => {
  const names = new Names();
  const second = names.run(await names.plan(1n, 20, 100), 100);
  const third = names.run(await names.plan(second, 130, 100), 200);
  names.deleteFolder(second);
  await assert.rejects(names.choose(at(150)), { code: 'missing' });
  assert.deepEqual([await names.choose(at(50)), await names.choose()], [1n, third]);
  names.deleteFolder(1n);
  assert.equal(await names.choose(), third);
});
