import type { Clock, Logger, Random, Replica } from '@quorate/replica';
import { Api } from './api.ts';
import type { Authentication } from './auth/authentication.ts';
import { LoginAttempts } from './auth/login-attempts.ts';
import { SimpleTokens } from './auth/simple-tokens.ts';
import { callTimes } from './calls/call-context.ts';
import { Publication } from './cluster/publication.ts';
import { ApiError } from './errors/api-error.ts';
import { CallStatistics } from './metrics/call-statistics.ts';
import type { SlowRequests } from './slow/slow-requests.ts';

export type SimulatedApiOptions = {
  readonly member: Replica;
  readonly name: string;
  /** The URLs that the other members tell clients. */
  readonly clientUrls: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly version: string;
  readonly tickMs: number;
  readonly electionTimeoutMs: number;
  /** Default: the server's default. */
  readonly watchProgressIntervalMs?: number | undefined;
  /** Default: the server's default. */
  readonly requestMaxBytes?: number | undefined;
};

const requestMaxBytes = 1_572_864;
const watchProgressIntervalMs = 10 * 60 * 1000;
const tokenTtlMs = 5 * 60 * 1000;

/**
 * Starts the API of a member on a simulated host, and publishes the member. The API has the server's defaults, but no
 * diagnosis, reports or audit log. It uses only the given clock, and stops when that clock does.
 */
export function startSimulatedApi(
  options: SimulatedApiOptions,
  logins: Pick<Authentication, 'passwords' | 'randomBytes'>,
  slowRequests?: SlowRequests,
): Api {
  const { member, clock, version } = options;
  const times = callTimes(options.tickMs, options.electionTimeoutMs);
  const tokens = new SimpleTokens({
    keys: { current: () => member.store.auth.tokenKey },
    ttlMs: tokenTtlMs,
    clock,
  });
  const { memberId } = member.status();
  const api = new Api({
    ...options,
    times,
    slowRequests,
    requestMaxBytes: options.requestMaxBytes ?? requestMaxBytes,
    watchProgressIntervalMs: options.watchProgressIntervalMs ?? watchProgressIntervalMs,
    statistics: new CallStatistics(),
    authentication: { ...logins, tokens, attempts: new LoginAttempts(clock) },
    diagnosis: {
      version,
      make: async () => ({ memberId, version, disk: undefined, peers: [], plaintextUrls: [] }),
    },
    reports: {
      make: async () => {
        throw new ApiError('unimplemented', 'a simulated member makes no reports', 'none');
      },
    },
  });
  new Publication({ ...options, timeoutMs: times.timeoutMaxMs, ready: () => api.caughtUp() }).start();
  return api;
}
