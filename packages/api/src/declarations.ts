import { isReadOnlyTransaction } from '@quorate/kv';
import { type MethodDescription, TxnRequest } from '@quorate/protocol';
import type { AuditEvent } from './audit/audit-event.ts';
import { authMethods } from './auth/auth-methods.ts';
import { fastWriteMethods } from './batch/fast-write-methods.ts';
import { operationMethods } from './batch/operation-methods.ts';
import { clusterMethods } from './cluster/cluster-methods.ts';
import { leadershipMethods } from './cluster/leadership-methods.ts';
import { versionMethods } from './cluster/version-methods.ts';
import { awaitTurn } from './concurrency/await-turn.ts';
import { electionMethods } from './concurrency/election-methods.ts';
import { lockMethods } from './concurrency/lock-methods.ts';
import { browseMethods } from './kv/browse-methods.ts';
import { kvMethods } from './kv/kv-methods.ts';
import { quotaMethods } from './kv/quota-methods.ts';
import { leaseMethods } from './lease/lease-methods.ts';
import { leaseListMethods } from './lease/lease-list-methods.ts';
import { hashMethods } from './maintenance/hash-methods.ts';
import { maintenanceMethods } from './maintenance/maintenance-methods.ts';
import { snapshotMethods } from './maintenance/snapshot-methods.ts';
import { diagnosticsMethods } from './reports/diagnostics-methods.ts';
import { healthMethods } from './reports/health-methods.ts';
import { reportMethods } from './reports/report-methods.ts';
import { sessionMethods } from './session/session-methods.ts';
import { watchMethods } from './watch/watch-methods.ts';

/** Every method of the API. */
export const declarations = [
  ...kvMethods,
  ...browseMethods,
  ...quotaMethods,
  ...watchMethods,
  ...leaseMethods,
  ...leaseListMethods,
  ...lockMethods,
  ...electionMethods,
  ...sessionMethods,
  ...operationMethods,
  awaitTurn,
  ...fastWriteMethods,
  ...authMethods,
  ...clusterMethods,
  ...leadershipMethods,
  ...versionMethods,
  ...maintenanceMethods,
  ...hashMethods,
  ...snapshotMethods,
  ...diagnosticsMethods,
  ...reportMethods,
  ...healthMethods,
];

export const methodDescriptions: readonly MethodDescription<unknown, unknown>[] = declarations.map(
  ({ rpc }) => rpc,
);

/** Maps each route of the JSON gateway to its method's gRPC path. */
export const gatewayRoutes: ReadonlyMap<string, string> = new Map(
  declarations.flatMap(({ rpc, routes }) => routes.map((route) => [route, rpc.path] as const)),
);

/** Which calls are recorded. `changes` leaves out reads that were not refused. */
export type AuditedCalls = 'changes' | 'all';

const readPaths: ReadonlySet<string> = new Set(
  declarations.filter(({ effect }) => effect === 'reads').map(({ rpc }) => rpc.path),
);
const transactionPaths: ReadonlySet<string> = new Set(
  declarations.filter(({ rpc }) => rpc.request === TxnRequest).map(({ rpc }) => rpc.path),
);
/** The statuses with which an unauthorized call can end. */
const refusals: ReadonlySet<string> = new Set(['permission-denied', 'unauthenticated', 'invalid-argument']);

export function isAudited({ method, request, status }: AuditEvent, calls: AuditedCalls): boolean {
  if (calls === 'all' || refusals.has(status)) return true;
  if (request === null || !transactionPaths.has(method)) return !readPaths.has(method);
  // A transaction that takes a turn goes through the log, but the turn changes no key.
  return !isReadOnlyTransaction({ ...(request as TxnRequest), turn: undefined });
}
