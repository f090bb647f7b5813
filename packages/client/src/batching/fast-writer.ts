import { Acknowledgements, type FastWrite, fastWritesService, kvService } from '@quorate/protocol/internal';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { WriteId } from '../calls/client-session.ts';
import { askOnce, type PreparedCall } from '../calls/prepared-call.ts';
import { tryUntilDone } from '../calls/retries.ts';
import { QuorateError } from '../quorate-error.ts';
import type { Settings } from '../calls/client-options.ts';
import type { Connection } from '../transport/connection.ts';
import { parseEndpoint } from '../transport/endpoint.ts';
import type { EndpointSet } from '../calls/endpoint-set.ts';
import { NetworkConnection } from '../transport/network-connection.ts';
import { RecordStream } from './record-stream.ts';

/** How long to wait for acknowledgements before the leader is asked. */
const patienceMs = 200;
/** The shortest interval between two questions about the voters. */
const describeIntervalMs = 1_000;

/** The voters, and how many of them must acknowledge a write. */
type Voters = {
  /** Tells whether they have changed. */
  readonly description: string;
  readonly streams: readonly RecordStream[];
  readonly needed: number;
  /** The token with which the streams are opened. They need others after another login. */
  readonly token: string | null;
};

/**
 * - `complete`: the write is durable, and everybody who asks from now on sees it.
 * - `refused`: nobody has it.
 * - `unknown`: some voters may have it. The leader must be asked, with the same id.
 */
type FastOutcome = 'complete' | 'refused' | 'unknown';

type FastOperation = NonNullable<FastWrite['operation']>;

/** Sends writes to all voters at once, if the cluster takes writes that are durable after one round trip. */
export class FastWriter {
  readonly #caller: Caller;
  readonly #settings: Settings;
  readonly #endpoints: EndpointSet;
  /** Connections to voters that are not among the client's endpoints, by address. */
  readonly #connections = new Map<string, Connection>();
  #voters: Voters | null = null;
  #describing: Promise<void> | null = null;
  #nextDescriptionMs = Number.NEGATIVE_INFINITY;
  #lastTimestamp = 0;

  constructor(caller: Caller) {
    this.#caller = caller;
    this.#settings = caller.settings;
    this.#endpoints = caller.sender.endpoints;
  }

  /** Makes a write whose response nobody needs. It goes to the leader unless the voters complete it. */
  async write(operation: FastOperation, options: CallOptions): Promise<void> {
    const caller = this.#caller;
    const { put, deleteRange } = kvService.methods;
    const write = { kind: 'session-write', to: 'leader' } as const;
    const call: PreparedCall =
      operation.$case === 'put'
        ? caller.prepare({ method: put, request: operation.put, ...write }, options)
        : caller.prepare({ method: deleteRange, request: operation.deleteRange, ...write }, options);
    const wait = caller.limiter.acquire(call.deadlineMs, call.signal);
    if (wait !== null) await wait;
    try {
      caller.heldWrites?.sendIndividually();
      if ((call.writeId = caller.sessions.next()) === null) await caller.sessions.assign(call);
      const recording = call.writeId && this.#record(call.writeId, operation, call);
      const outcome = recording === null ? 'refused' : await recording;
      if (outcome === 'complete') return;
      if (outcome === 'unknown') {
        const message = 'some members did not answer a write, which may or may not have taken effect';
        call.uncertain = new QuorateError('unknown-outcome', message);
      }
      await tryUntilDone(caller.sender, call, null, caller.sessions);
    } finally {
      caller.end(call.writeId);
    }
  }

