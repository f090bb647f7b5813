/**
 * The cluster version from which on users may have bcrypt hashes: earlier releases cannot check them. State that is made
 * from a snapshot of etcd must have at least this format version, so that those releases refuse it.
 */
export const bcryptVersion = 3;

/** Go writes `$2a$`, and treats all letters alike. Then come the cost, 22 characters of salt and 31 of hash. */
const bcryptHash = /^\$2[a-z]\$(0[4-9]|[12]\d|3[01])\$[./A-Za-z\d]{53}$/;

/** The cost of a bcrypt hash, from 4 to 31. Null for any other text. */
export function bcryptCostOf(passwordHash: string): number | null {
  const cost = bcryptHash.exec(passwordHash)?.[1];
  return cost === undefined ? null : Number(cost);
}
