import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk } from '@quorate/storage/testing';
import { differenceOf, trueKeys } from '../backup/drill-judge.ts';
import { foreignValue, lowTransactionLimit, type Mistake, Undoer } from '../backup/undoer.ts';
import type { WatchTruth } from '../checkers/watch-truth.ts';
import type { Violation } from '../cluster/run-observer.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import type { BackupWorkload } from './backup-workload.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** The complete undos, those that a later run resumed, and those whose past came from the backup. */
export type UndoFigures = { readonly undos: number; readonly resumed: number; readonly fromBackup: number };

const settleMaxMs = 20_000;

/** The undos of a run with a backup, and their judge. */
export class UndoWorkload implements Workload {
  readonly #undoer: Undoer;
  readonly #programs: Programs;

  constructor({ bucket, trueTimes }: BackupWorkload, parts: RunParts) {
    const disk = new MemoryDisk({ random: seededRandom(parts.cluster.plan.seed, 'undo.disk') });
    this.#undoer = new Undoer(disk, bucket, trueTimes);
    this.#programs = new Programs(parts);
  }

  get figures(): UndoFigures {
    const ends = this.#undoer.mistakes.flatMap(({ end }) => (end === null || end === 'lost' ? [] : end));
    return {
      undos: ends.length,
      resumed: ends.filter(({ isResumed }) => isResumed).length,
      fromBackup: ends.filter(({ source }) => source === 'backup').length,
    };
  }

  start(): void {
    this.#programs.start('undo', { hasOwnHost: true, intercept: lowTransactionLimit }, async (program) =>
      this.#undoer.run(program),
    );
  }

  stop(): void {
    this.#undoer.isStopped = true;
    if (this.#undoer.unfinished === undefined) this.#programs.stop();
  }

  settle(servingMs: number): boolean | Violation {
    const { unfinished } = this.#undoer;
    if (unfinished === undefined) return true;
    return servingMs > settleMaxMs && violation(unfinished, 'does not end after the faults');
  }

  judge({ truth }: LogReplay): Violation | null {
    for (const mistake of this.#undoer.mistakes) {
      const fault = faultOf(mistake, truth);
      if (fault !== null) return violation(mistake, fault);
    }
    return null;
  }
}

function faultOf(
  { prefix, good, bad, plannedAt, foreignKey, end }: Mistake,
  truth: WatchTruth,
): string | null {
  const valuesAt = (revision: number): Map<string, string> =>
    new Map(
      [...trueKeys(truth, prefix, revision)].map(([key, state]) => [key, state.slice(0, state.indexOf(','))]),
    );
  const [wanted, spoiled] = [valuesAt(good), valuesAt(bad)];
  // The writes of an undo may compact its past, so it must not need that once it has begun.
  for (const revision of plannedAt) {
    const found = valuesAt(revision);
    const keys = [...wanted.keys()];
    const isHalfway = [wanted, spoiled].every((state) =>
      keys.some((key) => found.get(key) === state.get(key)),
    );
    if (isHalfway) return `needed its past again at revision ${revision}, when it was half done`;
  }
  if (end === null || end === 'lost') return null;
  if (foreignKey !== null) wanted.set(foreignKey, foreignValue);
  return differenceOf(valuesAt(end.revision), wanted);
}

function violation({ prefix, good }: Mistake, fault: string): Violation {
  return { property: 'undo', explanation: `the undo of ${prefix} to revision ${good} ${fault}` };
}
