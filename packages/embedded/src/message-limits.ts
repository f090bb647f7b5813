/** Client options above what any member allows, so that only the cluster refuses a request or an answer for its size. */
export const messageLimits = { requestMaxBytes: 64 * 1024 * 1024, responseMaxBytes: 1024 * 1024 * 1024 };
