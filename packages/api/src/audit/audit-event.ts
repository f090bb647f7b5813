import { shortText, subjectOf } from './audited-subject.ts';

/** A call that has ended, successfully or not, as the audit log records it. */
export type AuditEvent = {
  /** Null if the caller is not logged in. */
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

/** Receives an event for every call when the call has ended. */
export type Auditor = { record(event: AuditEvent): void };

/** Formats an event as a line of JSON. Long names, long keys and many ranges are truncated, and the line says so. */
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
