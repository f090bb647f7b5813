/**
 * The maximum bytes of writes that share a log entry. A single write may be larger. Nothing overtakes an entry between
 * members, so a larger one would delay other clients on a slow link.
 */
export const sharedEntryMaxBytes = 128 * 1024;
