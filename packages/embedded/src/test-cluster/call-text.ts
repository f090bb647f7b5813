import type { UnaryResult } from '@quorate/client';
import { kvService, leaseService, maintenanceService, sessionsService } from '@quorate/protocol';
import { printable } from '@quorate/text/printable';

const { range, put, deleteRange, txn } = kvService.methods;

/** Reads, and what clients do by themselves. Only the failures belong to the story, because there would be too many. */
const uneventful: ReadonlySet<string> = new Set([
  range.path,
  leaseService.methods.leaseKeepAlive.path,
  maintenanceService.methods.status.path,
  sessionsService.methods.open.path,
  sessionsService.methods.close.path,
]);

const textMaxLength = 60;

/** A call and its result in a few words, or null if it is no event. Names keys, but no values. */
export function callText(path: string, body: Uint8Array, result: UnaryResult): string | null {
  if (result.ok && uneventful.has(path)) return null;
  const name = path.slice(path.lastIndexOf('/') + 1);
  const key = keyOf(path, body);
  const text = key === null ? name : `${name} ${shorten(printable(key))}`;
  return `${text}: ${result.ok ? 'ok' : result.failure.details}`;
}

/** The first key that a request names. */
function keyOf(path: string, body: Uint8Array): Uint8Array | null {
  switch (path) {
    case range.path:
      return range.request.decode(body).key;
    case put.path:
      return put.request.decode(body).key;
    case deleteRange.path:
      return deleteRange.request.decode(body).key;
    case txn.path:
      return txn.request.decode(body).compare[0]?.key ?? null;
    default:
      return null;
  }
}

function shorten(text: string): string {
  return text.length <= textMaxLength ? text : `${text.slice(0, textMaxLength)}...`;
}
