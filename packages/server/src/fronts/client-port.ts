import type { Socket } from 'node:net';
import { type ConnectedClients, type FairPool, methodDescriptions, ProposalOrder } from '@quorate/api';
import type { Clock } from '@quorate/replica';
import { idleMaxMs } from '../network/listen/idle-connections.ts';
import { sniffProtocol } from '../network/listen/protocol-sniffer.ts';
import { ConnectionPool } from './connection-pool.ts';
import type { Front, FrontContext } from './front.ts';
import { Gateway } from './gateway/gateway.ts';
import { GrpcServer } from './grpc/grpc-server.ts';
import { HandshakeGate } from './grpc/handshake-gate.ts';
import { openHttp } from './http/http-api.ts';
import type { HttpResponse } from './http-messages.ts';
import { PlainApi } from './plain/plain-api.ts';

/** The maximum number of concurrent calls on one connection. */
const connectionCallsMax = 2_048;
/** A JSON request may exceed the message size by this factor, because JSON encodes bytes in base64. */
const jsonExpansion = 1.5;
/** The time that an HTTP client has to send a request body, in milliseconds. */
const bodyTimeoutMs = 10_000;
/** The interval of gRPC keepalive pings, the same as in etcd. */
const keepaliveIntervalMs = 2 * 60 * 60 * 1000;

/** Opens what etcd's clients expect on one port: gRPC, and the JSON gateway over HTTP/1.1 and HTTP/2. */
export function openClientPort(context: FrontContext): Front {
  const { api, clock, connections, clients } = context;
  const { messageMaxBytes, memory } = api;
  const methods = [...api.methods.values()];
  const limits = { clock, clients, memory, messageMaxBytes, connectionCallsMax, keepaliveIntervalMs };
  const bodyMaxBytes = jsonExpansion * messageMaxBytes;
  const order = new ProposalOrder(context.member);
  const gateway = new Gateway(methods, methodDescriptions, {
    clock,
    memory,
    bodyMaxBytes,
    bodyTimeoutMs,
    order,
    clients,
  });
  const http = openHttp(context, gateway, new PlainApi(context, bodyTimeoutMs, order));
  const http2 = new HandshakeGate(api.gate, new GrpcServer(methods, { ...limits, http }));
  return new ClientPort({ clock, connections, clients, http1: http, http2, silenceMaxMs: idleMaxMs });
}

export type ClientPortOptions = {
  readonly clock: Clock;
  readonly connections: FairPool;
  readonly clients?: ConnectedClients | undefined;
  readonly http1: Front;
  readonly http2: Front;
  /**
   * The time that a client has to send the first byte, in milliseconds. Load balancers open connections before they
   * need them.
   */
  readonly silenceMaxMs: number;
};

/** Detects a connection's protocol from its first bytes, and passes the connection to the matching front. */
export class ClientPort implements Front {
  readonly #options: ClientPortOptions;
  readonly #connections: ConnectionPool;
  /** Connections that have sent nothing yet. */
  readonly #silent = new Set<Socket>();

  constructor(options: ClientPortOptions) {
    this.#options = options;
    this.#connections = new ConnectionPool(options.connections);
  }

  accept(socket: Socket): void {
    const { clock, clients, http1, http2, silenceMaxMs } = this.#options;
    if (!this.#connections.admit(socket)) return;
    clients?.connect(socket, 'unknown');
    this.#silent.add(socket);
    const forget = (): void => {
      this.#silent.delete(socket);
    };
    socket.once('close', forget);
    sniffProtocol(socket, {
      clock,
      timeoutMs: silenceMaxMs,
      found: (protocol) => {
        socket.off('close', forget);
        forget();
        (protocol === 'http1' ? http1 : http2).accept(socket);
      },
    });
  }

  answer(response: HttpResponse): void {
    this.#options.http1.answer?.(response);
  }

  stop(): void {
    for (const socket of this.#silent) socket.destroy();
    this.#options.http1.stop();
    this.#options.http2.stop();
  }
}
