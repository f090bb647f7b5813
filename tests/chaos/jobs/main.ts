import { randomInt } from 'node:crypto';
import { Command } from 'commander';
import { runJobChaos } from './job-chaos.ts';

// Turn signals into a normal exit, because only that ends the workers, too.
process.once('SIGINT', () => process.exit(130));

const command = new Command('chaos jobs')
  .description('Kills processes that share a job of every second, and judges which due times had their turn.')
  .option('--minutes <minutes>', 'how long processes are killed, at most 15', Number, 1)
  .option('--seed <seed>', 'draws the kills (default: a random one)', Number, randomInt(1, 1_000_000));
const { minutes, seed } = command.parse().opts<{ minutes: number; seed: number }>();
// The store remembers the runs of 1,000 seconds.
if (!(minutes > 0 && minutes <= 15)) command.error('error: --minutes must be above 0 and at most 15');

console.log(`npm run chaos -- jobs --minutes ${minutes} --seed ${seed}`);
const { problems, figures } = await runJobChaos({ durationMs: minutes * 60_000, seed }, (line) =>
  console.log(`  ${line}`),
);
console.log(
  `${figures.kills} kills; ${figures.dueTimes} due times: ${figures.succeeded} succeeded, ${figures.abandoned} abandoned, ${figures.neverBegun} of them before the beginning; the latest claim came after ${figures.latestMs} ms`,
);
for (const problem of problems) console.log(`VIOLATED: ${problem}`);
console.log(problems.length === 0 ? 'ok: every due time had its turn once' : `${problems.length} violations`);
process.exitCode = problems.length === 0 ? 0 : 1;
