import type { Author } from '@quorate/protocol';

/** The author of a member's own reads and writes. It is compared by identity, so no client request can match it. */
export const thisMember: Author = { user: '', revision: 0 };
