import type { Author } from '@quorate/protocol';
import type { Cluster } from '../cluster/cluster.ts';

/**
 * The user for whom clients act whose permissions are not in question. The administrator never changes this user, so
 * the login never becomes old.
 */
export const rootAuthor: Author = { user: 'root', revision: 1_000_000 };

/** The author of those clients' writes. A mixed run without users has none, because an author needs version 2. */
export function writerIn({ plan }: Cluster): Author | undefined {
  return plan.versions?.hasUsers === false ? undefined : rootAuthor;
}
