import { thisMember } from '@quorate/kv';
import {
  type AlarmMember,
  AlarmRequest_AlarmAction as AlarmAction,
  maintenanceService,
} from '@quorate/protocol';
import { isVoter, toMemberId } from '@quorate/raft';
import { alarmName } from './alarm-name.ts';
import { defragment } from './free-space.ts';
import { staleMessages } from '../stale-messages.ts';
import { hungDiskProblem } from '../reports/hung-disk.ts';
import { ApiError } from '../errors/api-error.ts';
import { unary, type Method } from '../method.ts';
import { administers, describesMember, user, userAnytime } from '../rules.ts';
import { replicaErrors, replicaFailure } from '../errors/error-table.ts';
import { etcdVersion } from '../etcd-version.ts';
import { execute } from '../execute.ts';
import { completeHeader, headerAt, type Member } from '../member.ts';

const { methods } = maintenanceService;

/** Methods of etcd's Maintenance service that concern one member. Like etcd's, Defragment and MoveLeader send no header. */
export const maintenanceMethods: readonly Method[] = [
  unary({
    rpc: methods.status,
    ...describesMember,
    access: { ...userAnytime, takesAnyCertificate: true },
    starting: 'serves-without-leader',
    routes: ['/v3/maintenance/status'],
    handle: async ({ member }) => status(member),
  }),
  unary({
    rpc: methods.alarm,
    ...administers,
    // Users may list alarms. The state machine lets only root raise or clear them.
    access: { ...user, takesAnyCertificate: true },
    metric: 'Alarm',
    unraised: 'serves',
    routes: ['/v3/maintenance/alarm'],
    handle: async ({ member }, request, context) => {
      // The state machine knows only users, but any holder of a client certificate may list alarms. So the member lists
      // them under its own identity.
      const { deadlineMs, signal, caller } = context;
      const call =
        request.action === AlarmAction.GET ? { deadlineMs, signal, caller, author: thisMember } : context;
      const { alarm } = await execute(member, { $case: 'alarm', alarm: request }, call);
      return completeHeader(member, alarm);
    },
  }),
  unary({
    rpc: methods.defragment,
    ...administers,
    routes: ['/v3/maintenance/defragment'],
    handle: async ({ member }, _request, context) => {
      await defragment(member, context);
      return { header: undefined };
    },
  }),
  unary({
    rpc: methods.downgrade,
    ...administers,
    routes: ['/v3/maintenance/downgrade'],
    handle: async () => {
      throw new ApiError('unimplemented', downgradeExplanation, 'none');
    },
  }),
  unary({
    rpc: methods.moveLeader,
    ...administers,
    routes: ['/v3/maintenance/transfer-leadership'],
    handle: async ({ member }, request, context) => {
      if (request.targetID === 0n) throw replicaFailure('bad-transferee');
      await member.transferLeadership(toMemberId(request.targetID), context);
      return { header: undefined };
    },
  }),
];

const downgradeExplanation =
  'there is no downgrade to prepare: stop one member after the other and start it with the other version; a version that cannot read the data says so and changes nothing';

/** Formats an alarm like etcd, including the space at the end. */
function describeAlarm({ memberID, alarm }: AlarmMember): string {
  return `memberID:${memberID} alarm:${alarmName(alarm)} `;
}

function status(member: Member) {
  const { leader, commitIndex, term, appliedIndex, memberId, configuration } = member.status();
  const { store } = member;
  const hungDisk = hungDiskProblem(member);
  const { obstacle } = member.clusterVersion;
  return {
    header: headerAt(member, store.revision),
    version: etcdVersion,
    // An empty memory engine has the size 0, and etcdctl divides by it.
    dbSize: Math.max(1, store.sizeBytes),
    leader: leader ?? 0n,
    raftIndex: commitIndex,
    raftTerm: term,
    raftAppliedIndex: appliedIndex,
    errors: [
      ...(leader === null ? [replicaErrors['no-leader'].message] : []),
      ...(hungDisk === null ? [] : [hungDisk]),
      ...(obstacle === null ? [] : [obstacle]),
      ...store.alarms().map(describeAlarm),
      ...staleMessages(store),
    ],
    dbSizeInUse: store.sizeInUseBytes,
    // A member that has just joined does not appear in its own configuration yet, and counts as a learner.
    isLearner: !isVoter(configuration, memberId),
    storageVersion: etcdVersion,
    dbSizeQuota: member.spaceQuotaBytes,
    downgradeInfo: { enabled: false, targetVersion: '' },
  };
}
