import type { Socket } from 'node:net';
import { Api, type ApiMethod, type ApiOptions, methodDescriptions } from '@quorate/api/internal';
import type { Clock, Logger } from '@quorate/replica';
import { normalizedUrl } from '../configuration/network-address.ts';
import { Gateway } from './gateway/gateway.ts';
import { GrpcServer } from './grpc/grpc-server.ts';
import type { ConsolePages } from './http/console-pages.ts';
import { createHttpApi } from './http/http-api.ts';
import { HttpServer } from './http/http-server.ts';
import { WebAccess, type WebAccessOptions } from './http/web-access.ts';
import { ClientConnections } from './client-connections.ts';
import { HandshakeGate } from './grpc/handshake-gate.ts';
import { MemcachedServer } from './memcached/memcached-server.ts';
import type { MetricsText } from '../observability/metrics/member-registry.ts';
import { certifiedNameOf } from '../network/tls/certified-name.ts';

export type ClientInterfaceOptions = ApiOptions & {
  /** The response to `/metrics`. */
  readonly metrics: () => Promise<MetricsText>;
  /** Null: there is no console. */
  readonly console: ConsolePages | null;
  readonly webAccess: WebAccessOptions;
  /** The keys of memcached's items begin with it. */
  readonly memcachedPrefix: string;
};

/** The most connections of clients at a time. */
export const clientConnectionsMax = 16_384;
/** The most calls at a time on one connection. */
const connectionCallsMax = 2_048;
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

/** Serves clients: gRPC and HTTP/1.1 on one port. */
export class ClientInterface {
  /** The methods of the API by path. */
  readonly methods: ReadonlyMap<string, ApiMethod>;
  readonly #api: Api;
  readonly #grpc: GrpcServer;
  readonly #http: HttpServer;
  /** Serves only metrics and health. */
  readonly #probes: HttpServer;
  readonly #connections: ClientConnections;
  readonly #memcached: MemcachedServer;

  constructor(options: ClientInterfaceOptions) {
    const { member, clock, times, console, metrics, statistics } = options;
    const logger = options.logger.child({ component: 'api' });
    this.#api = new Api({ ...options, logger, certifiedNameOf, normalizePeerUrl: normalizedUrl });
    const { messageMaxBytes, gate } = this.#api;
    this.methods = this.#api.methods;
    const methods = [...this.methods.values()];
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
    const served = { ...times, metrics, counts: statistics.health, member, clock, gate };
    const webAccess = new WebAccess(options.webAccess);
    this.#http = new HttpServer(createHttpApi({ ...served, gateway, console, webAccess }), { clock, logger });
    this.#probes = new HttpServer(createHttpApi(served), { clock, logger });
    this.#connections = new ClientConnections({
      clock,
      http1: this.#http,
      http2: new HandshakeGate(gate, this.#grpc),
      silenceMaxMs,
      connectionsMax: clientConnectionsMax,
    });
    this.#memcached = memcachedServer(options, this.methods, logger);
  }

  /** Called once, when the member has applied everything that was committed when it started. */
  caughtUp(): void {
    this.#api.caughtUp();
  }

  /** Called instead of `caughtUp` if the member will never be ready, so that no call waits for that. */
  stopWaiting(): void {
    this.#api.gate.open();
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

  /** See `Api.drain`. */
  async drain(clock: Clock): Promise<void> {
    const drained = this.#api.drain(clock);
    this.#connections.closeSilent();
    this.#http.stop();
    this.#probes.stop();
    this.#memcached.stop();
    this.#grpc.refuseNewCalls();
    await drained;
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
