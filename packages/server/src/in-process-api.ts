import {
  ApiError,
  type ApiMethod,
  CallStatistics,
  type Credentials,
  LoginAttempts,
  markPublished,
  PasswordHashes,
  Publication,
  SimpleTokens,
} from '@quorate/api/internal';
import type { Clock, Logger, Random, Replica } from '@quorate/replica';
import { ClientInterface } from './fronts/client-interface.ts';

export type InProcessApiOptions = {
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
  readonly realWork: RealWork;
};

/** Learns of work that takes real time, during which the given clock must stand still. */
export interface RealWork {
  hold<Result>(work: Promise<Result>): Promise<Result>;
}

const requestMaxBytes = 1_572_864;
const watchProgressIntervalMs = 10 * 60 * 1000;
const tokenTtlMs = 5 * 60 * 1000;
/** The binary logarithm of the cost of a password's hash. It is low, because the passwords protect nothing. */
const passwordCost = 2;
/** The time that a response needs to reach its client, in milliseconds. */
const answerTravelMs = 50;

/**
 * Serves clients in the same process, without ports, metrics, diagnosis, reports and an audit log: for members on a simulated
 * host. It uses only the given clock, and ends with it. Returns the methods of the API by path.
 */
export function serveInProcess(options: InProcessApiOptions): ReadonlyMap<string, ApiMethod> {
  const { member, clock, logger, random, version, electionTimeoutMs } = options;
  const timeoutMaxMs = 5_000 + 2 * electionTimeoutMs;
  const keys = { current: () => member.store.auth.tokenKey };
  const clients = new ClientInterface({
    member,
    clock,
    logger,
    times: { timeoutMaxMs, answerReserveMs: options.tickMs + answerTravelMs },
    requestMaxBytes,
    electionTimeoutMs,
    watchProgressIntervalMs,
    random,
    statistics: new CallStatistics(),
    metrics: async () => ({ contentType: 'text/plain', text: '' }),
    webAccess: { allowedOrigins: [], allowedHosts: [] },
    memcachedPrefix: 'memcached/',
    authentication: {
      tokens: new SimpleTokens({ keys, ttlMs: tokenTtlMs, clock }),
      passwords: new HeldPasswordHashes(options.realWork),
      attempts: new LoginAttempts(clock),
    },
    diagnosis: {
      version,
      make: async () => ({
        memberId: member.status().memberId,
        version,
        disk: undefined,
        peers: [],
        plaintextUrls: [],
      }),
    },
    reports: {
      make: async () => {
        throw new ApiError('unimplemented', 'a simulated member makes no reports', 'none');
      },
    },
    console: null,
  });
  const publication = new Publication({
    member,
    name: options.name,
    clientUrls: options.clientUrls,
    clock,
    logger,
    timeoutMs: timeoutMaxMs,
    beforePublishing: async (call) => {
      await member.clusterVersion.raiseIfNew(call);
      await markPublished(member.directory, member, call);
    },
    ready: () => clients.caughtUp(),
  });
  publication.start();
  return clients.methods;
}

class HeldPasswordHashes extends PasswordHashes {
  readonly #realWork: RealWork;

  constructor(realWork: RealWork) {
    super(passwordCost);
    this.#realWork = realWork;
  }

  override async hash(password: string): Promise<string> {
    return this.#realWork.hold(super.hash(password));
  }

  override async verify(credentials: Credentials): Promise<boolean> {
    return this.#realWork.hold(super.verify(credentials));
  }
}
