import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { thisCheckout } from './comparison/built-quorate.ts';
import { reportFailure, withWorkspace } from './comparison/command.ts';
import type { Workspace } from './comparison/deployment.ts';
import { type CountOptions, parseCountOptions, usage } from './count/count-options.ts';
import { measure } from './count/measure.ts';
import { formatRecord, parseRecord } from './count/record.ts';
import { planRecording } from './count/recording.ts';
import { formatTable } from './count/report.ts';
import { judgeByRecord, judgeByVersion, type Verdict } from './count/verdict.ts';

const recordFile = join(thisCheckout, 'benchmarks/counts.txt');
/** It only ends a run that hangs. A busy machine needs a small part of it. */
const timeLimitMinutes = 15;

async function compareWithRecord(seed: number, workspace: Workspace): Promise<readonly Verdict[]> {
  const record = parseRecord(await readFile(recordFile, 'utf8'));
  const now = await measure(thisCheckout, seed, workspace);
  console.log(formatTable(record, now.counts, 'record'));
  const verdicts = printFaults(judgeByRecord(record, now));
  if (verdicts.some(({ outcome }) => outcome === 'failed'))
    console.log('\nTo accept growth, run npm run bench -- count --record --reason "why it is worth it".');
  return verdicts;
}

async function compareWithVersion(
  version: string,
  seed: number,
  workspace: Workspace,
): Promise<readonly Verdict[]> {
  const other = await measure(version, seed, workspace);
  const now = await measure(thisCheckout, seed, workspace);
  console.log(formatTable(other.counts, now.counts, version));
  return printFaults(judgeByVersion(version, other, now));
}

async function recordCounts(
  reason: string | null,
  seed: number,
  workspace: Workspace,
): Promise<readonly Verdict[]> {
  const old = parseRecord(await readFile(recordFile, 'utf8'));
  const now = await measure(thisCheckout, seed, workspace);
  const { verdicts, record, message } = planRecording(old, now, reason);
  console.log(formatTable(old, now.counts, 'record'));
  printFaults(verdicts);
  if (record === null) {
    console.log('\nNothing is recorded. Every row must work, and growth needs --reason.');
    return verdicts;
  }
  await writeFile(recordFile, formatRecord(record));
  console.log('\nWrote benchmarks/counts.txt.');
  if (message.length > 0) console.log(`Put this into the commit's message:\n\n${message.join('\n')}`);
  return verdicts;
}

function printFaults(verdicts: readonly Verdict[]): readonly Verdict[] {
  for (const { row, outcome, lines } of verdicts) {
    if (outcome !== 'passed') console.log([`\n${row}: ${outcome}`, ...lines].join('\n  '));
  }
  return verdicts;
}

async function run(
  options: Exclude<CountOptions, { action: 'help' }>,
  workspace: Workspace,
): Promise<readonly Verdict[]> {
  if (process.platform !== 'linux')
    throw new Error('the counts are those of Linux, where a member writes its log differently');
  if (options.action === 'record') return recordCounts(options.reason, options.seed, workspace);
  if (options.against === null) return compareWithRecord(options.seed, workspace);
  return compareWithVersion(options.against, options.seed, workspace);
}

const verdicts: Verdict[] = [];
const timeLimit = AbortSignal.timeout(timeLimitMinutes * 60_000);
try {
  const options = parseCountOptions(process.argv.slice(2));
  if (options.action === 'help') console.log(usage);
  else {
    await withWorkspace(async ({ directory, signal }) => {
      verdicts.push(...(await run(options, { directory, signal: AbortSignal.any([signal, timeLimit]) })));
    });
    const count = (wanted: Verdict['outcome']): number =>
      verdicts.filter(({ outcome }) => outcome === wanted).length;
    console.log(`\n${count('passed')} passed, ${count('failed')} failed`);
    if (count('failed') > 0) process.exitCode = 1;
  }
} catch (error) {
  reportFailure(
    'bench count',
    timeLimit.aborted ? new Error(`no result after ${timeLimitMinutes} minutes`) : error,
  );
  console.log('0 passed, 1 failed');
}
