import type { KeyValue } from '@quorate/client';
import { decodeStrictly } from '@quorate/text/printable';

/**
 * An entry as JSON. Keys and values are base64, because they may be any bytes. `keyText` and `valueText` are null if
 * the bytes are not UTF-8. The lease is a decimal string, because many JSON parsers lose digits of large numbers.
 * `leaseId` is the same in hexadecimal, as commands take it.
 */
export function entryToJson(entry: KeyValue): Record<string, string | number | null> {
  return {
    key: toBase64(entry.key),
    keyText: decodeStrictly(entry.key),
    value: toBase64(entry.value),
    valueText: decodeStrictly(entry.value),
    createRevision: entry.createRevision,
    modRevision: entry.modRevision,
    version: entry.version,
    lease: String(entry.lease),
    ...(entry.lease !== 0n && { leaseId: entry.lease.toString(16) }),
  };
}

export function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}
