import type { Socket } from 'node:net';
import type { Clock, Logger, Random } from '@quorate/replica';
import { AccessControl } from './api/access/access-control.ts';
import { createApi, methodDescriptions, serviceNames } from './api/api.ts';
import type { ApiMethod } from './api/api-method.ts';
import type { CallTimes } from './api/call-context.ts';
import { CallLimit } from './api/call-limit.ts';
import type { CallStatistics } from './api/call-statistics.ts';
import { HealthMethods } from './api/health-methods.ts';
import { LeaderlessStreams } from './api/leaderless-streams.ts';
import type { Member } from './api/member.ts';
import { ReadyGate } from './api/ready-gate.ts';
import { refuseIsolated } from './api/refuse-isolated.ts';
import { refuseLearner } from './api/refuse-learner.ts';
import { requireLeader } from './api/require-leader.ts';
import { StreamLimit } from './api/stream-limit.ts';
import type { AuditLog } from './authentication/audit-log.ts';
import type { Authentication } from './authentication/authentication.ts';
import type { Diagnosis } from './diagnosis/diagnosis.ts';
import { Gateway } from './gateway/gateway.ts';
import { GrpcServer } from './grpc/grpc-server.ts';
import type { ConsolePages } from './http/console-pages.ts';
import { createHttpApi } from './http/http-api.ts';
import { HttpServer } from './http/http-server.ts';
import { WebAccess, type WebAccessOptions } from './http/web-access.ts';
import { ClientConnections } from './listen/client-connections.ts';
import { HandshakeGate } from './listen/handshake-gate.ts';
import { MemcachedServer } from './memcached/memcached-server.ts';
import type { MetricsText } from './metrics/member-registry.ts';
import type { ClusterReports } from './reports/cluster-reports.ts';
import { certifiedNameOf } from './tls/certified-name.ts';

export type ClientInterfaceOptions = {
  readonly member: Member;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly times: CallTimes;
  readonly requestMaxBytes: number;
  readonly electionTimeoutMs: number;
  /** The interval of progress responses to watchers that request them, in milliseconds. */
  readonly watchProgressIntervalMs: number;
  readonly random: Random;
  readonly statistics: CallStatistics;
  /** The response to `/metrics`. */
  readonly metrics: () => Promise<MetricsText>;
  readonly diagnosis: Pick<Diagnosis, 'make' | 'version'>;
  readonly reports: Pick<ClusterReports, 'make'>;
  /** Null: there is no console. */
  readonly console: ConsolePages | null;
  readonly webAccess: WebAccessOptions;
  readonly authentication: Authentication;
  /** The keys of memcached's items begin with it. */
  readonly memcachedPrefix: string;
  /** Undefined: there is no audit log. */
  readonly audit?: Pick<AuditLog, 'record'> | undefined;
};

/** The most connections of clients at a time. */
export const clientConnectionsMax = 16_384;
/** The most calls at a time, in all and on one connection. */
const callsMax = 65_536;
const connectionCallsMax = 2_048;
/**
 * The most calls at a time that wait for a lock or an election, maybe for ever. Each begins with a write. One address
 * can have half of them, which is less than the 5,000 unapplied entries at which all writes are refused.
 */
const waitingCallsMax = 8_192;
/** The most calls and streams that wait for the member to get ready. */
const earlyCallsMax = 32_768;
/** The most open streams, in all and on one connection. */
const streamsMax = 32_768;
const connectionStreamsMax = 1_024;
/**
 * The size by which a message may exceed the largest request. So a request that is slightly too large gets an error
 * that says so.
 */
const messageOverheadBytes = 512 * 1024;
/** The most memory for requests over gRPC that are under way, and for answers that were not read. */
const memoryMaxBytes = 256 * 1024 * 1024;
/** The most memory for requests in JSON that are being received or executed. */
const jsonMemoryMaxBytes = 256 * 1024 * 1024;
/** A request in JSON may be larger by this factor, because it has bytes in base64. */
const jsonExpansion = 1.5;
/** The time that a client of the JSON gateway has to send a request, in milliseconds. */
const bodyTimeoutMs = 10_000;
/** The value is etcd's. */
const keepaliveIntervalMs = 2 * 60 * 60 * 1000;
const silenceMaxMs = 10_000;
/** The time that running calls have to end when the server stops, in milliseconds. */
const drainMs = 2_000;

/** Serves clients: gRPC and HTTP/1.1 on one port. */
export class ClientInterface {
  /** The methods of the API by path. */
  readonly methods: ReadonlyMap<string, ApiMethod>;
  readonly #member: Member;
  readonly #limit = new CallLimit({ callsMax, waitingCallsMax });
  readonly #streams = new StreamLimit({ streamsMax, connectionStreamsMax });
  readonly #health = new HealthMethods(serviceNames);
  readonly #stopping = new AbortController();
  readonly #gate: ReadyGate;
  readonly #access: AccessControl;
  readonly #grpc: GrpcServer;
  readonly #http: HttpServer;
  /** Serves only metrics and health. */
  readonly #probes: HttpServer;
  readonly #connections: ClientConnections;
  readonly #memcached: MemcachedServer;

