import type { Author } from '@quorate/protocol';

/** The author of what a member reads and writes for itself. No request of a client has this object. */
export const thisMember: Author = { user: '', revision: 0 };