  /** Ends at the deadline or when the signal is aborted, at the latest. Returns null if it sends nothing. */
  #record(id: WriteId, operation: FastOperation, call: PreparedCall): Promise<FastOutcome> | null {
    const { deadlineMs, signal } = call;
    if (this.#voters !== null && this.#voters.token !== this.#settings.login.token) this.#forgetVoters();
    const voters = this.#voters;
    // With fewer voters than needed the leader is asked at once.
    const ready = voters?.streams.filter(({ isReady }) => isReady) ?? [];
    if (voters === null || ready.length < voters.needed) {
      this.#describe();
      return null;
    }
    const { session, sequence, firstIncomplete, nonce } = id.stamp();
    const write = { sequence, nonce, timestamp: this.#nextTimestamp(), operation };
    return new Promise((resolve) => {
      const acknowledgements = new Acknowledgements(voters.needed);
      let open = ready.length;
      let mayHaveEffect = false;
      let isOver = false;
      const end = (outcome: FastOutcome): void => {
        if (isOver) return;
        isOver = true;
        cancelTimer();
        signal?.removeEventListener('abort', giveUp);
        if (outcome !== 'complete') this.#describe();
        resolve(outcome);
      };
      const giveUp = (): void => end('unknown');
      const { clock } = this.#settings;
      const cancelTimer = clock.setTimer(Math.min(patienceMs, deadlineMs - clock.nowMs()), () => {
        if (clock.nowMs() < deadlineMs) for (const stream of ready) stream.noteLateWrite();
        giveUp();
      });
      signal?.addEventListener('abort', giveUp);
      for (const stream of ready) {
        void stream.record({ session, firstIncomplete, write }).then((answer) => {
          open -= 1;
          mayHaveEffect ||= answer === null || answer.mayHaveEffect;
          if (answer?.isDurable === true && acknowledgements.add(answer.member, answer.term, answer.leads))
            end('complete');
          else if (open === 0) end(mayHaveEffect ? 'unknown' : 'refused');
        });
      }
    });
  }

  close(): void {
    this.#forgetVoters();
    for (const connection of this.#connections.values()) connection.close();
  }

  /** A client with a `connect` of its own reaches only its endpoints, unless its connections say otherwise. */
  get #reachesVoters(): boolean {
    const connection = this.#endpoints.routes[0]?.connection ?? {};
    return this.#settings.connect === null || 'reachesAllMembers' in connection;
  }

  /** Asks for the voters in the background. */
  #describe(): void {
    const nowMs = this.#settings.clock.nowMs();
    if (!this.#reachesVoters || this.#describing !== null || nowMs < this.#nextDescriptionMs) return;
    this.#nextDescriptionMs = nowMs + describeIntervalMs;
    this.#describing = this.#learnVoters()
      // Without voters that can be understood and reached, the leader is asked for everything.
      .catch(() => this.#forgetVoters())
      .finally(() => {
        this.#describing = null;
      });
  }

  /** A client that was told to use TLS ignores URLs without it: it would send them its password and its data. */
  async #learnVoters(): Promise<void> {
    const { token } = this.#settings.login;
    const connection = this.#endpoints.readyConnection();
    const { describe } = fastWritesService.methods;
    const answer = connection && (await askOnce(connection, describe, {}, describeIntervalMs));
    if (answer === null || this.#caller.isClosed) return;
    const { isOffered, voters, acknowledgements: needed } = answer;
    const usable = this.#settings.endpoints.every(({ isSecure }) => isSecure) ? /^https:/ : /^https?:/;
    const addresses = voters.map(({ clientUrls }) => clientUrls.find((url) => usable.test(url)) ?? '');
    const description = voters.map(({ id }, position) => `${id} ${addresses[position]}`).join();
    if (isOffered && this.#voters?.description === description) return;
    this.#forgetVoters();
    if (!isOffered) return;
    const ids = voters.map(({ id }) => id);
    const { clock } = this.#settings;
    const streams = addresses.map((address) => new RecordStream(this.#connectionTo(address), ids, clock));
    this.#voters = { description, streams, needed, token };
  }

  #forgetVoters(): void {
    for (const stream of this.#voters?.streams ?? []) stream.close();
    this.#voters = null;
  }

  #connectionTo(url: string): Connection {
    const endpoint = parseEndpoint(url);
    const { address } = endpoint;
    const route = this.#endpoints.routes.find((each) => each.endpoint.address === address);
    if (route !== undefined) return route.connection;
    const known =
      this.#connections.get(address) ??
      this.#settings.connect?.(endpoint, this.#settings.login) ??
      new NetworkConnection(endpoint, this.#settings);
    this.#connections.set(address, known);
    return known;
  }

  /** Microseconds since 1970, and more than the last time. */
  #nextTimestamp(): number {
    this.#lastTimestamp = Math.max(Math.floor(this.#settings.clock.dateMs() * 1000), this.#lastTimestamp + 1);
    return this.#lastTimestamp;
  }
}
