import {
  authService,
  clusterService,
  diagnosticsService,
  healthService,
  leadershipService,
  maintenanceService,
  reportsService,
  versionsService,
} from '@quorate/protocol';
import type { Replica } from '@quorate/replica';
import { replicaFailure } from '../errors/error-table.ts';
import type { Guard } from './guard.ts';

/** Services for operators. All others answer from the member's data. */
const operatorServices: readonly string[] = [
  authService,
  clusterService,
  diagnosticsService,
  healthService,
  leadershipService,
  maintenanceService,
  reportsService,
  versionsService,
].map(({ serviceName }) => `/${serviceName}/`);

/** Refuses calls while the member's data is known to be wrong. Services for operators still work. */
export function refuseIsolated(member: Pick<Replica, 'isIsolated'>): Guard {
  return ({ path }) => {
    if (member.isIsolated && !operatorServices.some((service) => path.startsWith(service))) {
      throw replicaFailure('corrupt');
    }
    return null;
  };
}
