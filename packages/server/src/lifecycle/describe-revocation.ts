import type { Revocation } from '@quorate/kv';

/** A sentence, with a leading space, that tells an operator what a bump has revoked. Empty if it has revoked nothing. */
export function describeRevocation({ leases, keys }: Revocation): string {
  if (leases === 0) return '';
  return ` The bump removed ${keys} ephemeral ${keys === 1 ? 'key' : 'keys'} and revoked ${leases} short ${leases === 1 ? 'lease' : 'leases'}, because the old cluster may have given those locks to others.`;
}
