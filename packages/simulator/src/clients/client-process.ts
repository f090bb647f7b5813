import {
  type Clock,
  type Connection,
  type ConnectResult,
  type Credentials,
  type MessageStream,
  type OperationConnection,
  Operations,
  QuorateClient,
  type QuorateClientOptions,
  type UnaryAttempt,
  type UnaryResult,
} from '@quorate/client';
import { operationsService } from '@quorate/protocol';
import type { RandomStream } from '@quorate/raft/testing';
import { type Balancer, balancerAddress } from '../cluster/balancer.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { rootLogin } from '../cluster/logins.ts';
import { addressOf, hostOf } from '../cluster/member-api.ts';
import { Life } from '../host/life.ts';
import { type ClockSkew, SimulatedClock } from '../host/simulated-clock.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { Wander } from '../network/wander.ts';
import { ClientClock } from './client-clock.ts';
import { ProxiedConnection } from './proxied-connection.ts';
import { SimulatedConnection } from './simulated-connection.ts';
import type { ClientSite } from './simulated-socket.ts';

const askTimeoutMs = 1_500;

type UnaryMethod<Request, Response> = {
  readonly path: string;
  readonly request: { encode(request: Request): { finish(): Uint8Array } };
  readonly response: { decode(bytes: Uint8Array): Response };
};

/** The initial window of HTTP/2. */
const usualWindowBytes = 65_536;

export type ClientProcessParts = {
  readonly name: string;
  readonly kernel: Kernel;
  readonly cluster: Cluster;
  /** Decides where the process is, when its connections break, and all that the client leaves to chance. */
  readonly random: RandomStream;
};

export type ClientProcessOptions = {
  /** If the plan has users, the default of `user` is root. */
  readonly client?: Omit<QuorateClientOptions, 'endpoints' | 'connect' | 'clock' | 'random'>;
  /** The hosts of the client's endpoints. Default: all that have a member now. The plan's balancer replaces them, unless just one is given. */
  readonly hosts?: readonly number[];
  /** A member pauses a stream while so many of its bytes are unread. Default 64 KiB. */
  readonly windowBytes?: number;
  readonly clockRate?: number;
  /** Whether the client has a host of its own, which reaches all members. Default: by chance. */
  readonly hasOwnHost?: true;
  /** The mean round trip of a link between the client and all members, which wanders by half. Default: no such link. */
  readonly roundTripMs?: number | undefined;
  /** Comes between the client and each of its connections. */
  readonly intercept?: Interceptor;
};

/** Sees what a client sends, as a proxy would. */
export interface Interceptor {
  /** Returns an answer in the member's place, or null to let the attempt pass. */
  unary?(attempt: UnaryAttempt): UnaryResult | null;
  /** Called with the answer to an attempt that has succeeded, and the true time at which that was sent. */
  answered?(attempt: UnaryAttempt, answer: Uint8Array, sentUs: number): void;
  failed?(failure: Extract<UnaryResult, { ok: false }>['failure']): void;
  /** Called with each message of a stream that the client has opened. */
  streamed?(path: string, body: Uint8Array): void;
  /** Returns the stream that the client uses instead of the one that it has opened to a host. */
  opened?(stream: MessageStream, path: string, host: number): MessageStream;
}

/** A simulated process with the real client. Its time, its randomness and its connections are simulated. */
export class ClientProcess {
  readonly client: QuorateClient;
  readonly life: Life;
  readonly clock: ClientClock;
  readonly skew: ClockSkew;
  readonly #site: ClientSite;
  readonly #balancer: Balancer | undefined;
  readonly #random: RandomStream;
  readonly #connections: SimulatedConnection[] = [];
  #credentials: Credentials = { token: null };

