// The limits of a member that has no options for them.
/** The default quota, and the largest one without a warning. Both are etcd's. */
export const quotaDefaultBytes = 2 * 1024 * 1024 * 1024;
export const requestDefaultMaxBytes = 1.5 * 1024 * 1024;