  constructor(options: ClientInterfaceOptions) {
    const { member, clock, times, console, electionTimeoutMs, metrics, statistics } = options;
    this.#member = member;
    const logger = options.logger.child({ component: 'api' });
    const messageMaxBytes = options.requestMaxBytes + messageOverheadBytes;
    const leaderless = new LeaderlessStreams({ member, clock, electionTimeoutMs });
    this.#gate = new ReadyGate({ member, clock, waitingMax: earlyCallsMax });
    this.#access = new AccessControl({
      member,
      tokens: options.authentication.tokens,
      clock,
      certifiedNameOf,
    });
    const methods = createApi({
      member,
      access: this.#access,
      authentication: options.authentication,
      audit: options.audit,
      requestMaxBytes: options.requestMaxBytes,
      watch: {
        progressIntervalMs: options.watchProgressIntervalMs,
        fragmentBytes: messageMaxBytes,
        random: options.random,
        audit: options.audit,
      },
      health: this.#health,
      stopping: this.#stopping.signal,
      diagnosis: options.diagnosis,
      reports: options.reports,
      gate: this.#gate,
      guards: [
        this.#limit.guard,
        this.#streams.guard,
        refuseLearner(member),
        requireLeader(member),
        leaderless.guard,
        refuseIsolated(member),
      ],
      clock,
      logger,
      times,
      statistics,
    });
    this.methods = new Map(methods.map((method) => [method.path, method]));
    this.#grpc = new GrpcServer(methods, {
      clock,
      messageMaxBytes,
      memoryMaxBytes,
      connectionCallsMax,
      keepaliveIntervalMs,
    });
    const gateway = new Gateway(methods, methodDescriptions, {
      clock,
      bodyMaxBytes: jsonExpansion * messageMaxBytes,
      bodyTimeoutMs,
      memoryMaxBytes: jsonMemoryMaxBytes,
    });
    const served = { ...times, metrics, counts: statistics.health, member, clock, gate: this.#gate };
    const webAccess = new WebAccess(options.webAccess);
    this.#http = new HttpServer(createHttpApi({ ...served, gateway, console, webAccess }), { clock, logger });
    this.#probes = new HttpServer(createHttpApi(served), { clock, logger });
    this.#connections = new ClientConnections({
      clock,
      http1: this.#http,
      http2: new HandshakeGate(this.#gate, this.#grpc),
      silenceMaxMs,
      connectionsMax: clientConnectionsMax,
    });
    this.#memcached = memcachedServer(options, this.methods, logger);
  }

  /** Called once, when the member has applied everything that was committed when it started. */
  caughtUp(): void {
    this.#access.caughtUp();
    this.#gate.open();
  }

  /** Called instead of `caughtUp` if the member will never be ready, so that no call waits for that. */
  stopWaiting(): void {
    this.#gate.open();
  }

  accept(socket: Socket): void {
    this.#connections.accept(socket);
  }

  /** Accepts a connection that speaks memcached's protocol. */
  acceptMemcached(socket: Socket): void {
    this.#memcached.accept(socket);
  }

  /** Accepts a connection that may only read metrics and health, over HTTP/1.1. */
  acceptProbe(socket: Socket): void {
    this.#probes.accept(socket);
  }

  /**
   * Refuses new calls, and waits up to `drainMs` for the running ones. Without a leader it does not wait, because they
   * could not succeed. Streams end last, so that watchers see the effects of those calls. Called once.
   */
  async drain(clock: Clock): Promise<void> {
    this.#gate.stop();
    this.#health.stop();
    this.#stopping.abort();
    this.#connections.closeSilent();
    this.#http.stop();
    this.#probes.stop();
    this.#memcached.stop();
    this.#grpc.refuseNewCalls();
    const canAnswer = this.#member.status().leader !== null;
    await this.#limit.drain(clock, canAnswer ? drainMs : 0);
    // Let streams send what they already have.
    await new Promise<void>((resolve) => {
      clock.defer(resolve);
    });
    this.#streams.stop();
    this.#access.close();
  }
}

function memcachedServer(
  options: ClientInterfaceOptions,
  methods: ReadonlyMap<string, ApiMethod>,
  logger: Logger,
): MemcachedServer {
  const { member, clock, authentication, times, diagnosis, requestMaxBytes, memcachedPrefix } = options;
  return new MemcachedServer({
    member,
    methods,
    tokens: authentication.tokens,
    prefix: memcachedPrefix,
    requestMaxBytes,
    connectionsMax: clientConnectionsMax,
    timeoutMaxMs: times.timeoutMaxMs,
    version: diagnosis.version,
    clock,
    logger,
  });
}
