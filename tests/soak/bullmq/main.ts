// The soak of BullMQ: see docs/internals/soak.md.
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { TemporaryDirectory } from '../../system/harness/temporary-directory.ts';
import type { Check } from '../shared/check.ts';
import { report, tell } from '../shared/soak-steps.ts';
import { natural, positive } from '../soak-options.ts';
import { Deployment, type Setup, setups } from './deployment.ts';
import { QueueSoak } from './queue-soak.ts';
import { RedisTrap } from './redis-trap.ts';

const { setup, minutes, seed, levels, timing } = new Command('soak bullmq')
  .description(
    "Runs BullMQ's workers and producers through faults, and checks jobs, schedulers and resources.",
  )
  .addOption(
    new Option('--setup <setup>', 'a shared store, or three members').choices(setups).default('shared'),
  )
  .option('--minutes <minutes>', 'how long the load goes on, at least', positive, 30)
  .option('--seed <seed>', 'chooses the jobs and the faults', natural, randomInt(1_000_000))
  .option('--no-levels', 'do not judge memory and live keys, which need a long run')
  .option('--no-timing', 'only print stalls and timeouts that no fault explains, as on a busy machine')
  .parse()
  .opts<{ setup: Setup; minutes: number; seed: number; levels: boolean; timing: boolean }>();

report(await soak());

async function soak(): Promise<readonly Check[]> {
  await using directory = await TemporaryDirectory.create();
  tell(`${setup}, seed ${seed}; data, logs and journals are in ${directory.path}`);
  // The processes inherit it, and then start with much less CPU.
  process.env['NODE_COMPILE_CACHE'] ??= join(directory.path, 'compile-cache');
  using trap = await RedisTrap.open();
  await using deployment = await Deployment.prepare(setup, directory.path, seed, trap.connection);
  const options = {
    directory: directory.path,
    durationMs: minutes * 60_000,
    seed,
    hasLevels: levels,
    hasTiming: timing,
  };
  const checks = [...(await new QueueSoak(deployment, options).run()), trap.check()];
  if (!checks.every((check) => check.hasPassed)) directory.keep();
  return checks;
}
