import type { Clock } from '../clock.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { cancelled, type QuorateError } from '../quorate-error.ts';
import type { WriteTicket } from './write-ticket.ts';

/** One timer for waits that end in the same millisecond, as those for a hot key do. It ends with the last of them. */
export class WaitTimer {
  readonly dueMs: number;
  readonly #waits: WriteWait[] = [];
  readonly #cancel: () => void;
  #open = 0;

  constructor(clock: Clock, dueMs: number, toError: () => QuorateError) {
    this.dueMs = dueMs;
    this.#cancel = clock.setTimer(Math.max(0, Math.ceil(dueMs - clock.nowMs())), () => {
      for (const wait of this.#waits) if (wait.isOpen) wait.end(toError());
    });
  }

  get isRunning(): boolean {
    return this.#open > 0;
  }

  add(wait: WriteWait): void {
    this.#waits.push(wait);
    this.#open += 1;
  }

  release(): void {
    if ((this.#open -= 1) > 0) return;
    this.#cancel();
    this.#waits.length = 0;
  }
}

/** The wait of a write for earlier ones. A class: see `PreparedCall`. */
export class WriteWait {
  readonly deadlineMs: number;
  readonly #ticket: WriteTicket;
  readonly #timer: WaitTimer;
  readonly #resolve: (result?: Promise<never>) => void;
  #linked: LinkedSignal | null = null;

  constructor(
    ticket: WriteTicket,
    deadlineMs: number,
    timer: WaitTimer,
    resolve: (result?: Promise<never>) => void,
  ) {
    this.deadlineMs = deadlineMs;
    this.#ticket = ticket;
    this.#timer = timer;
    this.#resolve = resolve;
    ticket.wait = this;
    timer.add(this);
  }

  get isOpen(): boolean {
    return this.#ticket.wait === this;
  }

  endWith(signal: AbortSignal): void {
    // One signal with the listeners of many writes would warn of a leak.
    this.#linked = new LinkedSignal(signal);
    this.#linked.signal.addEventListener('abort', () => this.end(cancelled(signal, 'none')));
  }

  end(error: QuorateError | null): void {
    if (!this.isOpen) return;
    this.#ticket.wait = null;
    this.#timer.release();
    this.#linked?.[Symbol.dispose]();
    this.#resolve(error === null ? undefined : Promise.reject(error));
  }
}
