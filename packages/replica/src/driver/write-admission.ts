import type { Call } from '../call.ts';
import { LoadShedder, type QueueTicket } from '../load-shedder.ts';
import type { Clock } from '../ports.ts';

export type AdmissionClock = Pick<Clock, 'monotonicMs' | 'defer'>;

/** Abandoned writes are taken for lost when none has joined them for so long. Nobody is told of a lost forwarded write. */
const abandonedMaxMs = 10_000;

/** Refuses the writes of clients that would wait for too long, from their arrival here until they are applied. */
export class WriteAdmission {
  readonly #clock: AdmissionClock;
  readonly shedder: LoadShedder;
  readonly #abandonedMax: number;
  /** Proposed writes whose callers have gone, by sequence number. The cluster still works on them. */
  readonly #abandoned = new Map<number, QueueTicket>();
  #abandonedMs = 0;
  /** The callers that were refused in this turn of the event loop. */
  readonly #refused = new Set<object>();

  constructor(clock: AdmissionClock, abandonedMax: number) {
    this.#clock = clock;
    this.shedder = new LoadShedder(clock);
    this.#abandonedMax = abandonedMax;
  }

  /**
   * Whether `count` writes must be refused. Otherwise each takes a ticket of `shedder`. Clients rely on the order of writes that they
   * send together, so those right behind a refused one are refused, too.
   */
  refuses({ caller, deadlineMs }: Call, count = 1): boolean {
    const refused = this.#refused;
    if (caller === undefined) return false;
    if (refused.size > 0 && refused.has(caller)) return true;
    if (!this.shedder.refuses(deadlineMs, this.shedder.size + count - 1)) return false;
    if (refused.size === 0) this.#clock.defer(() => refused.clear());
    refused.add(caller);
    return true;
  }

  /** `ticket` is undefined if no caller waits for the write. */
  applied(sequence: number, ticket = this.#takeAbandoned(sequence)): void {
    if (ticket !== undefined) this.shedder.serve(ticket);
  }

  /** Called for a write that is in no log, and never will be. */
  dropped(sequence: number, ticket = this.#takeAbandoned(sequence)): void {
    if (ticket !== undefined) this.shedder.drop(ticket);
  }

  /** Called for a write that may be in a log, and whose caller has gone. */
  abandoned(sequence: number, ticket: QueueTicket): void {
    this.#abandonedMs = this.#clock.monotonicMs();
    if (this.#abandoned.size < this.#abandonedMax) this.#abandoned.set(sequence, ticket);
    else this.shedder.drop(ticket);
  }

  /** Called when the abandoned writes cannot be expected any more. */
  forgetAbandoned(): void {
    for (const sequence of this.#abandoned.keys()) this.dropped(sequence);
  }

  tick(nowMs: number): void {
    if (nowMs - this.#abandonedMs > abandonedMaxMs) this.forgetAbandoned();
  }

  #takeAbandoned(sequence: number): QueueTicket | undefined {
    const ticket = this.#abandoned.get(sequence);
    this.#abandoned.delete(sequence);
    return ticket;
  }
}
