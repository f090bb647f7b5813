// The steps that the soaks of shared directories have in common.
import { randomInt } from 'node:crypto';
import { inspect } from 'node:util';
import { Command } from 'commander';
import { natural, positive } from '../soak-options.ts';
import type { Auditor } from './auditor.ts';
import { Check } from './check.ts';
import { readJournals, type Role } from './journal.ts';
import { checkJournals, countWrites } from './journal-checks.ts';
import type { LoadedProcesses } from './loaded-processes.ts';

const samplesPerLife = 150;
const samplePauseMinMs = 3_000;
/** A trend needs this many samples of a process. */
const samplesMin = 48;

export function readOptions(name: string, description: string): { durationMs: number; seed: number } {
  const { minutes, seed } = new Command(name)
    .description(description)
    .option('--minutes <minutes>', 'how long the load goes on, at least', positive, 30)
    .option('--seed <seed>', 'chooses the faults', natural, randomInt(1_000_000))
    .parse()
    .opts<{ minutes: number; seed: number }>();
  return { durationMs: minutes * 60_000, seed };
}

export function tell(line: string): void {
  console.log(`${(process.uptime() / 60).toFixed(1).padStart(5)} min  ${line}`);
}

export function samplePauseMs(lifeMs: number): number {
  return Math.max(samplePauseMinMs, lifeMs / samplesPerLife);
}

export async function hasEnoughSamples(
  { directory }: LoadedProcesses,
  roles: readonly Role[],
): Promise<boolean> {
  const byRole = Object.groupBy(await readJournals(directory, 'sample'), ({ role }) => role);
  return roles.every((role) => (byRole[role]?.length ?? 0) >= samplesMin);
}

/** Runs `work`, which fills `faultCounts`. Then it ends the processes, restores the backup, and resolves to the checks. */
export async function runAndCheck(
  processes: LoadedProcesses,
  auditor: Auditor,
  faultCounts: ReadonlyMap<string, number>,
  work: () => Promise<void>,
): Promise<readonly Check[]> {
  const completion = new Check('the run ends without an unexpected error or warning', 'faults');
  try {
    await work();
    await finish(processes, auditor);
  } catch (error) {
    const printed = [...processes.running].map(({ process }) => process.errors);
    completion.observe(`${inspect(error)}\n${printed.join('')}`, 0);
  }
  console.log('Faults:');
  for (const [name, count] of faultCounts) {
    console.log(`${String(count).padStart(7)} ${name}`);
    completion.observe(null, count);
  }
  console.log(['Writes:', ...countWrites(await readJournals(processes.directory, 'write'))].join('\n'));
  return [completion, ...auditor.checks, ...(await checkJournals(processes.directory))];
}

async function finish(processes: LoadedProcesses, auditor: Auditor): Promise<void> {
  await Promise.all([...processes.running].map(async ({ process }) => process.call('stopLoad')));
  for (const worker of processes.running) await processes.progressOf(worker);
  tell(`last audit of ${await auditor.audit()} keys`);
  await auditor.checkOutcomes();
  await auditor.awaitBackup();
  await Promise.all([...processes.running].map(async (worker) => processes.end(worker, 'close')));
  tell('restoring the backup');
  await auditor.checkBackup();
}

/** Prints the checks, and sets the exit code. */
export function report(checks: readonly Check[]): void {
  const failedCount = checks.filter((check) => !check.hasPassed).length;
  for (const check of checks) console.log(check.describe());
  console.log(`${checks.length - failedCount} passed, ${failedCount} failed`);
  process.exitCode = failedCount === 0 ? 0 : 1;
}
