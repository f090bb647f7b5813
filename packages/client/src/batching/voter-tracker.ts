import { fastWritesService } from '@quorate/protocol';
import type { Caller } from '../calls/caller.ts';
import type { Settings } from '../client-options.ts';
import type { EndpointSet, Route } from '../endpoints/endpoint-set.ts';
import { askOnce } from '../transport/ask-once.ts';
import type { Connection } from '../transport/connection.ts';
import { parseEndpoint } from '../transport/endpoint.ts';
import { AdaptiveTimeout } from './adaptive-timeout.ts';
import { RecordStream } from './record-stream.ts';

/** The shortest interval between two requests for the list of voters. */
const describeIntervalMs = 1_000;

/** The voters, and how many of them must acknowledge a write. */
export type Voters = {
  /** The voters' ids and addresses, for detecting a change. */
  readonly description: string;
  readonly ids: readonly bigint[];
  readonly streams: readonly RecordStream[];
  readonly needed: number;
  /** The token with which the streams are opened. After a new login, the streams must be reopened. */
  readonly token: string | null;
};

/**
 * Knows whether the cluster takes one-round-trip writes, and who its voters are. It asks the cluster only when a write
 * could not use the voters, so an idle client asks nothing.
 */
export class VoterTracker {
  readonly adaptiveTimeout = new AdaptiveTimeout();
  readonly #caller: Caller;
  readonly #settings: Settings;
  readonly #endpoints: EndpointSet;
  /** Connections to voters that are not among the client's endpoints, by address. */
  readonly #connections = new Map<string, Connection>();
  /** The client's routes whose connections are also used to reach voters. */
  #routes: readonly Route[] = [];
  #voters: Voters | null = null;
  /** The timeline that the streams of the voters name. */
  #historyId: bigint | undefined = undefined;
  #describing: Promise<void> | null = null;
  #nextDescriptionMs = Number.NEGATIVE_INFINITY;

  constructor(caller: Caller) {
    this.#caller = caller;
    this.#settings = caller.settings;
    this.#endpoints = caller.sender.endpoints;
  }

  /** Whether the cluster offered one-round-trip writes when it was last asked. */
  get isOffered(): boolean {
    return this.#voters !== null;
  }

  /** The voters, if enough of them can be asked at once. */
  ready(): Voters | null {
    if (this.#voters !== null && this.#voters.token !== this.#settings.login.token) this.#forgetVoters();
    if (this.#voters !== null && this.#historyId !== this.#settings.login.historyId)
      this.#reopen(this.#voters);
    if (this.#routes.some(({ isRetired }) => isRetired)) this.#forgetVoters();
    const voters = this.#voters;
    if (voters !== null && voters.streams.filter(({ isReady }) => isReady).length >= voters.needed)
      return voters;
    this.refresh();
    return null;
  }

  close(): void {
    this.#forgetVoters();
    this.#closeConnectionsExcept([]);
  }

  /** A client with a custom `connect` reaches only its endpoints, unless its connections have `reachesAllMembers`. */
  get #reachesVoters(): boolean {
    const connection = this.#endpoints.routes[0]?.connection ?? {};
    return this.#settings.connect === null || 'reachesAllMembers' in connection;
  }

  /** Asks for the voters in the background, unless that was done just now. */
  refresh(): void {
    const nowMs = this.#settings.clock.nowMs();
    if (nowMs < this.#nextDescriptionMs || this.#describing !== null || !this.#reachesVoters) return;
    const connection = this.#endpoints.readyConnection();
    if (connection === null) return;
    this.#nextDescriptionMs = nowMs + describeIntervalMs;
    this.#describing = this.#learnVoters(connection)
      // If the voters cannot be parsed or reached, all writes go to the leader.
      .catch(() => this.#forgetVoters())
      .finally(() => {
        this.#describing = null;
      });
  }

  /** A client that uses TLS ignores URLs without TLS, where it would send its password and data in the clear. */
  async #learnVoters(connection: Connection): Promise<void> {
    const { token } = this.#settings.login;
    const { describe } = fastWritesService.methods;
    const answer = await askOnce(connection, describe, {}, describeIntervalMs);
    if (answer === null || this.#caller.isClosed) return;
    const { isOffered, voters, acknowledgements: needed } = answer;
    const usable = this.#settings.endpoints.every(({ isSecure }) => isSecure) ? /^https:/ : /^https?:/;
    const addresses = voters.map(({ clientUrls }) => clientUrls.find((url) => usable.test(url)) ?? '');
    const description = voters.map(({ id }, position) => `${id} ${addresses[position]}`).join();
    if (isOffered && this.#voters?.description === description) return;
    this.#forgetVoters();
    const connections = isOffered ? addresses.map((address) => this.#connectionTo(address)) : [];
    this.#closeConnectionsExcept(connections);
    if (!isOffered) return;
    this.#routes = this.#endpoints.routes.filter((route) => connections.includes(route.connection));
    const ids = voters.map(({ id }) => id);
    const streams = connections.map((each) => new RecordStream(each, this.#settings.clock));
    this.#voters = { description, ids, streams, needed, token };
    this.#historyId = this.#settings.login.historyId;
    // `ready` opens the connections, so that the next write can use the voters.
    this.ready();
  }

  /**
   * Reopens the streams, because two timelines can have the same voters, whose acknowledgements must not be combined.
   */
  #reopen(voters: Voters): void {
    this.#historyId = this.#settings.login.historyId;
    this.#voters = { ...voters, streams: voters.streams.map((stream) => stream.replace()) };
  }

  #forgetVoters(): void {
    for (const stream of this.#voters?.streams ?? []) stream.close();
    this.#voters = null;
    this.#routes = [];
  }

  #closeConnectionsExcept(used: readonly Connection[]): void {
    for (const [address, connection] of this.#connections) {
      if (used.includes(connection)) continue;
      connection.close();
      this.#connections.delete(address);
    }
  }

  #connectionTo(url: string): Connection {
    const endpoint = parseEndpoint(url);
    const { address } = endpoint;
    const route = this.#endpoints.routes.find((each) => each.endpoint.address === address);
    if (route !== undefined) return route.connection;
    const known = this.#connections.get(address) ?? this.#endpoints.newRoute(endpoint).connection;
    this.#connections.set(address, known);
    return known;
  }
}
