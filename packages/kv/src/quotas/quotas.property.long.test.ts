import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { PutManyRequest, QuotaChange, type RequestOp, TxnRequest } from '@quorate/protocol';
import { type CommandBody, encodeCommand } from '../commands/command.ts';
import { LmdbEngine } from '../engine/lmdb-engine.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { SegmentEngine } from '../engine/segments/segment-engine.ts';
import { SqliteEngine } from '../engine/sqlite-engine.ts';
import { afterPrefix } from '../key-range.ts';
import { Store } from '../store.ts';
import { asSource, chunksOf, noPause } from '../testing/snapshot-source.ts';
import { bytes, deleteRequest, putRequest, rangeRequest, text } from '../testing/store-driver.ts';

for (const [seed, engine] of [SqliteEngine, SegmentEngine, LmdbEngine].entries()) {
  test(`usage equals a recount, and a ${engine.name} agrees with memory through restarts, slices and snapshots`, async (t) => {
    let state = seed + 1;
    const draw = (count: number): number => (state = (state * 48271) % 2147483647) % count;
    const directory = mkdtempSync(`${tmpdir()}/quotas-`);
    t.after(() => rmSync(directory, { recursive: true }));
    const open = (): Store => Store.open(engine.open({ directory }), { deletionSliceKeys: 7 });
    let [disk, memory] = [open(), Store.open(new MemoryEngine())];
    const seen = { entries: 0, refused: 0, whileCounting: 0, cutDeletions: 0, recounts: 0 };
    const apply = async (body: CommandBody): Promise<void> => {
      const index = (seen.entries += 1);
      const entries = [{ index, term: 1, data: encodeCommand({ requestId: undefined, body }) }];
      const [revision, before] = [memory.revision, memory.quotas.list()];
      const outcome = memory.apply(entries)[0]?.outcome;
      const results = [...disk.applySlice(entries)];
      if (disk.isWithinEntry) results.push(...disk.applySlice(entries));
      if (disk.isWithinEntry && draw(3) === 0) {
        seen.cutDeletions += 1;
        await disk.close();
        disk = open();
      }
      results.push(...disk.apply(entries));
      assert.deepEqual(results[0]?.outcome, outcome);
      assert.deepEqual(disk.quotas.list(), memory.quotas.list());
      if (before.some(({ isCounting }) => isCounting)) seen.whileCounting += 1;
      if (outcome?.ok === false && outcome.error.code === 'quota-exceeded') {
        seen.refused += 1;
        assert.deepEqual([memory.revision, memory.quotas.list()], [revision, before]);
      }
      if (body.$case === 'quotaChange') return;
      memory.quotas.list().forEach((quota, at) => {
        // A transaction may move bytes from the uncounted keys to the counted ones.
        if (quota.isCounting) return;
        assert(
          quota.bytes <= Math.max(quota.maxBytes, before[at]?.bytes ?? 0),
          'bytes stay within the limit',
        );
        assert(quota.keys <= Math.max(quota.maxKeys, before[at]?.keys ?? 0), 'keys stay within the limit');
      });
    };
    const prefixes = ['a/', 'a/1', 'a/12', 'b/'];
    const key = (): string => `${'aaabc'[draw(5)]}/${draw(5000)}`;
    const value = (): string =>
      draw(4) === 0 ? String(draw(100)) : 'x'.repeat(draw(draw(100) === 0 ? 9000 : 200));
    let sequence = 0;
    const many = (keys: string[]): CommandBody => ({
      $case: 'putMany',
      putMany: PutManyRequest.create({
        session: 1n,
        firstIncomplete: sequence + 1,
        keys: keys.map(bytes),
        values: keys.map(() => bytes(value())),
        sequences: keys.map(() => (sequence += 1)),
        nonces: keys.map(() => 1),
      }),
    });
    await apply({ $case: 'raiseVersion', raiseVersion: { version: 7, isNilext: false } });
    await apply({ $case: 'openSession', openSession: { id: 1n, idleMs: 1000 } });
    const operation = (each: string): RequestOp['request'][] => {
      const deletion = { $case: 'requestDeleteRange', requestDeleteRange: deleteRequest(each) } as const;
      const kind = draw(4);
      if (kind === 0) return [deletion, deletion];
      if (kind > 1) return [{ $case: 'requestPut', requestPut: putRequest(each, value()) }];
      return [
        { $case: 'requestIncrement', requestIncrement: { key: bytes(each), by: 999, ttl: 0, lease: 0n } },
      ];
    };
    await apply(many(Array.from({ length: 5000 }, (_, at) => `a/${at}`)));
    for (let step = 1; step <= 2500; step++) {
      const [kind, prefix] = [draw(100), prefixes[draw(4)] as string];
      const range = rangeRequest(prefix, afterPrefix(prefix) as string, { countOnly: true });
      if (kind < 3) {
        const { count } = memory.range(range);
        const limits = { maxKeys: count + 1 + draw(5), maxBytes: (count + 1) * (78 + draw(12)) };
        const change = { prefix: bytes(prefix), ...limits, removes: draw(4) === 0 };
        await apply({ $case: 'quotaChange', quotaChange: QuotaChange.create(change) });
      } else if (kind < 7) {
        const quotaChange = QuotaChange.create({ prefix: bytes(prefix), onlyCounts: true });
        await apply({ $case: 'quotaChange', quotaChange });
      } else if (kind < 40) await apply({ $case: 'put', put: putRequest(key(), value()) });
      else if (kind < 50) await apply(many([key(), key(), 'a/12', 'a/12']));
      else if (kind < 60) {
        const put = putRequest(key(), value(), { lease: BigInt(step) });
        await apply({ $case: 'putWithTtl', putWithTtl: { put, ttl: 60 } });
      } else if (kind < 70)
        await apply({ $case: 'expireLeases', expireLeases: { term: 1, ids: [BigInt(1 + draw(step))] } });
      else if (kind < 92) {
        const success = [key(), key(), key()].flatMap(operation).map((request) => ({ request }));
        await apply({ $case: 'txn', txn: TxnRequest.create({ success }) });
      } else if (kind < 94) {
        const start = `a/${100 + draw(400)}`;
        const deleteRange = deleteRequest(start, `a/${Number(start.slice(2)) + 2}`);
        await apply({ $case: 'deleteRange', deleteRange });
      } else if (kind < 96) {
        await apply({ $case: 'compaction', compaction: { revision: memory.revision, physical: false } });
        while (!disk.removeCompacted(1000));
      } else await apply({ $case: 'deleteRange', deleteRange: deleteRequest(key()) });
      if (step % 125 !== 0) continue;
      assert.equal(disk.digest(), memory.digest());
      for (const quota of memory.quotas.list()) {
        const all = memory.range(rangeRequest(text(quota.prefix), afterPrefix(text(quota.prefix)))).kvs;
        // An incomplete count has reached only the first keys.
        const kvs = quota.isCounting ? all.slice(0, quota.keys) : all;
        const size = kvs.reduce((sum, each) => sum + each.key.length + each.value.length, 0);
        assert.deepEqual([quota.keys, quota.bytes], [kvs.length, size]);
        seen.recounts += 1;
      }
      memory = Store.open(new MemoryEngine());
      await memory.install(asSource(chunksOf(disk.openSnapshot())), noPause);
    }
    await disk.close();
    t.diagnostic(JSON.stringify(seen));
    assert(Object.values(seen).every((count) => count > 0));
  });
}
