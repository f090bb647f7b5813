import { createHmac } from 'node:crypto';
import { bcryptCostOf } from '@quorate/kv';
import type { Member } from '../member.ts';
import { isCheckable } from './password-hash.ts';

type Users = Pick<Member['store']['auth'], 'users' | 'revision' | 'tokenKey'>;

/** For each table of users, the sorted costs of its hashes at one revision. 0 stands for scrypt. */
const knownCosts = new WeakMap<Users, { readonly revision: number; readonly costs: Uint8Array }>();

/**
 * Returns the bcrypt cost of the decoy check for a name that has no hash, or null for scrypt. The duration of a check
 * depends on the hash, so unknown names get the same distribution of costs as real users. A name gets the same cost at
 * each attempt and on each member, as a real user does. The choice is keyed with the token key, so an attacker cannot
 * compute it.
 */
export function decoyCost(auth: Users, name: string): number | null {
  const costs = costsOf(auth);
  const signature = createHmac('sha256', auth.tokenKey ?? '')
    .update(`decoy ${name}`)
    .digest();
  return costs[Math.floor((signature.readUInt32BE() / 2 ** 32) * costs.length)] || null;
}

function costsOf(auth: Users): Uint8Array {
  const known = knownCosts.get(auth);
  if (known?.revision === auth.revision) return known.costs;
  const hashes = Array.from(auth.users.values(), ({ passwordHash }) => passwordHash).filter(isCheckable);
  const costs = Uint8Array.from(hashes, (hash) => bcryptCostOf(hash) ?? 0).sort();
  knownCosts.set(auth, { revision: auth.revision, costs });
  return costs;
}
