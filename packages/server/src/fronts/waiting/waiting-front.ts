import type { Socket } from 'node:net';
import { nextTick } from 'node:process';
import {
  ApiError,
  type ApiMethod,
  FairPool,
  gatewayRoutes,
  type IncomingCall,
  methodDescriptions,
  passingFailureAnswer,
} from '@quorate/api';
import {
  clusterService,
  diagnosticsService,
  healthService,
  maintenanceService,
  type MethodDescription,
} from '@quorate/protocol';
import type { Clock, Logger } from '@quorate/replica';
import { ConnectionPool } from '../connection-pool.ts';
import type { Front } from '../front.ts';
import { failureOf } from '../gateway/http-failure.ts';
import { idleMaxMs } from '../../network/listen/idle-connections.ts';
import { sniffProtocol } from '../../network/listen/protocol-sniffer.ts';
import { GrpcServer } from '../grpc/grpc-server.ts';
import { outcomeKey } from '../grpc/grpc-status.ts';
import { HandshakeGate } from '../grpc/handshake-gate.ts';
import { type Answer, json, plainText } from '../http/answer.ts';
import { isProbe } from '../http/health.ts';
import { send } from '../http/http-api.ts';
import { HttpServer } from '../http/http-server.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';
import type { JoinWait } from './join-wait.ts';

export type WaitingFrontOptions = {
  readonly wait: JoinWait;
  readonly clock: Clock;
  readonly logger: Logger;
  /** False for the metrics port, which does not serve gRPC. */
  readonly hasGrpc: boolean;
  readonly connectionsMax: number;
  readonly memoryMaxBytes: number;
  readonly messageMaxBytes: number;
};

/** What serves the port once the member has joined. */
export type Successor = { readonly front: Front; readonly methods: ReadonlyMap<string, ApiMethod> };

/** These methods ask for the member's state. They are refused at once, because the refusal describes that state. */
const askingForState: ReadonlySet<string> = new Set(
  [
    maintenanceService.methods.status,
    clusterService.methods.memberList,
    diagnosticsService.methods.diagnose,
    diagnosticsService.methods.release,
    healthService.methods.check,
  ].map(({ path }) => path),
);

const connectionCallsMax = 2_048;
const keepaliveIntervalMs = 2 * 60 * 60 * 1000;
/** The maximum number of held HTTP requests. A single HTTP/2 connection can send thousands. */
const heldRequestsMax = 1_024;

/**
 * Serves a port while the member waits to join. It answers probes, and refuses all other requests with the reason for
 * the wait. It first holds a request for a while, and forwards the request if the member starts serving meanwhile.
 *
 * A Go client gets no HTTP/2 handshake until the member serves. Otherwise it would send a share of its writes here, and
 * it never retries a write at another member.
 */
export class WaitingFront {
  readonly #options: WaitingFrontOptions;
  readonly #connections: ConnectionPool;
  readonly #http: HttpServer;
  readonly #grpc: GrpcServer;
  readonly #handshakes: HandshakeGate;
  /** The connections that have not been passed to the HTTP or gRPC server yet. */
  readonly #undecided = new Set<Socket>();
  #heldRequests = 0;
  #successor: Successor | null = null;

  constructor(options: WaitingFrontOptions) {
    const { wait, clock, connectionsMax, memoryMaxBytes, messageMaxBytes } = options;
    this.#options = options;
    this.#connections = new ConnectionPool(new FairPool({ size: connectionsMax, connectionParts: 1 }));
    this.#http = new HttpServer(async (request, response) => this.#answer(request, response), options);
    this.#grpc = new GrpcServer(
      methodDescriptions.map((rpc) => this.#methodFor(rpc)),
      {
        clock,
        messageMaxBytes,
        connectionCallsMax,
        keepaliveIntervalMs,
        memory: new FairPool({ size: memoryMaxBytes, connectionParts: 1 }),
        http: this.#http,
      },
    );
    this.#handshakes = new HandshakeGate(
      { isClosed: true, passConnection: async ({ signal }) => wait.hold(null, signal) },
      { accept: (socket) => this.#pass(socket, this.#grpc), stop: () => this.#grpc.stop() },
    );
  }

