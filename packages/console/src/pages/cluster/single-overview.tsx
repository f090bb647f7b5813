import type { Api } from '../../api/api.ts';
import type { MemberReport, MemberState } from '../../api/cluster-report.ts';
import { may, readableSpans } from '../../api/rights.ts';
import { shownName } from '../../components/shown-name.ts';
import { formatBytes, formatSpan } from '../../components/units.ts';
import { addressOf } from '../../navigation/location.ts';
import { addressOfQueues, queuePrefix } from '../live/bullmq/use-queues.ts';
import { listedMax } from '../live/jobs/job-api.ts';
import { useJobs } from '../live/jobs/use-jobs.ts';
import { Alarms } from './alarms.tsx';
import { HealthBanner } from './health-banner.tsx';
import { type Answer, backupAnswer, jobsAnswer, spaceAnswer, withoutLoneVoter } from './single-member.ts';
import type { ClusterView } from './use-cluster.ts';
import { useQueuesAnswer } from './use-queues-answer.ts';

type SingleOverviewProps = {
  readonly api: Api;
  readonly view: ClusterView;
  /** Why there is no later report, or null. */
  readonly error: Error | null;
  readonly member: MemberReport;
  readonly state: MemberState;
};

/** This page stays open for long, so it asks less often than the page of the jobs. */
const jobIntervals = { readMs: 5_000, searchMs: 600_000 };

/** The top of the first page, if the cluster has only one member. */
export function SingleOverview({ api, view, error, member, state }: SingleOverviewProps) {
  const backup = backupAnswer(view, state);
  const jobs = useJobsAnswer(api);
  const queues = useQueuesAnswer(api);
  const findings = [...withoutLoneVoter(view.findings), ...(backup.remarks ?? []), ...(jobs.remarks ?? [])];
  return (
    <>
      <HealthBanner view={{ ...view, findings }} error={error} isBalanced={api.isBalanced} />
      <Alarms api={api} report={view.report} />
      <div class="answers">
        <Card title="Host" answer={hostAnswer(api, member, state)} />
        <Card title="Backup" answer={backup} address={addressOf('backups')} />
        <Card title="Space" answer={spaceAnswer(state, findings)} address={addressOf('usage')} />
        <Card title="Scheduled jobs" answer={jobs} address={addressOf('live', { view: 'jobs' })} />
        {queues !== null && (
          <Card title="Jobs of queues" answer={queues} address={addressOfQueues(queuePrefix())} />
        )}
      </div>
    </>
  );
}

function hostAnswer({ host }: Api, { name, clientUrls }: MemberReport, state: MemberState): Answer {
  const pid = state.pid ?? host?.pid;
  return {
    level: null,
    headline: pid === undefined ? shownName(name) : `Process ${pid}`,
    details: [
      `Up ${formatSpan(state.uptimeMs)}, release ${state.version}, ${formatBytes(state.memoryBytes)} of memory.`,
      ...(host === null ? [] : [`Processes that share the store: ${host.processes}.`]),
      ...clientUrls,
    ],
  };
}

function useJobsAnswer(api: Api): Answer {
  const { value, error, search } = useJobs(api, jobIntervals);
  const unknown = (...details: string[]): Answer => ({ level: null, headline: 'Unknown', details });
  if (readableSpans().length === 0) return unknown('You may not read them.');
  if (error !== null) return unknown(`Cannot read the jobs: ${error.message}`);
  if (value === null) return unknown();
  const doubts = [
    !may.read({ start: '', end: null }) && 'You may not read all keys, so there may be more.',
    search.error !== null && `Cannot search the namespaces: ${search.error.message}`,
    search.error === null && search.value === null && 'Searching the namespaces…',
    (search.value?.isComplete === false || value.length >= listedMax) && 'There may be more.',
  ];
  return jobsAnswer(
    value,
    doubts.filter((doubt) => doubt !== false),
  );
}

type CardProps = { readonly title: string; readonly answer: Answer; readonly address?: string };

function Card({ title, answer: { level, headline, details }, address }: CardProps) {
  return (
    <section class={level ?? ''} aria-label={title}>
      <h2>{address === undefined ? title : <a href={address}>{title}</a>}</h2>
      <strong>{headline}</strong>
      {details.map((text, index) => (
        <p key={index}>{text}</p>
      ))}
    </section>
  );
}
