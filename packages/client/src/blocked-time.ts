import { performance } from 'node:perf_hooks';
import { clearInterval, setInterval } from 'node:timers';
import { inBackground } from './diagnostics/call-context.ts';

/** A tick that is late by less than this interval is no block, so a process that is busy in short steps has none. */
const tickMs = 10;
/** Older blocks are forgotten, so only a timeout of at least ten seconds can miss one. */
const blocksMax = 1_000;

/** Records when the event loop was blocked. Its timer runs only while calls wait. Times are those of `performance.now()`. */
export class BlockedTime {
  /** The number of requests that wait for an answer. The timer stops at the first tick that finds none. */
  #waiting = 0;
  readonly #blocks: { readonly fromMs: number; readonly toMs: number }[] = [];
  #timer: NodeJS.Timeout | null = null;
  #dueMs = 0;

  /** Starts the timer, unless it runs. */
  watch(): void {
    if (this.#timer !== null) return;
    this.#dueMs = performance.now() + tickMs;
    // The timer outlives the call that starts it, and must not keep that call's span alive.
    this.#timer = inBackground('connection', () => setInterval(() => this.#tick(), tickMs).unref());
  }

  /** Keeps the timer running until the returned function is first called. */
  beginWait(): () => void {
    let isWaiting = true;
    this.#waiting += 1;
    this.watch();
    return () => {
      if (isWaiting) this.#waiting -= 1;
      isWaiting = false;
    };
  }

  /**
   * Whether the event loop was blocked for more than half of the time since `startMs`. Steps below a tenth of
   * that time do not count, because they leave enough iterations for any request.
   */
  isMostOfTimeSince(startMs: number): boolean {
    const nowMs = this.#recordBlock();
    let blockedMs = 0;
    for (const { fromMs, toMs } of this.#blocks) {
      if (toMs - fromMs >= (nowMs - startMs) / 10) blockedMs += Math.max(0, toMs - Math.max(fromMs, startMs));
    }
    return blockedMs > (nowMs - startMs) / 2;
  }

  #tick(): void {
    this.#dueMs = this.#recordBlock() + tickMs;
    if (this.#waiting > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }

  /** Records a block that lasts until now, if there is one. Returns the present time. */
  #recordBlock(): number {
    const nowMs = performance.now();
    if (this.#timer === null || nowMs - this.#dueMs < tickMs) return nowMs;
    if (this.#blocks.push({ fromMs: this.#dueMs, toMs: nowMs }) > blocksMax) this.#blocks.shift();
    this.#dueMs = nowMs;
    return nowMs;
  }
}
