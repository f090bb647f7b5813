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

/** One line of JSON. Long names, long keys and many ranges are cut, and the line says so. */
export function auditLine({ user, address, method, request, status }: AuditEvent, time: string): string {
  const line = {
    time,
    user: user === null ? null : shortText(user),
    address: address ?? 'local',
    method,
    request: subjectOf(request),
    status,
  };
  return `${JSON.stringify(line)}\n`;
}
