import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildQuorate, thisCheckout } from './comparison/built-quorate.ts';
import { reportFailure, withRun } from './comparison/command.ts';
import { parseSettings, settingsFlags, settingsUsage } from './comparison/comparison-options.ts';
import { formatSettings, formatStore } from './comparison/comparison-report.ts';
import { type RowResult, runComparison } from './comparison/comparison-run.ts';
import type { Run } from './comparison/deployment.ts';
import { findLosses } from './guard/verdict.ts';
import { readFlags, UsageError } from './options.ts';
import { readProcessUsage } from './process-usage.ts';

const usage = `Usage: npm run bench -- guard [options]

Compares two versions of Quorate in the rows of npm run bench, in alternating turns. Names the rows that need over a
fifth more CPU time, whose successes/s fall by over a sixth, or in which requests fail, and then exits with 1. A suspect is
measured again on new clusters, with twice the rounds, and counts if two of up to three passes agree. Needs Linux and Go.

  --candidate VERSION  a commit, or a checkout after its npm ci (default this checkout, with its uncommitted changes)
  --against VERSION    the same for the baseline (default the last commit in release/released.txt)
${settingsUsage}`;

function lastRelease(): string {
  const lines = readFileSync(join(thisCheckout, 'release/released.txt'), 'utf8').trim();
  return lines.slice(lines.lastIndexOf(' ') + 1);
}

async function guard(run: Run, candidate: string, baseline: string): Promise<void> {
  if (readProcessUsage(process.pid) === null)
    throw new Error('CPU times come from /proc, which this system lacks');
  const systems = [await buildQuorate(run, candidate), await buildQuorate(run, baseline)];
  const names = systems.map(({ name }) => name);
  console.log(formatSettings(run.settings));
  const findings = await findLosses(run.settings.only, async (only, pass) => {
    if (pass > 1) console.log(`\nPass ${pass}, on new clusters: ${only.join(', ')}`);
    const longer = pass > 1 && { rounds: 2 * run.settings.rounds, singleRounds: 2 };
    const results: RowResult[] = [];
    for await (const rows of runComparison(
      { ...run, settings: { ...run.settings, only, ...longer } },
      systems,
    )) {
      console.log(formatStore(names, rows));
      results.push(...rows);
    }
    return results;
  });
  if (findings.length === 0) {
    console.log(`\nNo row is worse than with ${baseline}.`);
    return;
  }
  console.log(`\nWorse than ${baseline}:`);
  for (const { row, reason } of findings) console.log(`- ${row}: ${reason}`);
  process.exitCode = 1;
}

try {
  const text = { type: 'string' } as const;
  const flags = readFlags(process.argv.slice(2), { ...settingsFlags, candidate: text, against: text });
  const { candidate = thisCheckout, against = lastRelease() } = flags;
  // Passes are matched by the names of their rows, and a list gives several rows one name.
  if (flags.keys?.includes(',') === true) throw new UsageError('--keys takes one number here');
  if (flags.help === true) console.log(usage);
  else await withRun(parseSettings(flags), (run) => guard(run, candidate, against));
} catch (error) {
  reportFailure('bench guard', error);
}
