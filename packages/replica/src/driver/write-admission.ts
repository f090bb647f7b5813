import type { Call } from '../call.ts';
import { LoadShedder, type QueueTicket } from '../load-shedder.ts';
import type { Clock } from '../ports.ts';

export type AdmissionClock = Pick<Clock, 'monotonicMs' | 'defer'> & {
  /** How long the event loop has waited for events since its start. A simulated clock lacks it, because work takes no time there. */
  idleMs?(): number;
};

/**
 * Abandoned writes count as lost once no further write was abandoned for this long. The loss of a forwarded write is
 * never reported.
 */
const abandonedMaxMs = 10_000;
/** Up to this size, a write costs the processor little more than its refusal. */
const smallMaxBytes = 4096;
/** The shortest time over which the use of the processor is measured. */
const periodMinMs = 250;

/**
 * Refuses the writes of clients that would wait for too long, from their arrival here until they are applied.
 *
 * It refuses no small write while requests saturate the CPU. The retries of refused writes would take the CPU time that
 * the admitted writes need, so the admitted writes would stay slow, and the refusals would never end.
 */
export class WriteAdmission {
  readonly #clock: AdmissionClock;
  readonly shedder: LoadShedder;
  /**
   * The time spent applying entries in this period. Unlike the cost of handling a request, a refusal does save this
   * time.
   */
  applyingMs = 0;
  readonly #abandonedMax: number;
  /** Proposed writes whose callers have gone, by sequence number. The cluster still works on them. */
  readonly #abandoned = new Map<number, QueueTicket>();
  #abandonedMs = 0;
  /** The callers that were refused in this iteration of the event loop. */
  readonly #refused = new Set<object>();
  #period = { fromMs: 0, idleMs: 0 };
  /** Whether the event loop was hardly idle in the last period, and not mostly because it applied entries. */
  #isSaturated = false;

  constructor(clock: AdmissionClock, abandonedMax: number) {
    this.#clock = clock;
    this.shedder = new LoadShedder(clock);
    this.#abandonedMax = abandonedMax;
  }

  /**
   * Whether `count` writes with a total size of `bytes` must be refused. If not, each must take a ticket from
   * `shedder`. Clients rely on the order of writes that they send together, so a caller's writes right behind a refused
   * write are refused too. `ahead` is the number of writes that would be served before these.
   */
  refuses({ caller, deadlineMs }: Call, bytes: number, count = 1, ahead = this.shedder.size): boolean {
    const refused = this.#refused;
    if (caller === undefined) return false;
    if (refused.size > 0 && refused.has(caller)) return true;
    if (this.#isSaturated && bytes <= count * smallMaxBytes) return false;
    // Abandoned writes may be lost, and only a later write can show that.
    if (this.shedder.size === this.#abandoned.size && this.#abandoned.size > 0) return false;
    if (!this.shedder.refuses(deadlineMs, ahead + count - 1)) return false;
    if (refused.size === 0) this.#clock.defer(() => refused.clear());
    refused.add(caller);
    return true;
  }

  /**
   * Called for an applied write. `ticket` is undefined if no caller waits for it. Earlier abandoned writes are
   * forgotten: this write has overtaken them, so they are no longer queued anywhere.
   */
  applied(sequence: number, ticket = this.#takeAbandoned(sequence)): void {
    if (this.#abandoned.size > 0) this.forgetAbandoned(sequence);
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
  forgetAbandoned(upToSequence = Infinity): void {
    for (const sequence of this.#abandoned.keys()) {
      if (sequence > upToSequence) return;
      this.dropped(sequence);
    }
  }

  tick(nowMs: number): void {
    if (nowMs - this.#abandonedMs > abandonedMaxMs) this.forgetAbandoned();
    const periodMs = nowMs - this.#period.fromMs;
    if (this.#clock.idleMs === undefined || periodMs < periodMinMs) return;
    const idleMs = this.#clock.idleMs();
    this.#isSaturated = idleMs - this.#period.idleMs < periodMs / 5 && this.applyingMs < periodMs / 2;
    this.#period = { fromMs: nowMs, idleMs };
    this.applyingMs = 0;
  }

  #takeAbandoned(sequence: number): QueueTicket | undefined {
    const ticket = this.#abandoned.get(sequence);
    this.#abandoned.delete(sequence);
    return ticket;
  }
}
