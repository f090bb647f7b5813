import type { Spellings } from './meant-name.ts';

/**
 * The names that clients of etcd, Redis and Consul use for the options that several of our functions take. Names that
 * differ only in case, separators, unit, word order or a leading "with" need no entry.
 */
export const foreignSpellings: Spellings = {
  timeoutMs: ['deadline', 'requestTimeout', 'commandTimeout'],
  signal: ['abortSignal', 'abortController'],
  ttlSeconds: [
    'EX',
    'PX',
    'EXAT',
    'PXAT',
    'expire',
    'expires',
    'expiresAt',
    'expireAt',
    'expireAfter',
    'expiry',
    'expiration',
    'expirationTtl',
    'maxAge',
    'timeToLive',
    'lifetime',
    'leaseTtl',
    'lockTtl',
    'sessionTtl',
    'duration',
    'lockDuration',
    'lockTimeout',
  ],
  lease: ['leaseId'],
  keepLease: ['ignoreLease', 'keepTtl'],
  previous: ['prevKv', 'prev', 'prevValue', 'previousKv', 'getPrevious', 'returnPrevious'],
  revision: ['rev', 'atRevision'],
  serializable: ['stale', 'linearizable'],
  user: ['auth', 'username', 'password'],
};
