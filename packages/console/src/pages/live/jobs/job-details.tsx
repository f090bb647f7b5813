import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { may } from '../../../api/rights.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { ConfirmDialog } from '../../../components/confirm-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { shellCommand } from '../../../components/shell-command.ts';
import { type Column, Table } from '../../../components/table.tsx';
import { durationText } from '../time-left.ts';
import { type Job, type JobRun, readRuns } from './job-api.ts';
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
      cell: ({ state, attempt }) => {
        const shown = state === 'running' && runningOn === null ? 'abandoned' : state;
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
  return namespace === '' ? name : `${name} in ${namespace}`;
}

function commandOf(verb: string, { name, namespace }: Job): string {
  return shellCommand([
    'quorate',
    'jobs',
    verb,
    name,
    ...(namespace === '' ? [] : ['--namespace', namespace]),
  ]);
}

function tookOf({ startedAt, endedAt }: JobRun): string {
  if (endedAt === null) return '';
  const tookMs = Date.parse(endedAt) - Date.parse(startedAt);
  return tookMs < 1_000 ? `${tookMs} ms` : durationText(tookMs);
}

/** A button that has a process run the job, if the user may ask for that. */
export function RunNow({ api, job, onAsked }: JobProps & { readonly onAsked: (news: string) => void }) {
  const [isAsking, setAsking] = useState(false);
  const name = titleOf(job);
  if (!may.write({ start: `${job.path}/`, end: `${job.path}0` })) return null;
  const run = async (): Promise<void> => {
    const outcome = await triggerJob(api, job.path);
    onAsked(
      outcome === 'started' ? `${name} was started.` : `${name} is running, and runs again afterwards.`,
    );
  };
  return (
    <>
      <Button onClick={() => setAsking(true)}>Run now</Button>
      {isAsking && (
        <ConfirmDialog
          title={`Run ${name} now?`}
          consequence="One process runs it once, after the present run if there is one. The schedule stays."
          action="Run now"
          command={commandOf('run', job)}
          onConfirm={run}
          onClose={() => setAsking(false)}
        />
      )}
    </>
  );
}
