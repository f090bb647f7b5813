import { may } from '../../api/rights.ts';
import { CommandBlock } from '../../components/command-block.tsx';
import { shownName } from '../../components/shown-name.ts';
import { Notice } from '../../components/notice.tsx';
import { counted, formatCount } from '../../components/units.ts';
import type { PageProps } from '../page.ts';
import { AddMember } from './add-member.tsx';
import { Alarms } from './alarms.tsx';
import { ClientTables } from './client-tables.tsx';
import { FailoverSteps } from './failover-steps.tsx';
import { HistoryPlots } from './history-plots.tsx';
import { HealthBanner } from './health-banner.tsx';
import { MemberTable } from './member-table.tsx';
import { Questions } from './questions.tsx';
import { latestTermOf, quorumOf } from './quorum.ts';
import { SingleOverview } from './single-overview.tsx';
import { useCluster } from './use-cluster.ts';

/** How the cluster is, its members, and what they did in the last ten minutes. */
export function ClusterPage({ api }: PageProps) {
  const { value: view, error } = useCluster(api);
  if (view === null) return <Notice title="Cannot read the state of the cluster" error={error} />;
  const { report } = view;
  const { voters } = quorumOf(report.members);
  const learners = report.members.length - voters;
  const [member, other] = report.members;
  const single = member?.state && other === undefined ? { member, state: member.state } : null;
  // A member has this setting only if it does not listen for peers.
  const mayGrow = single?.state.settings?.some(({ name }) => name === 'listen-peer-urls') !== true;
  const facts = [
    single === null ? counted(voters, 'voter') : shownName(single.member.name),
    ...(learners === 0 ? [] : [counted(learners, 'learner')]),
    `cluster version ${view.versions.clusterVersion}`,
    `term ${latestTermOf(report.members)}`,
    `revision ${formatCount(Math.max(0, ...report.members.map(({ state }) => state?.revision ?? 0)))}`,
  ];
  return (
    <Questions report={report}>
      {single === null ? (
        <>
          <HealthBanner view={view} error={error} isBalanced={api.isBalanced} />
          <FailoverSteps failover={view.failover} report={report} nowMs={view.receivedMs} />
          <Alarms api={api} report={report} />
        </>
      ) : (
        <SingleOverview key={api.user} api={api} view={view} error={error} {...single} />
      )}
      <div class="heading">
        <h2>{single === null ? 'Members' : 'Member'}</h2>
        <span class="muted">{facts.join(', ')}</span>
        <div>{mayGrow && <AddMember api={api} />}</div>
      </div>
      {single === null && <MemberTable api={api} view={view} />}
      {single === null && api.host !== null && (
        <p class="muted">
          The host is process {api.host.pid}, with release {api.host.release}. Processes that share the store:{' '}
          {api.host.processes}.
        </p>
      )}
      <CommandBlock command="quorate status" />
      <HistoryPlots view={view} />
      {may.administer() && <ClientTables api={api} />}
    </Questions>
  );
}
