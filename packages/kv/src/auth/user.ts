import { auth } from '@quorate/protocol';
import { toKey } from '../key-range.ts';

/** The user that cannot be deleted, and the role that may do everything, as in etcd. */
export const rootName = 'root';

export type User = {
  /** A salted hash by scrypt or bcrypt. Empty if the user has no password, and logs in with a certificate. */
  readonly passwordHash: string;
  /** Sorted. */
  readonly roles: readonly string[];
  /** The auth revision at which the user was created or got this password. */
  readonly sinceRevision: number;
};

/** Sorted by key and end. No two have the same range. */
export type Permissions = readonly auth.Permission[];

const types: ReadonlySet<number> = new Set(Object.values(auth.Permission_Type));

/** Whether a permission is for a key, or for a range that is not empty. */
export function isValidPermission({ permType, key, rangeEnd }: auth.Permission): boolean {
  if (key.length === 0 || !types.has(permType)) return false;
  const isUnbounded = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return rangeEnd.length === 0 || isUnbounded || toKey(key) < toKey(rangeEnd);
}
