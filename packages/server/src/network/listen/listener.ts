import assert from 'node:assert/strict';
import { lstat, unlink } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { unmocked } from '@quorate/grpc/socket-path';
import { advice, setting, type Wording } from '@quorate/text';
import type { Clock } from '@quorate/replica';
import { formatUrl } from '../../configuration/network-address.ts';
import { ServerError, type ServerErrorCode } from '../../server-error.ts';
import { type Binding, bindingsOf, type Endpoint, endpointOf, endpointsAt } from './bindings.ts';
import type { DescriptorReserve } from './descriptor-reserve.ts';
import { IdleConnections, idleMaxMs } from './idle-connections.ts';
import { sniffTls } from './protocol-sniffer.ts';
import type { TlsAcceptor } from './tls-acceptor.ts';

export type ListenerOptions = {
  /** Base URLs to listen on; port 0 lets the system choose. URLs with and without TLS may share a port. */
  readonly urls: readonly string[];
  /** The option that names the URLs, for error messages. */
  readonly option: string;
  /** The member's listeners that are open already, so that an error can name the one with the port. Default: none. */
  readonly siblings?: readonly Listener[];
  /** The most concurrent connections per port. A further connection evicts an idle one, or else is closed. */
  readonly connectionsMax: number;
  /** Closes connections that would take the last file descriptors of the process. Default: no reserve. */
  readonly reserve?: DescriptorReserve;
  /** Performs the TLS handshakes for `https://` and `unixs://` URLs. Required if there are such URLs. */
  readonly tls?: TlsAcceptor | null;
  readonly clock: Clock;
};

type Port = Binding & { readonly server: Server; readonly sockets: Set<Socket> };

/**
 * Listens on one or more URLs. `open` binds the ports, so that a port in use is detected before the member writes
 * anything. Connections wait until `serve` is called.
 */
export class Listener {
  readonly #ports: readonly Port[];
  readonly #option: string;
  readonly #tls: TlsAcceptor | null;
  readonly #clock: Clock;
  readonly #idle = new IdleConnections();
  /** The connections that wait for `serve`, each with the port that has accepted it. */
  readonly #waiting = new Map<Socket, Port>();
  #accept: ((socket: Socket) => void) | null = null;

  /** Rejects with a `ServerError`, and then does not listen on any URL. */
  static async open(options: ListenerOptions): Promise<Listener> {
    const { clock } = options;
    const endpoints = await Promise.all(
      options.urls.map(async (url) =>
        endpointOf(url).catch((error: unknown) => {
          throw toServerError(error as NodeJS.ErrnoException, url, options.option);
        }),
      ),
    );
    const ports = bindingsOf(endpoints).map((binding) => ({
      ...binding,
      server: createServer({ noDelay: true }),
      sockets: new Set<Socket>(),
    }));
    const listener = new Listener(ports, options);
    for (const port of ports) {
      port.server.on('connection', (socket) => {
        if (port.sockets.size >= options.connectionsMax && listener.#idle.closeOldest() === null)
          socket.destroy();
        else if (options.reserve?.admit(socket, listener.#idle) !== false) listener.#take(socket, port);
      });
    }
    try {
      for (const { server, own } of ports) {
        await listen(server, own, options.option).catch((error: unknown) => {
          throw Listener.#withSibling(error, own, options);
        });
      }
    } catch (error) {
      await listener.close(clock, 0);
      throw error;
    }
    return listener;
  }

  /** Rewords a `port-in-use` error if another listener of this member has the port. Returns other errors unchanged. */
  static #withSibling(error: unknown, wanted: Endpoint, { option, siblings = [] }: ListenerOptions): unknown {
    if (!(error instanceof ServerError) || error.code !== 'port-in-use') return error;
    for (const sibling of siblings) {
      const taken = sibling.#ports.find(({ own }) => bindingsOf([own, wanted]).length === 1);
      if (taken === undefined) continue;
      const message = advice`cannot listen on ${wanted.url} (${setting(option)}): ${setting(sibling.#option)} has ${taken.own.url}; give each of the two options a port of its own`;
      return new ServerError(error.code, message, error.cause);
    }
    return error;
  }

  private constructor(ports: readonly Port[], { option, tls = null, clock }: ListenerOptions) {
    this.#option = option;
    this.#clock = clock;
    this.#ports = ports;
    this.#tls = tls;
  }

  /** The base URLs of this listener, with the ports that the system chose. */
  get urls(): readonly string[] {
    const urls = this.#ports.flatMap(({ server, endpoints }) => {
      const bound = server.address();
      if (bound === null) return [];
      return endpoints.map(({ address }) =>
        formatUrl(typeof bound === 'string' ? address : { ...address, port: bound.port }),
      );
    });
    return [...new Set(urls)];
  }

