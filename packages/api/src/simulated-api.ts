import type { Clock, Logger, Random, Replica, ReportSource } from '@quorate/replica';
import { Api } from './api.ts';
import type { Authentication } from './auth/authentication.ts';
import { LoginAttempts } from './auth/login-attempts.ts';
import { SimpleTokens } from './auth/simple-tokens.ts';
import { callTimes } from './calls/call-context.ts';
import { ConnectFailures } from './clients/connect-failures.ts';
import { ConnectedClients } from './clients/connected-clients.ts';
import { Publication } from './cluster/publication.ts';
import { ApiError } from './errors/api-error.ts';
import { CallStatistics } from './metrics/call-statistics.ts';
import { ClusterReports } from './reports/cluster-reports.ts';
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
 * diagnosis, report on the members or audit log. It uses only the given clock, and stops when that clock does.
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
  const clients = new ConnectedClients({ ...options, failures: new ConnectFailures(clock, options.logger) });
  const own: ReportSource = { state: refuseReport, clients: (request) => clients.report(request) };
  member.reportFrom(own);
  const reports = new ClusterReports({ member, own });
  const api = new Api({
    ...options,
    clients,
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
    reports: { make: refuseReport, clients: (request, call) => reports.clients(request, call) },
  });
  new Publication({ ...options, timeoutMs: times.timeoutMaxMs, ready: () => api.caughtUp() }).start();
  return api;
}

async function refuseReport(): Promise<never> {
  throw new ApiError('unimplemented', 'a simulated member makes no reports', 'none');
}
