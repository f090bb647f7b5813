// The soak of shared directories: see docs/internals/soak.md.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { TemporaryDirectory } from '../../system/harness/temporary-directory.ts';
import { Auditor } from './auditor.ts';
import type { Check } from './check.ts';
import { FaultSchedule } from './fault-schedule.ts';
import { SharedCluster } from './shared-cluster.ts';
import { hasEnoughSamples, readOptions, report, runAndCheck, samplePauseMs, tell } from './soak-steps.ts';

/** The rolling restart ends the long lives, so it comes late. This is the part of the run before it. */
const restartAfter = 0.85;
/** A start of a process costs much more CPU than its load, so faults keep this distance. */
const faultEveryMaxMs = 20_000;
const auditEveryMaxMs = 90_000;

const { durationMs, seed } = readOptions(
  'soak shared',
  'Runs three members in shared directories through faults, and checks writes, locks and resources.',
);

report(await soak());

async function soak(): Promise<readonly Check[]> {
  await using directory = await TemporaryDirectory.create();
  tell(`seed ${seed}; data, logs and journals are in ${directory.path}`);
  // The processes inherit it, and then start with much less CPU.
  process.env['NODE_COMPILE_CACHE'] = join(directory.path, 'compile-cache');
  await using cluster = new SharedCluster(directory.path, seed);
  const [auditor, faults] = [new Auditor(cluster), new FaultSchedule(cluster, seed)];
  const all = await runAndCheck(cluster, auditor, faults.counts, async () => {
    await cluster.start();
    await runFaults(cluster, faults, auditor);
  });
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
  await cluster.settle();
  await host.process.call('startSampling', 'host', samplePauseMs(durationMs));
  await guest.process.call('startSampling', 'guest', samplePauseMs(durationMs));
  while (
    elapsedMs() < restartAfter * durationMs ||
    !faults.hasRunAll ||
    !(await hasEnoughSamples(cluster, ['host', 'guest']))
  ) {
    await step();
    assert.ok(!(await guest.process.isHost()), 'the long-lived guest is still a guest');
  }
  for (const { process } of [host, guest]) await process.call('stopSampling');
  await faults.restartAll();
  tell('rolling restart');
  await cluster.settle();
  while (elapsedMs() < durationMs) await step();
}
