import type { Clock } from '../clock.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { cancelled, type QuorateError } from '../quorate-error.ts';

/** A call's deadline, and the timeout from which the deadline was computed. */
export type Deadline = { readonly deadlineMs: number; readonly timeoutMs: number };

/** Called without an argument if the call may proceed, and otherwise with a promise that is rejected with the error. */
export type Settle = (failure?: Promise<never>) => void;

/**
 * One timer for all waits that expire in the same millisecond, as those of a burst do. The timer is cancelled when the
 * last of its waits has ended.
 */
export class WaitTimer {
  readonly dueMs: number;
  readonly #waits: Wait[] = [];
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

  add(wait: Wait): void {
    this.#waits.push(wait);
    this.#open += 1;
  }

  release(): void {
    if ((this.#open -= 1) > 0) return;
    this.#cancel();
    this.#waits.length = 0;
  }
}

/** The wait of a call in a queue. For why this is a class, see `PreparedCall`. */
export class Wait {
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly #queue: Set<Wait>;
  readonly #timer: WaitTimer;
  readonly #settle: Settle;
  #linked: LinkedSignal | null = null;
  #isOpen = true;

  constructor(queue: Set<Wait>, { deadlineMs, timeoutMs }: Deadline, timer: WaitTimer, settle: Settle) {
    this.deadlineMs = deadlineMs;
    this.timeoutMs = timeoutMs;
    this.#queue = queue.add(this);
    this.#timer = timer;
    this.#settle = settle;
    timer.add(this);
  }

  /** When the wait expires, unless it has ended earlier. */
  get dueMs(): number {
    return this.#timer.dueMs;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  endWith(signal: AbortSignal): void {
    if (signal.aborted) return this.end(cancelled(signal, 'none'));
    // Use a separate signal, because Node.js warns of a leak if many calls listen to the same signal.
    this.#linked = new LinkedSignal(signal);
    this.#linked.signal.addEventListener('abort', () => this.end(cancelled(signal, 'none')));
  }

  end(error: QuorateError | null): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#queue.delete(this);
    this.#timer.release();
    this.#linked?.[Symbol.dispose]();
    this.#settle(error === null ? undefined : Promise.reject(error));
  }
}
