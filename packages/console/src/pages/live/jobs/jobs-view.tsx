import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Name } from '../../../components/name.tsx';
import { Notice } from '../../../components/notice.tsx';
import { type Column, Table } from '../../../components/table.tsx';
import { useNow } from '../../../components/use-now.ts';
import { durationText } from '../time-left.ts';
import { endOf, type Job, listedMax, mayRun } from './job-api.ts';
import { JobHistory, RunNow } from './job-details.tsx';
import { useJobs } from './use-jobs.ts';

const intervals = { readMs: 2_000, searchMs: 30_000 };

const namespaces: Column<Job> = {
  title: 'Namespace',
  cell: ({ namespace }) => (
    <code>
      <Name text={namespace} />
    </code>
  ),
};

/** The jobs of which one process in a cluster runs each due time. */
export function JobsView({ api }: { readonly api: Api }) {
  const [chosen, choose] = useState<string | null>(null);
  const [asking, ask] = useState<Job | null>(null);
  const [news, setNews] = useState({ text: '' });
  const { value, error, search } = useJobs(api, intervals, news);
  const paths = search.value?.paths ?? [];
  const shown = value?.find(({ path }) => path === chosen);
  const onAsked = (job: Job, text: string): void => {
    choose(job.path);
    setNews({ text });
  };
  const actions: Column<Job> = {
    title: 'Actions',
    cell: (job) => mayRun(job) && <Button onClick={() => ask(job)}>Run now</Button>,
  };
  const nowMs = useNow();
  return (
    <>
      <Notice title="Cannot read the jobs" error={error} />
      <Notice title="Cannot search the namespaces for jobs" error={search.error} />
      {value !== null && (
        <>
          <p class="muted">
            Jobs that processes have scheduled with the client library. One of them runs each due time. Choose
            a job to see its runs.
          </p>
          <Table
            caption="Jobs"
            columns={[
              ...(paths.length > 0 ? [namespaces] : []),
              ...columnsFor(nowMs, choose),
              ...(value.some(mayRun) ? [actions] : []),
            ]}
            rows={value}
            keyOf={({ path }) => path}
            empty={
              search.value === null && search.error === null
                ? 'Searching the namespaces…'
                : 'No process has scheduled a job.'
            }
          />
          {search.value?.isComplete === false && (
            <p class="muted">Namespaces may have more jobs. This page shows at most {listedMax} of them.</p>
          )}
        </>
      )}
      {asking !== null && (
        <RunNow
          api={api}
          job={asking}
          listed={value ?? []}
          onAsked={(text) => onAsked(asking, text)}
          onClose={() => ask(null)}
        />
      )}
      <p role="status">{news.text}</p>
      {shown === undefined ? (
        <CommandBlock command="quorate jobs list" />
      ) : (
        <JobHistory key={shown.path} api={api} job={shown} />
      )}
    </>
  );
}

function columnsFor(nowMs: number, choose: (path: string) => void): readonly Column<Job>[] {
  return [
    {
      title: 'Job',
      cell: ({ name, path }) => (
        <button type="button" class="link" onClick={() => choose(path)}>
          <Name text={name} />
        </button>
      ),
    },
    {
      title: 'Schedule',
      cell: ({ expression, timeZone }) => (
        <>
          <code>{expression}</code> <span class="muted">{timeZone}</span>
        </>
      ),
    },
    {
      title: 'Next due',
      cell: ({ nextDue }) => {
        if (nextDue === null) return 'never';
        const leftMs = nextDue.getTime() - nowMs;
        return leftMs < 1_000 ? 'now' : `in ${durationText(leftMs)}`;
      },
    },
    { title: 'Last run', cell: (job) => <LastRun job={job} nowMs={nowMs} /> },
    {
      title: 'Process',
      cell: ({ runningOn, latestRun }) => <span class="job-process">{runningOn ?? latestRun?.process}</span>,
    },
  ];
}

function LastRun({ job, nowMs }: { readonly job: Job; readonly nowMs: number }) {
  const { runningOn, latestRun } = job;
  if (latestRun === null) return <span class="muted">none yet</span>;
  const { startedAt, error } = latestRun;
  const since = durationText(nowMs - Date.parse(startedAt));
  if (runningOn !== null) return <strong class="put">runs for {since}</strong>;
  const end = endOf(job);
  return (
    <span class={end === 'succeeded' ? '' : 'deleted'} title={error ?? ''}>
      {end}, {since} ago
    </span>
  );
}
