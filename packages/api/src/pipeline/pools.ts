import type { Clock } from '@quorate/replica';
import { type Connection, FairPool } from '../calls/fair-pool.ts';
import { shareWarning, type ShareWarningParts } from '../calls/share-warning.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { replicaFailure, streamFailure } from '../errors/error-table.ts';
import type { Rules } from '../rules.ts';

type Pool = Rules['pool'];

/** The maximum number of concurrent calls in each pool, for all clients together, and of streams per connection. */
export type PoolSizes = Readonly<Record<Pool | 'connectionStreams', number>>;

const defaultSizes: PoolSizes = {
  calls: 65_536,
  // Each waiting call begins with a write. One address can hold half of this pool, which is less than the 5,000
  // unapplied entries at which all writes are refused.
  waiting: 8_192,
  streams: 32_768,
  connectionStreams: 1_024,
};

/**
 * Limits the concurrent calls and streams, and shares the capacity fairly among clients. Calls and streams that may
 * last indefinitely have their own pools, so that they cannot starve short calls. Refuses everything new once the
 * member stops.
 */
export class Pools {
  readonly #pools: Readonly<Record<Pool, FairPool>>;
  readonly #connectionStreamsMax: number;
  readonly #streams = new Set<StreamContext>();
  #takesCalls = true;
  #takesStreams = true;
  #idle: (() => void) | null = null;

  constructor(parts: ShareWarningParts, sizes: Partial<PoolSizes> = {}) {
    const { calls, waiting, streams, connectionStreams } = { ...defaultSizes, ...sizes };
    const pool = (size: number, what: string): FairPool =>
      new FairPool({ size, connectionParts: 16, onShareUsed: shareWarning(parts, what) });
    this.#pools = {
      calls: pool(calls, 'calls'),
      waiting: pool(waiting, 'waiting calls'),
      streams: pool(streams, 'streams'),
    };
    this.#connectionStreamsMax = connectionStreams;
  }

  get openStreams(): number {
    return this.#streams.size;
  }

  /** Throws an ApiError if there is no room. Otherwise `endCall` must follow. */
  beginCall(pool: Pool, connection: Connection): void {
    if (!this.#takesCalls) throw replicaFailure('stopped');
    if (!this.#pools[pool].take(connection)) throw replicaFailure('overloaded');
  }

  endCall(pool: Pool, connection: Connection): void {
    this.#pools[pool].giveBack(connection);
    if (this.#runningCalls === 0) this.#idle?.();
  }

  /** Throws an ApiError if there is no room. */
  beginStream(context: StreamContext): void {
    const { streams } = this.#pools;
    if (!this.#takesStreams) throw replicaFailure('stopped');
    if (streams.heldBy(context.connection) >= this.#connectionStreamsMax) {
      throw streamFailure('too-many-streams-over-connection');
    }
    if (!streams.take(context.connection)) throw streamFailure('too-many-streams');
    this.#streams.add(context);
  }

  /** Does nothing if the stream has not begun. */
  endStream(context: StreamContext): void {
    if (this.#streams.delete(context)) this.#pools.streams.giveBack(context.connection);
  }

  /** Refuses new calls. Resolves when the last call has ended, or after `graceMs`. Called once. */
  async drainCalls(clock: Clock, graceMs: number): Promise<void> {
    this.#takesCalls = false;
    if (this.#runningCalls === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#idle = resolve;
    const timer = clock.setTimer(graceMs, resolve);
    await promise;
    timer.cancel();
  }

  /** Refuses new streams and ends the open ones. */
  stopStreams(): void {
    this.#takesStreams = false;
    for (const context of this.#streams) context.fail(replicaFailure('stopped'));
  }

  get #runningCalls(): number {
    return this.#pools.calls.taken + this.#pools.waiting.taken;
  }
}