  accept(socket: Socket): void {
    const { clock, hasGrpc } = this.#options;
    if (!this.#connections.admit(socket)) return;
    this.#undecided.add(socket);
    socket.once('close', () => this.#undecided.delete(socket));
    sniffProtocol(socket, {
      clock,
      timeoutMs: idleMaxMs,
      found: (protocol) => {
        if (protocol === 'http2' && hasGrpc) this.#handshakes.accept(socket);
        else this.#pass(socket, this.#http);
      },
    });
  }

  /**
   * Passes new connections and requests to the successor, and asks clients to reconnect. The caller must end the
   * `JoinWait` afterwards.
   */
  handOver(successor: Successor): void {
    this.#successor = successor;
    this.#grpc.stop();
  }

  /** Closes each connection when its requests are answered. */
  stop(): void {
    for (const socket of this.#undecided) socket.destroy();
    this.#http.stop();
    if (this.#successor === null) this.#grpc.stop();
  }

  #pass(socket: Socket, server: Front): void {
    const front = this.#successor?.front;
    this.#undecided.delete(socket);
    if (front === undefined) {
      server.accept(socket);
      return;
    }
    // A stream notices only in the next tick that its reader was removed. Until then it would not wake a new reader.
    nextTick(() => {
      if (!socket.destroyed) front.accept(socket);
    });
  }

  #methodFor({ path, requestStream, responseStream }: MethodDescription<unknown, unknown>): ApiMethod {
    // This front's methods and the successor's come from the same declarations, so a path has the same kind in both.
    const served = async <Kind extends ApiMethod['kind']>(_kind: Kind, call: IncomingCall) =>
      (await this.#awaitMethod(path, call)) as Extract<ApiMethod, { kind: Kind }>;
    if (requestStream) {
      return {
        path,
        kind: 'bidi-stream',
        async *invoke(requests, call) {
          yield* (await served('bidi-stream', call)).invoke(requests, call);
        },
      };
    }
    if (responseStream) {
      return {
        path,
        kind: 'server-stream',
        async *invoke(request, call) {
          yield* (await served('server-stream', call)).invoke(request, call);
        },
      };
    }
    return {
      path,
      kind: 'unary',
      invoke: async (request, call) => (await served('unary', call)).invoke(request, call),
      call: async (request, call) => (await served('unary', call)).call(request, call),
    };
  }

  async #awaitMethod(path: string, call: IncomingCall): Promise<ApiMethod> {
    const { wait } = this.#options;
    const isOwnClient = call.metadata('user-agent') === 'quorate-client';
    // Many of etcd's clients list the members when they start.
    const isHeld =
      !askingForState.has(path) || (!isOwnClient && path === clusterService.methods.memberList.path);
    if (isHeld) await wait.hold(wait.holdMs(call.timeoutMs, isOwnClient), call.signal);
    const method = this.#successor?.methods.get(path);
    if (method === undefined) throw wait.refusal();
    return method;
  }

  async #answer(request: HttpRequest, response: HttpResponse): Promise<void> {
    const { wait } = this.#options;
    const [path = '/'] = (request.url ?? '/').split('?', 1);
    const probed = probeAnswer(path, wait.refusal());
    const isHeld = probed === null && !askingForState.has(gatewayRoutes.get(path) ?? '');
    if (isHeld && this.#heldRequests < heldRequestsMax && !(await this.#hold(response))) return;
    const front = this.#successor?.front;
    if (front?.answer === undefined) {
      send(response, probed ?? refusalAnswer(request, wait.refusal()));
      return;
    }
    if (request.httpVersionMajor === 1) response.setHeader('connection', 'close');
    front.answer(response);
  }

  /** Holds an HTTP request. Resolves with whether the client is still connected. */
  async #hold(response: HttpResponse): Promise<boolean> {
    const { wait } = this.#options;
    const gone = new AbortController();
    const leave = (): void => gone.abort();
    response.once('close', leave);
    this.#heldRequests += 1;
    try {
      await wait.hold(wait.holdMs(null, false), gone.signal);
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return false;
    } finally {
      this.#heldRequests -= 1;
      response.off('close', leave);
    }
  }
}

/**
 * Answers a probe: the member is live, because a restart would not help, but not ready. Null if the path is not a
 * probe.
 */
function probeAnswer(path: string, { message }: ApiError): Answer | null {
  if (path === '/health') return json(503, { health: 'false', reason: message });
  if (!isProbe(path)) return null;
  return path.startsWith('/livez')
    ? plainText(200, 'ok\n')
    : plainText(503, `[-]joined failed: ${message}\n`);
}

function refusalAnswer({ method = '', url = '', headers }: HttpRequest, refusal: ApiError): Answer {
  const event = passingFailureAnswer({ method, url, headers, body: new Uint8Array() }, refusal);
  if (event?.body !== undefined) {
    const contentType = String(event.headers['content-type']);
    return {
      status: event.status,
      contentType,
      headers: { 'cache-control': 'no-store' },
      body: Buffer.from(event.body),
    };
  }
  const { httpStatus, body } = failureOf(refusal);
  return { ...json(httpStatus, body), headers: { [outcomeKey]: refusal.outcome } };
}
