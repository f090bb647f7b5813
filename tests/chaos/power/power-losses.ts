import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { join } from 'node:path';
import { seededRandom } from '@quorate/raft/testing';
import { root } from '../../../release/root-package.ts';
import { buildCommand } from '../../runner/built-command.ts';
import type { ChaosOptions } from '../chaos-options.ts';
import { moments, PowerRun } from './power-run.ts';

export type PowerOutcome = {
  readonly acknowledged: number;
  /** An explanation of the first violation, or null. */
  readonly problem: string | null;
};

/** Cuts the power `options.losses` times. A cluster meets each moment once, and then a new one follows. */
export async function runPowerLosses(
  options: ChaosOptions,
  tell: (line: string) => void,
): Promise<PowerOutcome> {
  // From here the built command finds the package lmdb.
  const cache = join(root, 'node_modules/.cache');
  mkdirSync(cache, { recursive: true });
  using directory = mkdtempDisposableSync(join(cache, 'power-loss-'));
  process.once('exit', () => directory.remove()); // A signal skips the disposal.
  // A mutation changes the sources while they are loaded.
  const built = process.env['QUORATE_MUTATION'] === undefined ? await buildCommand(directory.path) : null;
  const possible = moments.filter((moment) => options.members > 1 || moment !== 'snapshot-installation');
  let acknowledged = 0;
  for (let losses = 0; losses < options.losses; ) {
    await using run = await PowerRun.prepare(options, seededRandom(options.seed, `chaos.power.${losses}`));
    const { cluster, ledger } = run;
    if (built !== null) for (const member of cluster.members) member.command = [process.execPath, built];
    if (options.keep) cluster.keepDirectory();
    for (const moment of possible.slice(0, options.losses - losses)) {
      losses += 1;
      try {
        tell(`power loss ${losses}: ${(await run.lose(moment)) ? 'during' : 'right after'} ${moment}`);
      } catch (error) {
        // A mutation is meant to fail, so nobody needs its images.
        if (built !== null) cluster.keepDirectory();
        const problem = `power loss ${losses}, at ${moment}: ${String(error)}`;
        return { acknowledged: acknowledged + ledger.acknowledged, problem };
      }
    }
    acknowledged += ledger.acknowledged;
  }
  return { acknowledged, problem: null };
}
