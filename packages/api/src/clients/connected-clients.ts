import {
  type ClientCertificate,
  type ClientGroup,
  ClientsReport,
  type ClientsRequest,
} from '@quorate/protocol';
import type { Clock } from '@quorate/replica';
import type { CallContext } from '../calls/call-context.ts';
import type { Connection } from '../calls/fair-pool.ts';
import type { ApiError } from '../errors/api-error.ts';
import { replicaErrors } from '../errors/error-table.ts';
import { busiestGroups, loadOf, mergeGroups } from './client-groups.ts';
import { clientText, hostOf } from './client-text.ts';
import { type Certificate, ClientTraffic, trafficWindowMs } from './client-traffic.ts';
import type { ConnectFailures } from './connect-failures.ts';
import { RecentSum } from './recent-sum.ts';

export type ConnectedClientsOptions = {
  /** The name of this member. */
  readonly name: string;
  readonly clock: Clock;
  readonly failures: ConnectFailures;
  /** The verified certificate that a client has shown on this socket. */
  readonly certificateOf?: (socket: object) => Certificate | undefined;
  /** Whether the issuer is the CA of a cluster secret that a rotation is about to drop. */
  readonly isOldSecret?: (issuer: string) => boolean;
};

/** Who has sent a request. */
export type ClientCaller = Pick<CallContext, 'connection'> &
  Partial<Pick<CallContext, 'author' | 'metadata'>>;

type ClientSocket = Connection & {
  readonly remotePort?: number | undefined;
  once(event: 'close', listener: () => void): unknown;
};

/** What is known about a connection. It does not refer to the socket, because it may outlive the socket. */
type Entry = {
  readonly id: number;
  readonly port: number;
  readonly certificate: Certificate | undefined;
  readonly openedMs: number;
  protocol: string;
  /** Null before the first request. */
  userAgent: string | null;
  /** The user of the latest request that had a login. */
  login: string | undefined;
  traffic: ClientTraffic;
  closedMs: number | null;
};

/** Of the clients without an open connection, the member remembers from this many to twice as many. */
const absentMin = 500;
/** A client with less load in the last minute explains no slow or refused request. */
const busyLoadMin = 300;
const closedMax = 500;
const pageMax = 250;
/** A report lets other work run after this many clients. */
const sliceMax = 500;

/**
 * Counts the connections and requests of this member's clients, by user and host. A request without a login counts for
 * the latest login on its connection, or else for the name in the connection's certificate. Nothing here is stored.
 */
export class ConnectedClients {
  readonly failures: ConnectFailures;
  /** The requests of the last minute that were refused because the member was overloaded. */
  readonly overloaded = new RecentSum(trafficWindowMs);
  readonly #options: ConnectedClientsOptions;
  readonly #entries = new WeakMap<Connection, Entry>();
  readonly #open = new Set<Entry>();
  /** The latest connections that have closed after a request. */
  readonly #closed: Entry[] = [];
  readonly #traffic = new Map<string, ClientTraffic>();
  #pruneAtSize = 2 * absentMin;
  #lastId = 0;

  constructor(options: ConnectedClientsOptions) {
    this.#options = options;
    this.failures = options.failures;
  }

