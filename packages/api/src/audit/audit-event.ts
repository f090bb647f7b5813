import { hostOf } from '../clients/client-text.ts';
import { resultOf } from './audited-result.ts';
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
  /** The handler's response, if there is one. Only what the call did is recorded, never values. */
  readonly response?: unknown;
};

/** Receives an event for every call when the call has ended. */
export type Auditor = { record(event: AuditEvent): void };

/** Formats an event as a line of JSON. Long names, long keys and many ranges are truncated, and the line says so. */
export function auditLine(
  { user, address, method, request, status, response }: AuditEvent,
  time: string,
): string {
  const subject = subjectOf(request);
  // The name of a failed login may be NAME:PASSWORD by mistake.
  const name = status !== 'ok' && method.endsWith('/Authenticate') ? subject['name'] : null;
  const line = {
    time,
    user: user === null ? null : shortText(user),
    address: hostOf(address ?? 'local'),
    method,
    request: typeof name === 'string' ? { name: name.replace(/:.*/s, ':...') } : subject,
    status,
    ...resultOf(request, response),
  };
  return `${JSON.stringify(line)}\n`;
}