  /** Passes all waiting and future connections to `accept`. A later call replaces `accept` for future connections. */
  serve(accept: (socket: Socket) => void): void {
    this.#accept = accept;
    this.#tls?.serve((socket) => {
      this.#idle.track(socket);
      accept(socket);
    });
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [socket, port] of waiting) this.#pass(socket, port);
  }

  /** Refuses new connections, and leaves existing connections open. */
  stopListening(): void {
    for (const { server } of this.#ports) {
      if (server.listening) server.close();
    }
  }

  /**
   * Stops listening, and closes the connections that are still open after `graceMs`. Resolves when all are closed.
   * Idempotent.
   */
  async close(clock: Clock, graceMs: number): Promise<void> {
    this.stopListening();
    const open = this.#ports.flatMap(({ sockets }) => [...sockets]);
    const gone = Promise.all(
      open.map(
        (socket) =>
          new Promise((resolve) => {
            socket.once('close', resolve);
          }),
      ),
    );
    const timer = clock.setTimer(graceMs, () => {
      for (const socket of open) socket.destroy();
    });
    await gone;
    timer.cancel();
  }

  #take(socket: Socket, port: Port): void {
    port.sockets.add(socket);
    this.#idle.track(socket);
    socket.once('close', () => {
      port.sockets.delete(socket);
      this.#waiting.delete(socket);
    });
    // Handle errors that occur before `serve`. Later the protocol's server handles them, too.
    socket.on('error', () => socket.destroy());
    this.#pass(socket, port);
  }

  #pass(socket: Socket, port: Port): void {
    if (this.#accept === null) {
      this.#waiting.set(socket, port);
      return;
    }
    const endpoints = endpointsAt(port, socket.localAddress);
    const secure = endpoints.filter(({ address }) => address.isSecure);
    if (secure.length === 0 || secure.length === endpoints.length) {
      // No endpoint matches only if the connection has ended already, and so has no local address.
      if (endpoints.length === 0) socket.destroy();
      else this.#hand(socket, secure.length > 0);
      return;
    }
    sniffTls(socket, {
      clock: this.#clock,
      timeoutMs: idleMaxMs,
      found: (isTls) => this.#hand(socket, isTls),
    });
  }

  #hand(socket: Socket, isSecure: boolean): void {
    if (!isSecure) {
      this.#accept?.(socket);
      return;
    }
    assert(this.#tls !== null, 'a member with a secure URL has a certificate');
    this.#tls.accept(socket);
  }
}

async function listen(server: Server, { url, address }: Endpoint, option: string): Promise<void> {
  if ('path' in address) await removeAbandoned(address.path);
  await new Promise<void>((resolve, reject) => {
    const fail = (error: NodeJS.ErrnoException): void => reject(toServerError(error, url, option));
    server.once('error', fail);
    // Without a host, Node.js binds `::`, and falls back to `0.0.0.0` on a kernel without IPv6.
    const target = 'host' in address && address.host === '::' ? { port: address.port } : address;
    // Without `exclusive`, the primary of node:cluster would distribute one port's connections among several members.
    server.listen({ ...target, exclusive: true }, () => {
      server.off('error', fail);
      resolve();
    });
  });
}

/** Removes the Unix socket of a killed process, which would prevent listening. */
async function removeAbandoned(path: string): Promise<void> {
  const isAbandoned = await new Promise<boolean>((resolve) => {
    const socket = unmocked(() => connect({ path }));
    socket.once('connect', () => {
      socket.destroy();
      resolve(false);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'));
  });
  if (isAbandoned && (await lstat(path)).isSocket()) await unlink(path);
}

function toServerError(error: NodeJS.ErrnoException, url: string, option: string): ServerError {
  const where = advice`cannot listen on ${url} (${setting(option)})`;
  const known = error.code === undefined ? undefined : listenErrors.get(error.code);
  return known === undefined
    ? new ServerError('listen-failed', advice`${where}: ${error.message}`, error)
    : new ServerError(known.code, advice`${where}: ${known.remedy}`, error);
}

const noSuchAddress = {
  code: 'address-unavailable',
  remedy: 'this machine has no such address; choose one that it has, or 0.0.0.0 for all',
} as const;

/** Explanations by error code. */
const listenErrors = new Map<string, { readonly code: ServerErrorCode; readonly remedy: Wording }>([
  [
    'EADDRINUSE',
    { code: 'port-in-use', remedy: advice`the port is in use by another process; ${{ kind: 'free-port' }}` },
  ],
  ['EADDRNOTAVAIL', noSuchAddress],
  ['ENOTFOUND', noSuchAddress],
  ['EAI_AGAIN', noSuchAddress],
  ['EACCES', { code: 'port-not-permitted', remedy: 'this user may not use the port; choose one above 1023' }],
]);
