import { type Connection, type FairPool, replicaFailure, Reservation } from '@quorate/api';
import { Rotation } from '@quorate/replica';

/** A change of an item up to this size needs no turn. */
const smallMaxBytes = 4 * 1024;
/**
 * The maximum total size of the larger items that are being changed at once. A small memory budget lowers the limit.
 */
const changingMaxBytes = 8 * 1024 * 1024;
/** The maximum number of changes that wait for a turn. */
const waitingMax = 65_536;

type Waiter = { readonly begin: () => void; readonly reject: (error: Error) => void };

/** The turn and the memory that one change holds. Disposing of it releases both. */
export type ItemHold = Disposable & {
  /** Takes a turn for an item of this size if it needs one. Returns false if the change must wait for it. */
  tryTurn(bytes: number): boolean;
  /** Resolves when the change has its turn. Rejects with `overloaded`. */
  awaitTurn(bytes: number): Promise<void>;
  /** Charges the connection's share for an item and its new value. Throws `overloaded` if the share is used up. */
  pay(bytes: number): void;
};

/**
 * Limits the memory of items that are being changed. A command of twenty bytes can read and write an item of a
 * megabyte, so limiting the size of commands is not enough. Changes of large items take turns, round-robin by
 * connection. So these changes never fill the queues of the log, which all clients share.
 */
export class ItemMemory {
  readonly #memory: FairPool;
  readonly #changingMaxBytes: number;
  readonly #waiting = new Rotation<Waiter>();
  /** The total size of the items that have a turn. The last change to begin may push it beyond the maximum. */
  #changingBytes = 0;

  constructor(memory: FairPool) {
    this.#memory = memory;
    this.#changingMaxBytes = Math.min(changingMaxBytes, memory.size / 32);
  }

  hold(connection: Connection): ItemHold {
    const reservation = new Reservation(this.#memory, connection);
    let turnBytes = 0;
    const takeTurn = (bytes: number): void => {
      turnBytes = bytes;
      this.#changingBytes += bytes;
    };
    return {
      tryTurn: (bytes) => {
        if (bytes <= smallMaxBytes || turnBytes > 0) return true;
        if (!this.#hasRoom) return false;
        takeTurn(bytes);
        return true;
      },
      awaitTurn: async (bytes) => {
        if (this.#waiting.size === waitingMax) throw replicaFailure('overloaded');
        await new Promise<void>((resolve, reject) => {
          this.#waiting.add(connection, { begin: () => resolve(takeTurn(bytes)), reject });
          this.#beginWaiting();
        });
      },
      pay: (bytes) => reservation.resize(2 * bytes),
      [Symbol.dispose]: () => {
        reservation.resize(0);
        this.#changingBytes -= turnBytes;
        this.#beginWaiting();
      },
    };
  }

  /**
   * Refuses all changes that wait, because the cluster is unavailable. Otherwise they would time out one after another.
   */
  refuseWaiting(): void {
    while (this.#waiting.size > 0) this.#waiting.take()?.reject(replicaFailure('overloaded'));
  }

  /** No change waits while there is room, so a new change never overtakes a waiting change. */
  get #hasRoom(): boolean {
    return this.#changingBytes < this.#changingMaxBytes;
  }

  #beginWaiting(): void {
    while (this.#hasRoom && this.#waiting.size > 0) this.#waiting.take()?.begin();
  }
}
