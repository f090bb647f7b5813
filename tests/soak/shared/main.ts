// The soak of shared directories: see docs/internals/soak.md.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { Command } from 'commander';
import { TemporaryDirectory } from '../../system/harness/temporary-directory.ts';
import { natural, positive } from '../soak-options.ts';
import { Auditor } from './auditor.ts';
import { Check } from './check.ts';
import { FaultSchedule } from './fault-schedule.ts';
import { readJournals } from './journal.ts';
import { checkJournals, countWrites } from './journal-checks.ts';
import { SharedCluster } from './shared-cluster.ts';

/** The rolling restart ends the long lives, so it comes late. This is the part of the run before it. */
const restartAfter = 0.85;
const samplesPerRun = 150;
const samplePauseMinMs = 3_000;
/** A trend needs this many samples of a process. The rolling restart waits for them. */
const samplesMin = 48;
/** A start of a process costs much more CPU than its load, so faults keep this distance. */
const faultEveryMaxMs = 20_000;
const auditEveryMaxMs = 90_000;

const { minutes, seed } = new Command('soak:shared')
  .description(
    'Runs three members in shared directories through faults, and checks writes, locks and resources.',
  )
  .option('--minutes <minutes>', 'how long the load goes on, at least', positive, 30)
  .option('--seed <seed>', 'chooses the faults', natural, randomInt(1_000_000))
  .parse()
  .opts<{ minutes: number; seed: number }>();
const durationMs = minutes * 60_000;

const checks = await soak();
const failedCount = checks.filter((check) => !check.hasPassed).length;
for (const check of checks) console.log(check.describe());
console.log(`${checks.length - failedCount} passed, ${failedCount} failed`);
process.exitCode = failedCount === 0 ? 0 : 1;

function tell(line: string): void {
  console.log(`${(process.uptime() / 60).toFixed(1).padStart(5)} min  ${line}`);
}

async function soak(): Promise<readonly Check[]> {
  await using directory = await TemporaryDirectory.create();
  tell(`seed ${seed}; data, logs and journals are in ${directory.path}`);
  // The processes inherit it, and then start with much less CPU.
  process.env['NODE_COMPILE_CACHE'] = join(directory.path, 'compile-cache');
  await using cluster = new SharedCluster(directory.path, seed);
  const [auditor, faults] = [new Auditor(cluster), new FaultSchedule(cluster, seed)];
  const completion = new Check('the run ends without an unexpected error or warning', 'faults');
  try {
    await cluster.start();
    await runFaults(cluster, faults, auditor);
    await finish(cluster, auditor);
  } catch (error) {
    const printed = [...cluster.running].map(({ process }) => process.errors);
    completion.observe(`${inspect(error)}\n${printed.join('')}`, 0);
  }
  console.log('Faults:');
  for (const [name, count] of faults.counts) {
    console.log(`${String(count).padStart(7)} ${name}`);
    completion.observe(null, count);
  }
  console.log(['Writes:', ...countWrites(await readJournals(directory.path, 'write'))].join('\n'));
  const all = [completion, ...auditor.checks, ...(await checkJournals(directory.path))];
  if (!all.every((check) => check.hasPassed)) directory.keep();
  return all;
}

async function runFaults(cluster: SharedCluster, faults: FaultSchedule, auditor: Auditor): Promise<void> {
  const startedMs = performance.now();
  const elapsedMs = (): number => performance.now() - startedMs;
  let auditedMs = 0;
  const step = async (): Promise<void> => {
    const distance = sleep(Math.min(faultEveryMaxMs, durationMs / 12));
    tell(await faults.next());
    await cluster.settle();
    await distance;
    if (elapsedMs() - auditedMs < Math.min(auditEveryMaxMs, durationMs / 6)) return;
    auditedMs = elapsedMs();
    tell(`audit of ${await auditor.audit()} keys`);
    await auditor.sweep();
  };
  const [{ host }, { guest }] = [await cluster.rolesOf('a'), await cluster.rolesOf('b')];
  const pauseMs = Math.max(samplePauseMinMs, durationMs / samplesPerRun);
  await cluster.settle();
  for (const { process } of [host, guest]) await process.call('startSampling', pauseMs);
  while (elapsedMs() < restartAfter * durationMs || !faults.hasRunAll || !(await hasEnoughSamples(cluster))) {
    await step();
    assert.ok(!(await guest.process.isHost()), 'the long-lived guest is still a guest');
  }
  for (const { process } of [host, guest]) await process.call('stopSampling');
  await faults.restartAll();
  tell('rolling restart');
  await cluster.settle();
  while (elapsedMs() < durationMs) await step();
}

async function hasEnoughSamples({ directory }: SharedCluster): Promise<boolean> {
  const byRole = Object.groupBy(await readJournals(directory, 'sample'), ({ role }) => role);
  return Math.min(byRole.host?.length ?? 0, byRole.guest?.length ?? 0) >= samplesMin;
}

async function finish(cluster: SharedCluster, auditor: Auditor): Promise<void> {
  await Promise.all([...cluster.running].map(async ({ process }) => process.call('stopLoad')));
  for (const worker of cluster.running) await cluster.progressOf(worker);
  tell(`last audit of ${await auditor.audit()} keys`);
  await auditor.checkOutcomes();
  await auditor.awaitBackup();
  await Promise.all([...cluster.running].map(async (worker) => cluster.end(worker, 'close')));
  tell('restoring the backup');
  await auditor.checkBackup();
}
