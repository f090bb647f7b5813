import type { RunRecord } from '@quorate/client';
import { printable } from '@quorate/text/printable';
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { shown, timeText } from '../format/cells.ts';
import { formatTable } from '../format/table.ts';
import { parseCount, parseDuration } from '../format/units.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { findJob, type ListedJob, listJobs } from './job-finder.ts';

type JobsOptions = RequestOptions & { readonly namespace?: string };

const namespaceFlag = '--namespace <prefix>';
const whichNamespace = 'the namespace of the job; needed if several have a job of this name';

/** `quorate jobs` */
export function addJobs(program: Command, cli: Invocation): void {
  const jobs = program
    .command('jobs')
    .summary('list scheduled jobs, see their runs, run one now')
    .description('Shows and starts the jobs that processes have scheduled with the client library.');
  addList(jobs, cli);
  addHistory(jobs, cli);
  addRun(jobs, cli);
}

function addList(jobs: Command, cli: Invocation): void {
  const command = jobs
    .command('list')
    .alias('ls')
    .summary('print the jobs')
    .description(
      'Prints each job with its schedule, its next due time and its last run, also those in namespaces.',
    )
    .option(namespaceFlag, 'print only the jobs of this namespace')
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: JobsOptions) => {
    const { jobs: found, warnings } = await cli.request(options, (client) =>
      listJobs(client, options.namespace),
    );
    const titles = ['NAMESPACE', 'JOB', 'SCHEDULE', 'NEXT DUE', 'LAST RUN', 'STARTED'];
    const first = found.some(({ namespace }) => namespace !== undefined) ? 0 : 1;
    const table = formatTable(
      titles.slice(first),
      found.map((job) => jobRow(job).slice(first)),
    );
    for (const warning of warnings) cli.context.stderr.write(`warning: ${warning}\n`);
    await cli.print(
      options,
      { jobs: found },
      found.length === 0 ? 'no process has scheduled a job\n' : table,
    );
  });
}

function addHistory(jobs: Command, cli: Invocation): void {
  const command = jobs
    .command('history')
    .summary('print the runs of a job')
    .description(
      'Prints the latest runs of a job, the latest first, and the latest error among them in full.',
    )
    .argument('<name>', 'the name of the job')
    .option(namespaceFlag, whichNamespace)
    .option('--limit <count>', 'how many runs to print', '20')
    .option('--json', 'print JSON, with every error in full');
  withConnection(command).action(async (name: string, options: JobsOptions & { readonly limit: string }) => {
    const limit = parseCount('--limit', options.limit, 1, 1_000);
    const { title, runs } = await cli.request(options, async (client) => {
      const prefix = await findJob(client, name, options.namespace);
      if (prefix === null)
        throw usageError(`there is no job ${shown(name)}`, '"quorate jobs list" prints the jobs.');
      return {
        title: titleOf(name, prefix),
        runs: await client.namespace(prefix).jobs.runs(name, { limit }),
      };
    });
    await cli.print(options, { runs }, runs.length === 0 ? `${title} has not run yet\n` : historyText(runs));
  });
}

function addRun(jobs: Command, cli: Invocation): void {
  const command = jobs
    .command('run')
    .summary('run a job now')
    .description(
      'Runs the job once in one of the processes that schedule it, after any current run. The command does not wait for it to finish. It fails if no process takes the job.',
    )
    .argument('<name>', 'the name of the job')
    .option(namespaceFlag, whichNamespace)
    .option('--wait <duration>', 'how long to wait for a process to take the job', '5s')
    .option('--json', 'print JSON');
  withConnection(command).action(async (name: string, options: JobsOptions & { readonly wait: string }) => {
    const waitMs = Math.ceil(parseDuration('--wait', options.wait));
    const { title, run } = await cli.request(options, async (client) => {
      // `trigger` says that there is no such job.
      const prefix = (await findJob(client, name, options.namespace)) ?? Buffer.from(options.namespace ?? '');
      // A request that is left behind would start the job whenever a process appears.
      using interruption = new Interruption(cli.context);
      const run = await client.namespace(prefix).jobs.trigger(name, { waitMs, signal: interruption.signal });
      return { title: titleOf(name, prefix), run };
    });
    const text =
      run === null ? 'is running, and runs again afterwards' : `was started on ${shown(run.process)}`;
    await cli.print(options, { isQueued: run === null, run }, `${title} ${text}\n`);
  });
}

function titleOf(name: string, prefix: Uint8Array): string {
  return prefix.length === 0 ? shown(name) : `${shown(name)} in ${printable(prefix)}`;
}

function jobRow(job: ListedJob): string[] {
  const { namespace = '', name, expression, timeZone, nextDueAt, latestRun, isRunning } = job;
  // Its process has died, and no other one has recorded that yet.
  const state = latestRun?.state === 'running' && !isRunning ? 'abandoned' : latestRun?.state;
  const cells = [
    namespace,
    name,
    `${expression} ${timeZone}`,
    nextDueAt === null ? 'never' : timeText(nextDueAt),
  ];
  return [...cells, state ?? 'none yet', latestRun === null ? '' : timeText(latestRun.startedAt)].map(shown);
}

function historyText(runs: readonly RunRecord[]): string {
  const rows = runs.map(({ dueAt, state, attempt, startedAt, endedAt, process, error }) => {
    const took = endedAt === null ? '' : `${((endedAt.getTime() - startedAt.getTime()) / 1_000).toFixed(1)}s`;
    const brief = error?.split('\n', 1).join().slice(0, 60) ?? '';
    return [timeText(dueAt), state, String(attempt), took, process, brief].map(shown);
  });
  const table = formatTable(['DUE', 'STATE', 'ATTEMPT', 'TOOK', 'PROCESS', 'ERROR'], rows);
  const failed = runs.find(({ error }) => error !== null);
  if (failed === undefined) return table;
  const lines = (failed.errorDetails ?? failed.error ?? '').split('\n').map(shown);
  return `${table}\nthe error of ${timeText(failed.dueAt)}:\n${lines.join('\n')}\n`;
}
