import { writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { describeMachine, formatPage } from '@quorate/bench';
import { checkoutCommit, ProgressBar } from '@quorate/simulator';
import { table as formatTable } from '../../benchmarks/src/table.ts';
import { soakByCalendar } from './calendar/calendar-soak.ts';
import { parseSoakOptions, type SoakOptions } from './soak-options.ts';
import {
  chartsOf,
  checkTrends,
  describeRun,
  type MeasuredTrend,
  summarizeSoak,
  trendsOf,
} from './soak-report.ts';
import { type SoakCheck, SoakRun } from './soak-run.ts';

/** The report is also written while the run goes on. */
const reportEveryMs = 60_000;

const options = parseSoakOptions(process.argv.slice(2));
// After an unexpected failure, parts of the load may still wait for something.
process.exit(
  await (options.calendar === null ? soak(options) : soakByCalendar(options.calendar, options.isJson)),
);

async function soak({ plan, html, isJson, keep }: SoakOptions): Promise<0 | 1> {
  const startedMs = performance.now();
  const elapsedMs = (): number => performance.now() - startedMs;
  const bar = new ProgressBar(process.stderr, () => elapsedMs() / plan.durationMs);
  const tell = (line: string): void => {
    bar.clear();
    process.stderr.write(`${line}\n`);
  };
  const commit = checkoutCommit();
  const { cores, cpu, node } = describeMachine();
  const place = `Commit ${commit}, seed ${plan.seed}, ${cores} x ${cpu} with Node.js ${node}.`;
  try {
    await writeFile(html, ''); // Find a wrong path before the run, which takes long.
  } catch (error) {
    tell(`cannot write the report: ${String(error)}`);
    return 1;
  }
  tell(`${place}\nThe report is in ${html}. Ctrl+C ends the run early.`);
  await using run = await SoakRun.start(plan, tell);
  // The first signal ends the run in order. The second one ends the process, and its members with it.
  process.once('SIGINT', () => {
    run.stop();
    process.once('SIGINT', () => process.exit(130));
  });
  tell(`The logs of the members are in ${run.cluster.directory}.`);
  const members = run.cluster.members.map(({ name }) => name);
  const report = async (trends: readonly MeasuredTrend[], checks: readonly SoakCheck[]): Promise<void> => {
    const summary = summarizeSoak([...describeRun(run), place], trends, checks);
    await writeFile(html, formatPage('Quorate soak test', summary, chartsOf(run.samples, members)));
  };
  const ticker = setInterval(() => bar.update(describeRun(run).slice(0, 1), elapsedMs()), 200);
  const reporter = setInterval(() => {
    tell(
      `${(run.elapsedMs / 60_000).toFixed(1)} min: load average ${loadavg()[0]?.toFixed(1)}. ${run.elections.describe()}`,
    );
    report(trendsOf(run.samples, members, plan), []).catch((error: unknown) => tell(String(error)));
  }, reportEveryMs);
  const seen = await run.run();
  clearInterval(ticker);
  clearInterval(reporter);
  const trends = trendsOf(run.samples, members, plan);
  const needless = { property: 'only faults change the leader', problems: run.elections.unexplained };
  const checks = [...seen, needless, checkTrends(trends)].filter((check) => check !== null);
  await report(trends, checks);
  const isSound = checks.every(({ problems }) => problems.length === 0);
  if (!isSound || keep) run.cluster.keepDirectory();
  const { introduction, table, notes } = summarizeSoak(describeRun(run), trends, checks);
  const text = [...introduction, '', formatTable(table.headings, table.rows), '', ...notes];
  const json = { commit, plan, checks, trends, samples: run.samples.rows };
  tell('');
  process.stdout.write(`${isJson ? JSON.stringify(json) : text.join('\n')}\n`);
  return isSound ? 0 : 1;
}
