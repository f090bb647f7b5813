import {
  diagnosticsService,
  healthService,
  kvService,
  maintenanceService,
  operationsService,
  type RangeRequest,
  reportsService,
  versionsService,
} from '@quorate/protocol';
import { isVoter } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import { replicaFailure } from '../errors/error-table.ts';
import type { Guard, GuardedCall } from './guard.ts';

const always: ReadonlySet<string> = new Set(
  [
    ...Object.values(healthService.methods),
    ...Object.values(diagnosticsService.methods),
    ...Object.values(reportsService.methods),
    maintenanceService.methods.status,
    maintenanceService.methods.snapshot,
    versionsService.methods.get,
    // Its operations are checked one by one.
    operationsService.methods.execute,
  ].map(({ path }) => path),
);
const rangePath = kvService.methods.range.path;

/**
 * Like etcd, refuses most calls on a learner, because it may lag for long. A learner still serves its status, its
 * health, diagnostics, reports, versions, snapshots and serializable reads.
 */
export function refuseLearner(member: Pick<Replica, 'status'>): Guard {
  return (call) => {
    if (always.has(call.path)) return null;
    const { configuration, memberId } = member.status();
    if (isVoter(configuration, memberId) || isSerializableRead(call)) return null;
    throw replicaFailure('learner');
  };
}

function isSerializableRead(call: GuardedCall): boolean {
  if (call.path !== rangePath || call.kind === 'stream') return false;
  return ((call.kind === 'call' ? call.decode() : call.request) as RangeRequest).serializable;
}
