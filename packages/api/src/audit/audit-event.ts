import { shortText, subjectOf } from './audited-subject.ts';

/** What somebody has done or tried. */
export type AuditEvent = {
  /** Null if nobody is logged in. */
  readonly user: string | null;
  /** Undefined on a Unix socket. */
  readonly address: string | undefined;
  /** Such as `/etcdserverpb.KV/Put`. */
  readonly method: string;
  /** The decoded request. Only its keys and names are recorded, never values and passwords. */
  readonly request: unknown;
  /** `ok`, or the gRPC status such as `permission-denied`. */
  readonly status: string;
};

/** Hears of every call when it has ended. */
export type Auditor = { record(event: AuditEvent): void };

/** Which calls are recorded. `changes` leaves out reads that were not refused. */
export type AuditedCalls = 'changes' | 'all';

/**
 * Methods that only read, that only keep something alive, or that carry operations with a line each. Methods that are
 * not listed are always recorded.
 */
export const readMethods: ReadonlySet<string> = new Set([
  '/etcdserverpb.KV/Range',
  '/etcdserverpb.KV/RangeStream',
  '/etcdserverpb.Watch/Watch',
  '/etcdserverpb.Lease/LeaseKeepAlive',
  '/etcdserverpb.Lease/LeaseTimeToLive',
  '/etcdserverpb.Lease/LeaseLeases',
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Maintenance/Status',
  '/etcdserverpb.Maintenance/Hash',
  '/etcdserverpb.Maintenance/HashKV',
  '/etcdserverpb.Auth/AuthStatus',
  '/v3electionpb.Election/Leader',
  '/v3electionpb.Election/Observe',
  '/quorate.v1.Operations/Execute',
  '/quorate.v1.FastWrites/Record',
  '/quorate.v1.Reports/Cluster',
  '/quorate.v1.Browse/List',
  '/quorate.v1.Browse/Versions',
  '/quorate.v1.Browse/Deleted',
  '/quorate.v1.Leases/List',
  '/quorate.v1.Leases/Queues',
  '/quorate.v1.Sessions/List',
  '/quorate.v1.Versions/Get',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
]);

/** How a call ends that its user may not make. */
const refusals: ReadonlySet<string> = new Set(['permission-denied', 'unauthenticated', 'invalid-argument']);

export function isAudited({ method, status }: AuditEvent, calls: AuditedCalls): boolean {
  return calls === 'all' || !readMethods.has(method) || refusals.has(status);
}

/** One line of JSON. Long names, long keys and many ranges are cut, and the line says so. */
export function auditLine({ user, address, method, request, status }: AuditEvent, wallMs: number): string {
  const line = {
    time: new Date(wallMs).toISOString(),
    user: user === null ? null : shortText(user),
    address: address ?? 'local',
    method,
    request: subjectOf(request),
    status,
  };
  return `${JSON.stringify(line)}\n`;
}
