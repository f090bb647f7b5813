import { type Bytes, toBytes } from '../bytes.ts';
import type { CallOptions } from './call-options.ts';
import type { Caller } from './caller.ts';
import { timeLimitOf } from './prepared-call.ts';
import type { Sender } from './sender.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';

/** Keys and ranges. A range excludes `rangeEnd`. */
export type ReservedKeys = readonly (Bytes | { readonly key: Uint8Array; readonly rangeEnd: Uint8Array })[];

/**
 * Holds a position in the write order for a write that awaits something before its request, or that makes several
 * requests in sequence. Later writes to its keys wait until the reservation is disposed of. After that, calls through
 * it are ordinary calls. A reservation created inside another reservation's `write` shares the outer position.
 */
export class Reservation implements Disposable {
  readonly #sender: Sender;
  /** False if this reservation is nested in one that will make further calls. */
  readonly #mayBeLast: boolean;
  #ticket: WriteTicket | null;

  constructor(caller: Caller, keys: ReservedKeys) {
    const { sender } = caller;
    this.#sender = sender;
    const spans = keys.map((key) =>
      typeof key === 'object' && 'rangeEnd' in key
        ? caller.wholeRange(key)
        : { key: caller.wholeKey(toBytes(key)) },
    );
    ({ ticket: this.#ticket, isLast: this.#mayBeLast } = sender.order.reserve(spans));
  }

  /** Whether a later write is waiting for this reservation, and so using up its own timeout. */
  get isAwaited(): boolean {
    for (let link = this.#ticket?.links ?? null; link !== null; link = link.later)
      if ((link.later?.ticket.wait ?? null) !== null || (link.ticket.barred?.size ?? 0) > 0) return true;
    return false;
  }

  /** Resolves when all earlier writes to its keys have ended. Rejects like a call that waits. */
  async reached(options: CallOptions = {}): Promise<void> {
    const { order, settings } = this.#sender;
    if (this.#ticket !== null)
      await order.reach(this.#ticket, timeLimitOf(options, settings), options.signal);
  }

  /**
   * Runs `call`, which should begin one write synchronously. With `isLast`, later writes may be pipelined behind that
   * write. If `call` begins no write, the reservation ends. A program may have wrapped the client's method so that it
   * awaits something first, and the write would then deadlock with its own reservation.
   */
  write<Result>(call: () => Result, isLast = false): Result {
    if (this.#ticket === null) return call();
    const offer = { ticket: this.#ticket, isLast: isLast && this.#mayBeLast };
    return this.#sender.order.offer(offer, call, () => this[Symbol.dispose]());
  }

  [Symbol.dispose](): void {
    if (this.#ticket !== null) this.#sender.order.unreserve(this.#ticket);
    this.#ticket = null;
  }
}

/**
 * Lets the adapters create reservations. The symbol is global, because their client may come from another copy of this
 * package.
 */
export function offerReservations(client: object, caller: Caller): void {
  const value = (keys: ReservedKeys): Reservation => new Reservation(caller, keys);
  Object.defineProperty(client, Symbol.for('quorate.reserve'), { value });
}