  constructor({ name, kernel, cluster, random }: ClientProcessParts, options: ClientProcessOptions = {}) {
    const everywhere = cluster.members.map(({ identity }) => identity.host);
    const { hosts = everywhere, windowBytes = usualWindowBytes, clockRate = 1, intercept } = options;
    const life = new Life(kernel);
    this.life = life;
    this.#random = random;
    this.#balancer = options.hosts?.length === 1 ? undefined : cluster.balancer;
    this.skew = { rate: clockRate, leapMs: 0, wallOffsetMs: 0 };
    this.clock = new ClientClock(new SimulatedClock(kernel, life, this.skew));
    this.#site = {
      name,
      kernel,
      cluster,
      life,
      windowBytes,
      host: options.hasOwnHost !== true && random.chance(0.3) ? random.pick(everywhere) : null,
      // A client that is much nearer to the members than they are to each other sees their shortest-lived states.
      delayFactor: random.pick([0.02, 0.02, 1]),
      linkUs: options.roundTripMs === undefined ? undefined : linkOf(options.roundTripMs, kernel, random),
      // TCP retransmits most of what is lost.
      breaks: () =>
        random.chance(cluster.network.profile.resetChance + cluster.network.profile.lossChance / 10),
    };
    this.client = new QuorateClient({
      ...((cluster.plan.access?.users ?? 0) > 0 ? { user: rootLogin } : {}),
      followMembers: this.#balancer?.plan.followsMembers ?? false,
      ...options.client,
      endpoints: this.#balancer === undefined ? hosts.map(addressOf) : [balancerAddress],
      clock: this.clock,
      random: () => random.fraction(),
      connect: ({ address }, credentials) => {
        this.#credentials = credentials;
        return new BatchingConnection(this.connect(address, credentials), kernel, credentials, intercept);
      },
    });
  }

  /** The token of the client's latest login. Null if it has none. */
  get token(): string | null {
    return this.#credentials.token;
  }

  /** A connection without a client, and so without retries, sessions and logins. */
  connect(address: string, credentials: Credentials = { token: null }): SimulatedConnection {
    const connection = this.#connectionTo(address, credentials);
    this.#connections.push(connection);
    return connection;
  }

  /** A connection with the client's token to any member, or to the balancer. */
  connectAnywhere(): SimulatedConnection {
    const { host } = this.#random.pick(this.#site.cluster.members).identity;
    return this.connect(this.#balancer === undefined ? addressOf(host) : balancerAddress, this.#credentials);
  }

  /** Asks any member once, with the client's token, for a method that the client does not offer. Null if that fails. */
  async ask<Request, Response>(
    method: UnaryMethod<Request, Response>,
    request: Request,
  ): Promise<Response | null> {
    const result = await this.attempt(method, request);
    return result.ok ? method.response.decode(result.body) : null;
  }

  /** Like `ask`, with the undecoded answer or the failure. */
  async attempt<Request>(method: UnaryMethod<Request, unknown>, request: Request): Promise<UnaryResult> {
    const connection = this.connectAnywhere();
    await connection.connect(askTimeoutMs, undefined);
    const body = method.request.encode(request).finish();
    const attempt = { path: method.path, body, signal: undefined, session: null, operation: null };
    const result = await connection.unary({ ...attempt, timeoutMs: askTimeoutMs });
    connection.close();
    return result;
  }

  /** Never resolves if the process is killed before. */
  async sleep(ms: number): Promise<void> {
    await new Promise<void>((resolve) => void this.clock.setTimer(ms, resolve));
  }

  /** Stops the process for a while, as SIGSTOP does. Does nothing unless it runs. */
  pause(ms: number): void {
    if (!this.life.alive || this.life.paused) return;
    this.life.pause();
    this.#site.kernel.schedule(ms * 1000, () => this.life.resume());
  }

  /** Ends the process. Its code stops where it waits, and the members see its connections close. */
  kill(): void {
    this.life.kill();
    this.breakConnections();
  }

  /** Gives its streams the usual window, from the next message that the client reads. */
  widenWindow(): void {
    this.#site.windowBytes = usualWindowBytes;
  }

  /** Loses all requests and answers that are under way. */
  breakConnections(): void {
    for (const connection of this.#connections) connection.break();
  }

  #connectionTo(address: string, credentials: Credentials): SimulatedConnection {
    const balancer = this.#balancer;
    if (balancer === undefined || address !== balancerAddress) {
      const host = balancer?.plan.hidesMembers === true ? null : hostOf(address);
      return new SimulatedConnection(this.#site, this.clock, host, credentials);
    }
    return balancer.plan.by === 'request'
      ? new ProxiedConnection(this.#site, this.clock, balancer, credentials)
      : new SimulatedConnection(this.#site, this.clock, balancer, credentials);
  }
}

/** The one-way delay of a distant client. It changes after a little more than a round trip. */
function linkOf(roundTripMs: number, kernel: Kernel, random: RandomStream): () => number {
  const wander = new Wander(roundTripMs * 1200, random);
  return () => roundTripMs * 500 * wander.factorAt(kernel.nowUs);
}

/** Does what the client's connection over the network does: requests travel together on the stream of operations. */
class BatchingConnection implements Connection, OperationConnection {
  readonly takesPutMany = true;
  readonly takesGetMany = true;
  readonly isReplaceable = true;
  /** Lets the client send one-round-trip writes to all voters. */
  readonly reachesAllMembers = true;
  readonly responseMaxBytes = 0;
  readonly clock: Clock;
  readonly #plain: SimulatedConnection;
  readonly #operations: Operations;
  readonly #credentials: Credentials;
  readonly #kernel: Kernel;
  readonly #interceptor: Interceptor | undefined;

  constructor(
    plain: SimulatedConnection,
    kernel: Kernel,
    credentials: Credentials,
    interceptor: Interceptor | undefined,
  ) {
    this.clock = plain.clock;
    this.#plain = plain;
    this.#operations = new Operations(this);
    this.#credentials = credentials;
    this.#kernel = kernel;
    this.#interceptor = interceptor;
  }

  get clusterId(): bigint {
    return this.#credentials.clusterId ?? 0n;
  }

  get historyId(): bigint | undefined {
    return this.#credentials.historyId;
  }

  get spreadsCalls(): boolean {
    return this.#plain instanceof ProxiedConnection;
  }

  get isReady(): boolean {
    return this.#plain.isReady;
  }

  connect(timeoutMs: number, signal: AbortSignal | undefined): Promise<ConnectResult> {
    return this.#plain.connect(timeoutMs, signal);
  }

  forgetFailure(): void {
    this.#plain.forgetFailure();
  }

  close(): void {
    this.#plain.close();
  }

  askAlone(attempt: UnaryAttempt, token: string | null): Promise<UnaryResult> {
    return this.#plain.askAlone(attempt, token);
  }

  async unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    if (!this.isReady) return this.#plain.unary(attempt);
    const sentUs = this.#kernel.nowUs;
    const result =
      this.#interceptor?.unary?.(attempt) ?? (await this.#operations.ask(attempt, this.#credentials.token));
    if (result.ok) this.#interceptor?.answered?.(attempt, result.body, sentUs);
    else this.#interceptor?.failed?.(result.failure);
    return result;
  }

  openStream(path: string, requireLeader: boolean): MessageStream {
    const stream = this.#plain.openStream(path, requireLeader);
    const send = stream.send.bind(stream);
    stream.send = (body) => {
      this.#interceptor?.streamed?.(path, body);
      send(body);
    };
    return this.#interceptor?.opened?.(stream, path, this.#plain.host) ?? stream;
  }

  openOperations(token: string | null): MessageStream {
    return this.#plain.openStream(operationsService.methods.execute.path, false, token);
  }
}