  /**
   * Lists a socket until it closes. A front calls this again when it knows the protocol. `connection` is the object
   * that the front passes with its calls.
   */
  connect(socket: ClientSocket, protocol: string, connection: Connection = socket): void {
    let entry = this.#entries.get(socket);
    if (entry === undefined) {
      const added = this.#add(socket, socket.remotePort);
      socket.once('close', () => this.#close(added));
      entry = added;
    }
    entry.protocol = protocol;
    this.#entries.set(connection, entry);
  }

  /** Notes an HTTP request. Its connection may have begun like one of gRPC, and its user agent is not metadata. */
  noteHttp(connection: Connection, userAgent = ''): void {
    const entry = this.#entries.get(connection);
    if (entry?.userAgent !== null) return;
    entry.protocol = 'http';
    entry.userAgent = clientText(userAgent);
  }

  /** Counts requests that have ended in the same way. */
  count(
    caller: ClientCaller,
    nowMs: number,
    requests: number,
    failure: ApiError | null,
    writtenBytes = 0,
  ): void {
    const traffic = this.trafficOf(caller);
    traffic.requests.add(nowMs, requests);
    if (failure === null) {
      if (writtenBytes > 0) traffic.writtenBytes.add(nowMs, writtenBytes);
    } else if (failure.status !== 'cancelled') {
      traffic.refused.add(nowMs, requests);
      if (failure.message === replicaErrors.overloaded.message) this.overloaded.add(nowMs, requests);
    }
  }

  /** Returns the traffic for which a caller's request counts. The caller's connection counts for it from now on. */
  trafficOf(caller: ClientCaller, login = caller.author?.user): ClientTraffic {
    const entry = this.#entries.get(caller.connection) ?? this.#addWithoutSocket(caller);
    const isNewLogin = login !== undefined && login !== entry.login;
    if (!isNewLogin && entry.userAgent !== null) return entry.traffic;
    entry.userAgent ??= clientText(caller.metadata?.('user-agent') ?? '');
    entry.login = login ?? entry.login;
    const pid = caller.connection.remoteAddress === undefined ? caller.metadata?.('quorate-process') : null;
    const host = pid ? `${this.#options.name}, process ${clientText(pid, 10)}` : entry.traffic.host;
    const traffic = this.#find(entry.login, host, entry.certificate);
    if (entry.closedMs === null) {
      entry.traffic.connections -= 1;
      traffic.connections += 1;
    }
    entry.traffic = traffic;
    return traffic;
  }

  /** The client with the highest load. Undefined if all clients are quiet. */
  busiest(): ClientGroup | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    const active = [...this.#traffic.values()].filter(
      ({ requests, writtenBytes }) => loadOf(requests.read(nowMs), writtenBytes.read(nowMs)) >= busyLoadMin,
    );
    return busiestGroups(mergeGroups(this.#read(active)))[0];
  }

  /** Answers the request for this member alone. */
  async report({ memberId, after }: ClientsRequest): Promise<ClientsReport> {
    return memberId === 0n ? this.#tables() : this.#page(after);
  }

  async #tables(): Promise<ClientsReport> {
    const all = [...this.#traffic.values()];
    let groups: ClientGroup[] = [];
    let total = 0;
    for (let start = 0; start < all.length; start += sliceMax) {
      await new Promise<void>((resolve) => this.#options.clock.defer(resolve));
      const slice = this.#read(all.slice(start, start + sliceMax));
      total += slice.length;
      groups = busiestGroups([...groups, ...slice]);
    }
    return ClientsReport.create({ groups, isPartial: total > groups.length, failures: this.failures.list() });
  }

  /** One page of the connections that are open, or have closed in the last minute. */
  #page(after: number): ClientsReport {
    const nowMs = this.#options.clock.monotonicMs();
    const isListed = ({ id, closedMs }: Entry): boolean =>
      id > after && nowMs - (closedMs ?? nowMs) < trafficWindowMs;
    // The open connections are in the order of their ids already.
    const page = [...[...this.#open].filter(isListed).slice(0, pageMax), ...this.#closed.filter(isListed)]
      .sort((one, other) => one.id - other.id)
      .slice(0, pageMax);
    const connections = page.map(
      ({ traffic, certificate, port, protocol, userAgent, openedMs, closedMs }) => ({
        member: this.#options.name,
        user: traffic.user,
        host: traffic.host,
        port,
        protocol,
        userAgent: userAgent ?? '',
        ageMs: Math.round(nowMs - openedMs),
        isClosed: closedMs !== null,
        certificate: this.#certificateOf(certificate),
      }),
    );
    return ClientsReport.create({ connections, next: page[pageMax - 1]?.id ?? 0 });
  }

  #read(clients: readonly ClientTraffic[]): ClientGroup[] {
    const nowMs = this.#options.clock.monotonicMs();
    const groups = clients.map((each) => each.read(nowMs, this.#certificateOf(each.certificate)));
    return groups.filter((each) => each.connections + each.watches + each.requestsPerSecond > 0);
  }

  #certificateOf(certificate: Certificate | undefined): ClientCertificate | undefined {
    return (
      certificate && {
        ...certificate,
        isFromOldSecret: this.#options.isOldSecret?.(certificate.issuer) === true,
      }
    );
  }

  #add(connection: Connection, port = 0): Entry {
    const { name, clock, certificateOf } = this.#options;
    const certificate = certificateOf?.(connection);
    const host = hostOf(connection.remoteAddress ?? `${name}, local`);
    const entry: Entry = {
      id: (this.#lastId += 1),
      port,
      certificate,
      openedMs: clock.monotonicMs(),
      protocol: 'unknown',
      userAgent: null,
      login: undefined,
      traffic: this.#find(undefined, host, certificate),
      closedMs: null,
    };
    entry.traffic.connections += 1;
    this.#entries.set(connection, entry);
    this.#open.add(entry);
    return entry;
  }

  /** No front announces the member's own client, nor a connection from the time when the member waited to join. */
  #addWithoutSocket(caller: ClientCaller): Entry {
    const { connection } = caller;
    const entry = this.#add(connection);
    if (caller.metadata?.('quorate-in-process') === 'true') entry.protocol = 'embedded';
    if (connection.whenClosed === undefined) this.#close(entry);
    else void connection.whenClosed.then(() => this.#close(entry));
    return entry;
  }

  #close(entry: Entry): void {
    entry.closedMs = this.#options.clock.monotonicMs();
    entry.traffic.connections -= 1;
    this.#open.delete(entry);
    // A probe that has sent no request leaves no trace.
    if (entry.userAgent === null) return;
    entry.traffic.closedConnections.add(entry.closedMs, 1);
    if (this.#closed.push(entry) > closedMax) this.#closed.shift();
  }

  #find(login: string | undefined, host: string, certificate: Certificate | undefined): ClientTraffic {
    const user = login === undefined ? (certificate?.name ?? '') : clientText(login);
    const key = JSON.stringify([user, host, certificate?.name, certificate?.issuer]);
    let traffic = this.#traffic.get(key);
    if (traffic !== undefined) return traffic;
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#traffic.size >= this.#pruneAtSize) this.#prune(nowMs);
    traffic = new ClientTraffic(user, host, certificate, nowMs);
    this.#traffic.set(key, traffic);
    return traffic;
  }

  /** Forgets the quietest of the absent clients, so that a flood from many addresses does not hide a busy one. */
  #prune(nowMs: number): void {
    const absent = [...this.#traffic]
      .filter(([, traffic]) => !traffic.isInUse)
      .map(([key, { requests }]) => ({ key, requests: requests.read(nowMs) }))
      .sort((one, other) => other.requests - one.requests);
    for (const { key } of absent.slice(absentMin)) this.#traffic.delete(key);
    this.#pruneAtSize = this.#traffic.size + absentMin;
  }
}
