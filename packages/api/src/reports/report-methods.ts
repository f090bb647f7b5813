import { reportsService } from '@quorate/protocol';
import type { ClusterReports } from './cluster-reports.ts';
import { unary, type Method } from '../method.ts';
import { describesMember } from '../rules.ts';

const { methods } = reportsService;

/** Quorate's own Reports service, which the console calls. */
export const reportMethods: readonly Method<{ readonly reports: Pick<ClusterReports, 'make'> }>[] = [
  unary({
    rpc: methods.cluster,
    ...describesMember,
    routes: ['/v3/quorate/reports/cluster'],
    handle: ({ reports }, { samples }, context) => reports.make(samples, context),
  }),
];
