import type { PlainMessage } from '@quorate/api';
import {
  type Clock,
  type Connection,
  type ConnectResult,
  type Credentials,
  failedStream,
  type MessageStream,
  sessionKey,
  tokenKey,
  toSessionMetadata,
  type TransportFailure,
  type UnaryAttempt,
  type UnaryResult,
} from '@quorate/client';
import type { Balancer } from '../cluster/balancer.ts';
import { cancelled, localFailure, SimulatedCall } from './simulated-call.ts';
import { type ClientSite, SimulatedSocket } from './simulated-socket.ts';

export const notConnected: TransportFailure = {
  ...localFailure('unavailable', 'nobody listens there'),
  neverSent: true,
  connectionCode: 'unavailable',
};

/** By this a member that is not ready knows that the client retries, and does not let it wait. */
const userAgent = { 'user-agent': 'quorate-client' };

/** Where an address leads: to the member on a host, to a balancer, or nowhere. */
type Destination = number | Balancer | null;

/** The connection of a client to one address. It stands for HTTP/2, and sends each request as a call. */
export class SimulatedConnection implements Connection {
  readonly clock: Clock;
  /** The host of the latest socket. */
  host = 0;
  readonly #destination: Destination;
  readonly #site: ClientSite;
  readonly #credentials: Credentials;
  #socket: SimulatedSocket | null = null;
  /** Tells those who wait for the handshake of the socket. */
  readonly #connecting = new Set<(result: ConnectResult) => void>();
  #isClosed = false;

  constructor(site: ClientSite, clock: Clock, destination: Destination, credentials: Credentials) {
    this.#site = site;
    this.clock = clock;
    this.#destination = destination;
    this.#credentials = credentials;
  }

  get isReady(): boolean {
    return this.#socket?.state === 'ready';
  }

  async connect(timeoutMs: number, signal: AbortSignal | undefined): Promise<ConnectResult> {
    if (this.#isClosed || signal?.aborted === true) return 'gave-up';
    if (this.isReady) return 'ready';
    if (this.#socket?.state !== 'connecting' && !this.#open()) return 'failed';
    const { promise, resolve } = Promise.withResolvers<ConnectResult>();
    this.#connecting.add(resolve);
    const result = await this.#within(promise, timeoutMs, signal, () => resolve('gave-up'));
    this.#connecting.delete(resolve);
    return result;
  }

  forgetFailure(): void {
    // Each call tries to connect.
  }

  unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    return this.askAlone(attempt, this.#credentials.token);
  }

  async askAlone(attempt: UnaryAttempt, token: string | null): Promise<UnaryResult> {
    const { path, body, timeoutMs, signal, session } = attempt;
    const socket = this.socketForCall();
    if (!(socket instanceof SimulatedSocket)) return { ok: false, failure: socket };
    const metadata = {
      ...userAgent,
      [tokenKey]: token,
      [sessionKey]: session && toSessionMetadata(session),
      'quorate-cluster': attempt.isForAnyCluster === true ? null : this.#cluster,
      'quorate-history': attempt.isForAnyCluster === true ? '0' : this.#timeline,
    };
    // As over the network, the member gives up a little earlier, so that its reason arrives in time.
    const memberTimeoutMs = Math.max(1, Math.floor(timeoutMs - Math.min(timeoutMs / 10, 500)));
    const call = new SimulatedCall(socket, path, metadata, memberTimeoutMs);
    call.send(body);
    call.end();
    const answer = await this.#within(call.messages().next(), timeoutMs, signal, () => {
      const late = localFailure('deadline-exceeded', `no answer within ${Math.round(timeoutMs)} ms`);
      call.cancel(signal?.aborted === true ? cancelled : late);
    });
    if (answer.done !== true) return { ok: true, body: answer.value };
    return {
      ok: false,
      failure: answer.value ?? localFailure('internal', 'the call ended without a response'),
    };
  }

  get #timeline(): string {
    return (this.#credentials.historyId ?? 0n).toString(16);
  }

  get #cluster(): string | null {
    const { clusterId = 0n } = this.#credentials;
    return clusterId === 0n ? null : clusterId.toString(16);
  }

  openStream(path: string, requireLeader: boolean, token = this.#credentials.token): MessageStream {
    const socket = this.socketForCall();
    if (!(socket instanceof SimulatedSocket)) return failedStream(socket);
    const metadata = {
      ...userAgent,
      [tokenKey]: token,
      hasleader: requireLeader ? 'true' : null,
      'quorate-bookmarks': 'true',
      'quorate-cluster': this.#cluster,
      'quorate-history': this.#timeline,
    };
    return new SimulatedCall(socket, path, metadata, null);
  }

  /** Sends a request of plain HTTP. Null if it went nowhere. */
  openPlain(message: PlainMessage): MessageStream | null {
    const socket = this.socketForCall();
    if (!(socket instanceof SimulatedSocket)) return null;
    const authorization = message.headers['authorization']?.toString() ?? null;
    return new SimulatedCall(socket, message, { authorization }, null);
  }

  /** Breaks the connection, as a fault or the end of the client's process does. */
  break(): void {
    this.#socket?.break();
  }

  close(): void {
    this.#isClosed = true;
    this.#socket?.close();
  }

  protected socketForCall(): SimulatedSocket | TransportFailure {
    return this.#socket?.state === 'ready' ? this.#socket : notConnected;
  }

  /** A new socket to the member to which the address leads now. Null if none listens. */
  protected dial(): SimulatedSocket | null {
    const to = this.#destination;
    if (to === null || typeof to === 'number') return this.#socketTo(to);
    const connection = to.plan.by === 'request' ? to.connection : { ...to.connection };
    return this.#socketTo(to.choose(this.#site.name), connection);
  }

  #socketTo(host: number | null, connection?: SimulatedSocket['connection']): SimulatedSocket | null {
    if (host === null) return null;
    this.host = host;
    const api = this.#site.cluster.at(host)?.api ?? null;
    return api && new SimulatedSocket(this.#site, host, api, connection);
  }

  /** Begins the handshake. Returns false if no member listens. */
  #open(): boolean {
    const socket = this.dial();
    if (socket === null) return false;
    this.#socket = socket;
    const settle = (result: ConnectResult): void => {
      socket.users.delete(handshake);
      for (const tell of this.#connecting) tell(this.#isClosed ? 'gave-up' : result);
    };
    const handshake = { lostAtClient: () => settle('failed'), lostAtMember: () => undefined };
    socket.users.add(handshake);
    socket.toMember(() =>
      socket.toClient(() => {
        socket.state = 'ready';
        settle('ready');
      }),
    );
    return true;
  }

  /** Waits for `work`. At the time limit, or when the signal is aborted, `giveUp` must end it. */
  async #within<Result>(
    work: Promise<Result>,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    giveUp: () => void,
  ): Promise<Result> {
    const cancelTimer = this.clock.setTimer(timeoutMs, giveUp);
    signal?.addEventListener('abort', giveUp);
    try {
      return await work;
    } finally {
      cancelTimer();
      signal?.removeEventListener('abort', giveUp);
    }
  }
}
