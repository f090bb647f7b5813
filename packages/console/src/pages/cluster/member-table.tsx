import type { ComponentChild } from 'preact';
import type { Api } from '../../api/api.ts';
import type { MemberReport, MemberState } from '../../api/cluster-report.ts';
import { may } from '../../api/rights.ts';
import { Name } from '../../components/name.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { formatBytes, formatCount, formatSpan } from '../../components/units.ts';
import type { Lag } from './metrics-history.ts';
import { MemberActions } from './member-actions.tsx';
import { hasHungDisk, hasStarted, isAnswering, leaderOf, nameOf } from './quorum.ts';
import type { ClusterView } from './use-cluster.ts';

type MemberTableProps = { readonly api: Api; readonly view: ClusterView };

/** All members, with their figures and what can be done with them. */
export function MemberTable({ api, view }: MemberTableProps) {
  const actions: Column<MemberReport> = {
    title: 'Actions',
    cell: (member) => <MemberActions api={api} member={member} report={view.report} />,
  };
  return (
    <Table
      caption="Members"
      columns={[...columnsFor(view), ...(may.administer() ? [actions] : [])]}
      rows={view.report.members}
      keyOf={({ id }) => id}
    />
  );
}

function columnsFor({ report, versions, metrics }: ClusterView): readonly Column<MemberReport>[] {
  const leader = leaderOf(report);
  const figures = (draw: (state: MemberState) => ComponentChild) => (member: MemberReport) =>
    member.state === null ? <span class="muted">–</span> : draw(member.state);
  return [
    { title: 'Member', cell: (member) => <Name text={nameOf(member)} /> },
    {
      title: 'State',
      cell: (member) => {
        const isLeader = member.id === leader?.id;
        return (
          <>
            <Role member={member} isLeader={isLeader} />
            {member.state !== null && !isLeader && <Progress lag={metrics.lagOf(member.state)} />}
            {member.state !== null && member.state.leaderPriority !== 0 && (
              <small>priority {member.state.leaderPriority}</small>
            )}
          </>
        );
      },
    },
    {
      title: 'Data in use',
      cell: figures((state) => (
        <>
          {formatBytes(state.sizeInUseBytes)}
          {state.sizeMaxBytes > 0 && ` of ${formatBytes(state.sizeMaxBytes)}`}
          <small>{formatBytes(state.sizeBytes)} on disk</small>
        </>
      )),
    },
    {
      title: 'Disk free',
      cell: figures(({ diskFreeBytes, diskTotalBytes }) =>
        diskTotalBytes === 0 ? (
          'unknown'
        ) : (
          <>
            {formatBytes(diskFreeBytes)}
            <small>of {formatBytes(diskTotalBytes)}</small>
          </>
        ),
      ),
    },
    { title: 'Memory', cell: figures(({ memoryBytes }) => formatBytes(memoryBytes)) },
    {
      title: 'Release',
      // A release without reports still announces its number.
      cell: ({ id, state }) => (
        <>
          {state?.version ?? versions.members.find((each) => each.id === id)?.release ?? (
            <span class="muted">–</span>
          )}
          {state !== null && <small>up {formatSpan(state.uptimeMs)}</small>}
        </>
      ),
    },
    {
      title: 'Clients connect to',
      cell: ({ clientUrls }) => clientUrls.map((url) => <div key={url}>{url}</div>),
    },
  ];
}

function Role({ member, isLeader }: { readonly member: MemberReport; readonly isLeader: boolean }) {
  if (!hasStarted(member)) return <span class="role">not started</span>;
  if (!isAnswering(member)) return <span class="role silent">no answer</span>;
  if (hasHungDisk(member)) return <span class="role silent">disk hangs</span>;
  if (isLeader) return <span class="role leader">leader</span>;
  return <span class="role">{member.isLearner ? 'learner' : 'follower'}</span>;
}

function Progress({ lag }: { readonly lag: Lag | null }) {
  if (lag === null) return <small>in step</small>;
  const since = lag.spanMs === 0 ? '' : `, ${formatSpan(lag.spanMs)}`;
  return (
    <small class="late">
      {formatCount(lag.entries)} entries{since} behind
    </small>
  );
}
