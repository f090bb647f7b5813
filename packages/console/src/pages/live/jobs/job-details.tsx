import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { CommandBlock } from '../../../components/command-block.tsx';
import { ConfirmDialog } from '../../../components/confirm-dialog.tsx';
import { shownName } from '../../../components/shown-name.ts';
import { Notice } from '../../../components/notice.tsx';
import { shellCommand } from '../../../components/shell-command.ts';
import { type Column, Table } from '../../../components/table.tsx';
import { formatTime } from '../../../components/units.ts';
import { durationText } from '../time-left.ts';
import { type Job, type JobRun, mayRun, readRuns } from './job-api.ts';
import { triggerJob } from './trigger-job.ts';

type JobProps = { readonly api: Api; readonly job: Job };

/** The latest runs of a job, with their errors. */
export function JobHistory({ api, job }: JobProps) {
  const { path, latestRun, runningOn } = job;
  // The list of jobs is polled, and tells when there is something new.
  const { value, error } = usePolled(async (signal) => readRuns(api, path, signal), null, [
    JSON.stringify(latestRun),
  ]);
  const columns: readonly Column<JobRun>[] = [
    { title: 'Started', cell: ({ startedAt }) => new Date(startedAt).toLocaleString('sv') },
    {
      title: 'Result',
      cell: ({ state, attempt, startedAt }) => {
        // The list of jobs may not know of a run that has just begun.
        const isOver = runningOn === null && startedAt <= (latestRun?.startedAt ?? '');
        const shown = state === 'running' && isOver ? 'abandoned' : state;
        return (
          <span class={shown === 'failed' || shown === 'abandoned' ? 'deleted' : 'put'}>
            {shown}
            {attempt > 1 && `, attempt ${attempt}`}
          </span>
        );
      },
    },
    { title: 'Took', cell: tookOf, isNumber: true },
    { title: 'Process', cell: ({ process }) => <span class="job-process">{process}</span> },
    {
      title: 'Error',
      cell: (run) =>
        typeof run.error === 'string' && (
          <details class="job-error">
            <summary>{run.error.split('\n', 1).join().slice(0, 120)}</summary>
            <pre>{run.errorDetails ?? run.error}</pre>
          </details>
        ),
    },
  ];
  return (
    <>
      <h2>Runs of {titleOf(job)}</h2>
      <Notice title="Cannot read the runs" error={error} />
      {value !== null && (
        <Table
          caption="Runs"
          columns={columns}
          rows={value}
          keyOf={({ lease }) => lease}
          empty="It has not run yet."
        />
      )}
      <CommandBlock command={commandOf('history', job)} />
    </>
  );
}

function titleOf({ name, namespace }: Job): string {
  return namespace === '' ? shownName(name) : `${shownName(name)} in ${shownName(namespace)}`;
}

function commandOf(verb: string, { name, namespace }: Job): string {
  // Without the option, `run` would start a namesake in any namespace once this job is deleted.
  const option = verb === 'run' || namespace !== '' ? ['--namespace', namespace] : [];
  return shellCommand(['quorate', 'jobs', verb, name, ...option]);
}

function tookOf({ startedAt, endedAt }: JobRun): string {
  if (endedAt === null) return '';
  const tookMs = Date.parse(endedAt) - Date.parse(startedAt);
  return tookMs < 1_000 ? `${tookMs} ms` : durationText(tookMs);
}

type RunNowProps = JobProps & {
  readonly listed: readonly Job[];
  /** `news` is in the past tense, so that it stays true. */
  readonly onAsked: (news: string) => void;
  readonly onClose: () => void;
};

/** Asks whether a process is to run the job. */
export function RunNow({ api, job, listed, onAsked, onClose }: RunNowProps) {
  const name = titleOf(job);
  const run = async (): Promise<void> => {
    const trimmable = listed.filter((each) => each.namespace === job.namespace && mayRun(each));
    const outcome = await triggerJob(api, job.path, trimmable);
    const time = formatTime(Date.now());
    const news = {
      started: `${name} was started at ${time}.`,
      queued: `A run of ${name} was requested at ${time}, to follow the run that was in progress.`,
      unknown: `A run of ${name} was requested at ${time}, but the console could not see whether it started.`,
    };
    onAsked(news[outcome]);
  };
  return (
    <ConfirmDialog
      title={`Run ${name} now?`}
      consequence={
        <>
          <p>One process runs it once, after the present run if there is one. The schedule stays.</p>
          <p class="muted">
            If the store has no room for it, each job of this namespace keeps only its latest two runs.
          </p>
          {!listed.some(({ path }) => path === job.path) && (
            <p class="notice" role="alert">
              The job is no longer in the list.
            </p>
          )}
        </>
      }
      action="Run now"
      command={commandOf('run', job)}
      onConfirm={run}
      onClose={onClose}
    />
  );
}
