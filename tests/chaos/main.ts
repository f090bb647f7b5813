import { checkoutCommit, ProgressBar } from '@quorate/simulator';
import { type ChaosOptions, commandOf, parseChaosOptions } from './chaos-options.ts';
import { type ChaosFigures, type ChaosOutcome, ChaosRun } from './chaos-run.ts';
import { runLockChaos } from './locks/lock-chaos.ts';
import { runPowerLosses } from './power/power-losses.ts';
import { missingVolatileDisks } from './power/volatile-disk.ts';
import { drawSchedule, type Fault, faultText } from './schedule.ts';
import { runTenantChaos } from './tenants/tenant-chaos.ts';

// The reader of the output, such as `head`, may close the pipe early.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') {
    throw error;
  }
  process.exit(0);
});
// Turn signals into a normal exit, because only that ends the members, too.
process.once('SIGINT', () => process.exit(130));

const options = parseChaosOptions(process.argv.slice(2));
if (options.faults === 'power-loss') {
  process.exitCode = await powerLosses(options);
} else {
  const faults = drawSchedule({
    seed: options.seed,
    members: options.members,
    keys: options.keys,
    durationMs: options.minutes * 60_000,
    kinds: options.faults,
  });
  const run = options.workload === 'calls' ? chaos : workloadChaos;
  process.exitCode = options.dryRun ? printSchedule(faults) : await run(options, faults);
}

async function workloadChaos(chosen: ChaosOptions, schedule: readonly Fault[]): Promise<0 | 1> {
  console.log(`${commandOf(chosen)}  (commit ${checkoutCommit()})`);
  const run = chosen.workload === 'locks' ? runLockChaos : runTenantChaos;
  const { checks, writes, kept } = await run(chosen, schedule, (line) => console.log(`  ${line}`));
  console.log(`\nwrites: ${[...writes].map(([name, count]) => `${name} ${count}`).join(', ')}`);
  for (const { property, problem } of checks) {
    console.log(problem === null ? `ok: ${property}` : `VIOLATED: ${property}\n${problem}`);
  }
  if (kept !== null) console.log(`data and logs are in ${kept}`);
  const failed = checks.filter(({ problem }) => problem !== null).length;
  console.log(`${checks.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

async function powerLosses(chosen: ChaosOptions): Promise<0 | 1 | 2> {
  const missing = await missingVolatileDisks();
  if (missing !== false) {
    console.error(`error: ${missing}`);
    return 2;
  }
  console.log(`${commandOf(chosen)}  (commit ${checkoutCommit()})`);
  const { acknowledged, problem } = await runPowerLosses(chosen, (line) => console.log(`  ${line}`));
  console.log(`calls: ${acknowledged} answered`);
  if (problem !== null) {
    console.log(`VIOLATED: ${problem}\n0 passed, 1 failed`);
    return 1;
  }
  console.log('ok: every member starts, and has every acknowledged write\n1 passed, 0 failed');
  return 0;
}

function printSchedule(schedule: readonly Fault[]): 0 {
  process.stdout.write(`${schedule.map(faultText).join('\n')}\nseed ${options.seed}\n`);
  return 0;
}

async function chaos(chosen: ChaosOptions, schedule: readonly Fault[]): Promise<0 | 1> {
  const startedMs = performance.now();
  const elapsedMs = (): number => performance.now() - startedMs;
  const bar = new ProgressBar(process.stderr, () => elapsedMs() / (chosen.minutes * 60_000));
  const print = (line: string): void => {
    bar.clear();
    process.stdout.write(`${line}\n`);
  };
  print(`${commandOf(chosen)}  (commit ${checkoutCommit()})`);
  await using run = await ChaosRun.start(chosen, (line) => print(`  ${line}`));
  const ticker = setInterval(() => bar.update(run.progress(), elapsedMs()), 200);
  let outcome: ChaosOutcome;
  try {
    outcome = await run.run(schedule);
  } finally {
    clearInterval(ticker);
  }
  print('');
  print(describe(outcome.figures, elapsedMs()));
  const failed = outcome.checks.filter(({ problem }) => problem !== null);
  for (const { property, problem } of outcome.checks) {
    print(problem === null ? `ok: ${property}` : `VIOLATED: ${property}\n${problem}`);
  }
  if (failed.length > 0 || chosen.keep) {
    run.cluster.keepDirectory();
    print(`data, logs and history.jsonl are in ${run.cluster.directory}`);
  }
  if (failed.length > 0) {
    print(`the same faults and calls once more: ${commandOf(chosen)} --keep`);
  }
  // End the cluster first, because `.ci/run` reads the last line.
  await run[Symbol.asyncDispose]();
  print(`${outcome.checks.length - failed.length} passed, ${failed.length} failed`);
  return failed.length === 0 ? 0 : 1;
}

function describe(figures: ChaosFigures, elapsedMs: number): string {
  const kinds = [...figures.faults].map(([kind, count]) => `${kind} ${count}`);
  const failures = [...figures.failures].map(([code, count]) => `${code} ${count}`);
  const recovery = figures.recoveryMs === null ? 'never' : `${(figures.recoveryMs / 1000).toFixed(1)} s`;
  return [
    `${(elapsedMs / 1000).toFixed(0)} s, ${figures.revision} revisions, term ${figures.term}`,
    `calls: ${figures.answered} answered, ${figures.unknown} with unknown outcome, ${figures.failed} failed without effect (${failures.join(', ')})`,
    `faults: ${kinds.join(', ') || 'none'}`,
    `processes: ${figures.killed} killed, ${figures.restarted} restarted, ${figures.skipped} left alone as others dealt with them; ${figures.snapshots} snapshots fetched; ${figures.chunks} pieces of data through proxies`,
    `${figures.drafts} half-written snapshots offered, ${figures.damagedIndexes} starts without a sound index file, ${figures.killedThreads} threads killed`,
    `live again after ${recovery}, history judged in ${(figures.judgeMs / 1000).toFixed(1)} s`,
  ].join('\n');
}
