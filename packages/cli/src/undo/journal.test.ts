import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UndoJournal } from '@quorate/client/undo';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';

const scope = { prefix: Buffer.from('config/'), origin: '' };
const header = {
  past: { revision: 3, atMs: null, askedMs: null, source: 'history' },
  askedText: null,
  rules: { includesJobs: false, makePermanent: false, newTtlSeconds: 0 },
  startRevision: 5,
  difference: {
    counts: { create: 0, update: 0, delete: 0, skip: 0 },
    leases: { kept: 0, dropped: 0, replaced: 0, disturbed: 0 },
    jobs: { left: 0, written: 0 },
  },
} as const;

const journalOn = (disk: MemoryDisk) => new UndoJournal(new MemoryFileSystem(disk), '/undo', 1n);

async function positionsIn(journal: UndoJournal): Promise<number[]> {
  return Array.fromAsync(await journal.list(scope), async ({ path }) => {
    await using plan = await journal.open(path);
    return plan.progress.position;
  });
}

for (const [killedAfter, ending, positions] of [
  ['rename', '.draft', [0]],
  ['write', '.undo', [2]],
  ['remove', '.undo', []],
] as const) {
  test(`what a run finds after a kill between a ${killedAfter} and its flush survives a loss of power`, async () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const disk = new MemoryDisk({ random: seededRandom(seed) });
      disk.fault = ({ kind, path }) =>
        kind === killedAfter && path.endsWith(ending) ? { kind: 'process-death' } : null;
      await assert.rejects(async () => {
        const journal = journalOn(disk);
        await using plan = await journal.keep(scope, header, journal.newChanges());
        await plan.record({ position: 2, revision: 6 });
        await journal.remove(plan.path);
      });
      assert.deepEqual(await positionsIn(journalOn(disk)), positions);
      disk.losePower();
      assert.deepEqual(await positionsIn(journalOn(disk)), positions);
    }
  });
}
