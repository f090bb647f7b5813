import { createHash } from 'node:crypto';

/**
 * The name of a prefix's quota in the metrics: the first 12 hexadecimal digits of the prefix's SHA-256. The metrics need no
 * login, so they must not show the prefix, which may name a customer.
 */
export function quotaId(prefix: Uint8Array): string {
  return createHash('sha256').update(prefix).digest('hex').slice(0, 12);
}
