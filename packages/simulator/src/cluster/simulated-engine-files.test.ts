import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Engine, EngineError, MemoryEngine } from '@quorate/kv';
import { SegmentEngine } from '@quorate/kv/segments';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { simulatedEngineFiles } from './simulated-engine-files.ts';

function contentOf(engine: Engine): string {
  const view = engine.openView();
  const facts = view
    .facts()
    .map(({ name, content }) => `${name} ${content.join()}`)
    .sort();
  const records = Array.from(
    view.records(),
    ({ position, header, value }) => `${position} ${header.join()} ${value.length} ${value[0]}`,
  );
  view.close();
  return [...facts, ...records].join();
}

const open = (disk: MemoryDisk) =>
  SegmentEngine.openOn(simulatedEngineFiles(new MemoryFileSystem(disk), ''), null, 600);

/** Batches that add records with gaps, and remove old and new ones. */
function batchesOf(random) {
  let next = 1;
  const live: number[] = [];
  const bytes = (length: number) => new Uint8Array(length).fill(random.integer(256));
  return () => {
    const records = Array.from({ length: random.integer(4) }, () => ({
      position: (next += random.pick([1, 1, 2, 3000])),
      header: bytes(2),
      value: bytes(random.pick([0, 20, 700])),
    }));
    live.push(...records.map(({ position }) => position));
    const removedPositions = live.splice(random.integer(live.length + 1), random.integer(6));
    const name = random.integer(4);
    return {
      records,
      removedPositions,
      facts: [{ name: `é${name}`, content: bytes(3) }],
      removedFacts: [`é${name + 2}`],
    };
  };
}

test('after failures and losses of power at any operation, the engine has whole commits, and all synced ones', async () => {
  let lostCommits = 0;
  for (let seed = 0; seed < 60; seed += 1) {
    const random = seededRandom(seed, 'segments');
    const [disk, draw] = [new MemoryDisk({ random }), batchesOf(random)];
    const faults = [
      { kind: 'power-loss' },
      { kind: 'process-death' },
      { kind: 'fail', code: 'EIO' },
    ] as const;
    const batches = [];
    const states = [''];
    let synced = 0;
    await open(disk).close();
    for (let life = 0; life < 12; life += 1) {
      disk.fault = null;
      const engine = open(disk);
      const kept = states.lastIndexOf(contentOf(engine));
      assert(kept >= synced, `seed ${seed}: it has commit ${kept}, and ${synced} was synced`);
      lostCommits += batches.splice(kept).length;
      states.length = kept + 1;
      const model = new MemoryEngine();
      for (const batch of batches) model.commit(batch);
      disk.fault = () => (random.chance(0.02) ? random.pick(faults) : null);
      await assert.rejects(async () => {
        for (;;) {
          batches.push(draw());
          model.commit(batches.at(-1));
          states.push(contentOf(model));
          engine.commit(batches.at(-1));
          engine.shrink();
          for (let turns = random.integer(8); turns > 0; turns -= 1) await Promise.resolve();
          if (random.chance(0.1)) synced = await engine.sync().then(() => batches.length);
        }
      }, EngineError);
      disk.killProcesses();
    }
  }
  assert(lostCommits > 100);
});

test('a change of any durable byte is reported, or is in no live item', async () => {
  const random = seededRandom(1, 'damage');
  const [disk, draw] = [new MemoryDisk({ random }), batchesOf(random)];
  const engine = open(disk);
  for (let count = 0; count < 8; count += 1) engine.commit(draw());
  const [facts, records] = [engine.openView().facts(), engine.readFrom(1, 100)];
  const { inUseBytes } = engine.size();
  await engine.close();
  let reported = 0;
  for (const { path } of disk.files()) {
    for (const [at, byte] of disk.peek(path).entries()) {
      disk.poke(path, at, Uint8Array.of(byte ^ (1 << (at % 8))));
      try {
        const damaged = open(disk);
        assert.deepEqual([damaged.openView().facts(), damaged.readFrom(1, 100)], [facts, records]);
      } catch (error) {
        if (!(error instanceof EngineError && error.code === 'damaged')) throw error;
        reported += 1;
      }
      disk.poke(path, at, Uint8Array.of(byte));
    }
  }
  assert(reported > inUseBytes);
});
