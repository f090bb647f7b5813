import type { Author } from '@quorate/protocol';

/**
 * The user for whom clients act whose permissions are not in question. The administrator never changes this user, so
 * the login never becomes old.
 */
export const rootAuthor: Author = { user: 'root', revision: 1_000_000 };
