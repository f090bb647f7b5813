import { reportsService } from '@quorate/protocol';
import type { ClusterReports } from './cluster-reports.ts';
import type { Member } from '../member.ts';
import { unary, type Method } from '../method.ts';
import { describesMember } from '../rules.ts';

const { methods } = reportsService;

/** Quorate's own Reports service, which the console and `quorate undo` call. */
export const reportMethods: readonly Method<{
  readonly member: Member;
  readonly reports: Pick<ClusterReports, 'make' | 'clients'>;
}>[] = [
  unary({
    rpc: methods.cluster,
    ...describesMember,
    routes: ['/v3/quorate/reports/cluster'],
    handle: async ({ member, reports }, { samples, withBackupSize }, context) => {
      const { mayAdminister } = member.store.auth.rightsOf(context.author);
      const report = await reports.make(samples, context, withBackupSize);
      if (mayAdminister) return report;
      // Hide the settings from other users: they would reveal which member has the weakest checks.
      // Hide the concerns too, because they quote paths and lines of the log.
      const members = report.members.map(({ state, ...rest }) => ({
        ...rest,
        state: state && { ...state, settings: undefined, concerns: undefined },
      }));
      return { ...report, members };
    },
  }),
  unary({
    rpc: methods.clients,
    ...describesMember,
    access: { needs: 'root', knowing: 'anything' },
    routes: ['/v3/quorate/reports/clients'],
    handle: ({ reports }, request, context) => reports.clients(request, context),
  }),
  unary({
    rpc: methods.revisionTimes,
    ...describesMember,
    routes: ['/v3/quorate/reports/revision-times'],
    handle: async ({ member }) => ({
      clusterId: member.status().clusterId,
      memberId: member.status().memberId,
      nowMs: Math.ceil(member.clock.wallMs()),
      spans: member.revisionTimes.spans(),
    }),
  }),
];
