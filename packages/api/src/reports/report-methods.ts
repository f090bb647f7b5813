import { reportsService } from '@quorate/protocol';
import type { ClusterReports } from './cluster-reports.ts';
import { type HandledMethod, unary } from '../method.ts';

/** Quorate's own Reports service, which the console calls. */
export function reportMethods(reports: Pick<ClusterReports, 'make'>): readonly HandledMethod[] {
  return [
    unary(reportsService.methods.cluster, async ({ samples }, context) => reports.make(samples, context)),
  ];
}
