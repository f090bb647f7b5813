// The soak of one shared directory on an untidy machine: see docs/internals/soak.md.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { TemporaryDirectory } from '../../../system/harness/temporary-directory.ts';
import { Auditor } from '../auditor.ts';
import { Check } from '../check.ts';
import { readJournals } from '../journal.ts';
import { hasEnoughSamples, readOptions, report, runAndCheck, samplePauseMs, tell } from '../soak-steps.ts';
import { Installation } from './installation.ts';
import { checkReliances, observeOwners } from './untidy-checks.ts';
import { UntidyFaults } from './untidy-faults.ts';
import { UntidyMachine } from './untidy-machine.ts';

/** In this first part of the run the faults spare the host, so that its resources can be judged. */
const hostLife = 0.35;
/** A start of a process costs much more CPU than its load, so faults keep this distance. */
const faultEveryMaxMs = 8_000;
const auditEveryMs = 60_000;

const { durationMs, seed } = readOptions(
  'soak untidy',
  'Runs different programs, users and releases on one shared directory through faults, and checks writes, locks and resources.',
);
/**
 * V8 compiles the member's code during a process's first turns as the host, so its heap grows. The second program gets
 * these turns early, because a trend is judged in the second half of a life. They do not count towards the duration.
 */
const warmUpTurns = Math.min(20, Math.floor(durationMs / 90_000));

report(await soak());

async function soak(): Promise<readonly Check[]> {
  await using directory = await TemporaryDirectory.create();
  tell(`seed ${seed}; data, logs and journals are in ${directory.path}`);
  await using machine = new UntidyMachine(await Installation.create(directory.path), seed);
  const [auditor, faults] = [new Auditor(machine), new UntidyFaults(machine, seed)];
  const owners = new Check('root leaves every file to the owner of the store', 'looks at a file');
  const checks = await runAndCheck(machine, auditor, faults.counts, async () => {
    await machine.start();
    await runFaults(machine, faults, auditor, owners);
  });
  console.log('Processes:');
  for (const [kind, count] of machine.startCounts) console.log(`${String(count).padStart(7)} ${kind}`);
  const all = [...checks, ...checkReliances(await readJournals(machine.directory, 'reliance')), owners];
  if (!all.every((check) => check.hasPassed)) directory.keep();
  return all;
}

async function runFaults(
  machine: UntidyMachine,
  faults: UntidyFaults,
  auditor: Auditor,
  owners: Check,
): Promise<void> {
  const startedMs = performance.now();
  const elapsedMs = (): number => performance.now() - startedMs;
  let auditedMs = 0;
  const step = async (sparesHost: boolean): Promise<void> => {
    const distance = sleep(Math.min(faultEveryMaxMs, durationMs / 100));
    const fault = await faults.next(sparesHost);
    await machine.revokeOrphanedLeases();
    await machine.awaitProgress(machine.running, ['writes']);
    tell(`${fault}; then ${(await machine.lastingHost()).name} is the host`);
    observeOwners(owners, machine);
    await distance;
    if (elapsedMs() - auditedMs < auditEveryMs) return;
    await machine.settle();
    tell(`audit of ${await auditor.audit()} keys`);
    await auditor.sweep();
    auditedMs = elapsedMs();
  };
  const [host, { second }] = [await machine.lastingHost(), machine];
  await host.process.call('startSampling', 'host', samplePauseMs(hostLife * durationMs));
  // The second program is a guest, except when the service is down.
  await second.process.call('startSampling', 'guest', samplePauseMs(durationMs));
  while (elapsedMs() < hostLife * durationMs || !(await hasEnoughSamples(machine, ['host']))) {
    await step(true);
    assert.equal((await machine.lastingHost()).name, host.name, 'the long-lived host is still the host');
  }
  await host.process.call('stopSampling');
  const remainingMs = durationMs - elapsedMs();
  faults.addTurnsOfSecond(warmUpTurns);
  for (let turn = 0; turn < warmUpTurns; turn += 1) await step(false);
  const endMs = elapsedMs() + remainingMs;
  while (elapsedMs() < endMs || !faults.hasRunAll || !(await hasEnoughSamples(machine, ['guest'])))
    await step(false);
  await second.process.call('stopSampling');
  // The last writes need a host with the backup.
  await faults.letServiceHost();
  await machine.revokeOrphanedLeases();
}
