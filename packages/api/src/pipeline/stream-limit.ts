import { replicaFailure, streamFailure } from '../errors/error-table.ts';
import { FairPool } from '../calls/fair-pool.ts';
import type { Guard } from './guard.ts';
import type { StreamContext } from '../calls/stream-context.ts';

export type StreamMaxima = {
  /** The most open streams, shared by all connections. */
  readonly streamsMax: number;
  /** The most open streams of one connection. */
  readonly connectionStreamsMax: number;
};

/**
 * Limits the open streams, and ends all of them when the server stops. Streams have limits of their own, because they
 * last and would use up the places of calls.
 */
export class StreamLimit {
  readonly #connectionStreamsMax: number;
  readonly #shares: FairPool;
  readonly #open = new Set<StreamContext>();
  #stopping = false;

  constructor({ streamsMax, connectionStreamsMax }: StreamMaxima) {
    this.#connectionStreamsMax = connectionStreamsMax;
    this.#shares = new FairPool({ size: streamsMax, connectionParts: 16 });
  }

  /** The number of open streams. */
  get size(): number {
    return this.#open.size;
  }

  readonly guard: Guard = (call) => {
    if (call.kind !== 'stream') return null;
    const { context } = call;
    const { connection } = context;
    if (this.#stopping) throw replicaFailure('stopped');
    if (this.#shares.heldBy(connection) >= this.#connectionStreamsMax) {
      throw streamFailure('too-many-streams-over-connection');
    }
    if (!this.#shares.take(connection)) throw streamFailure('too-many-streams');
    this.#open.add(context);
    return () => {
      this.#open.delete(context);
      this.#shares.giveBack(connection);
    };
  };

  /** Refuses new streams and ends the open ones. */
  stop(): void {
    this.#stopping = true;
    for (const context of this.#open) context.fail(replicaFailure('stopped'));
  }
}
