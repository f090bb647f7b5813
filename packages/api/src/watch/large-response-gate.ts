import type { Clock, Timer } from '@quorate/replica';

/** So much fits into the share of one connection in the smallest memory budget. A single response may be larger. */
const sendingMaxBytes = 8 * 1024 * 1024;
/** If no response has left for so long, their clients do not read, and the next ones need not wait for them. */
const stallMaxMs = 30_000;
/** Each stall halves that time down to this, until nobody waits, so that many such clients add little to the delay. */
const stallMinMs = 50;

type Response = { readonly bytes: number; readonly admit: () => void };

/**
 * Lets streams whose front needs a copy of the shared events, as for JSON, send their large responses a few at a time.
 * All at once would exceed the memory budget, and the fronts would end streams whose clients do read.
 */
export class LargeResponseGate {
  readonly #clock: Clock;
  readonly #waiting = new Set<Response>();
  readonly #sending = new Set<Response>();
  #sendingBytes = 0;
  #stallMs = stallMaxMs;
  #stallTimer: Timer | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when it is the response's turn, or when `signal` is aborted. Call the result when the response has left. */
  async enter(bytes: number, signal: AbortSignal): Promise<() => void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const response = { bytes, admit: resolve };
    const leave = (): void => {
      signal.removeEventListener('abort', leave);
      resolve();
      this.#waiting.delete(response);
      this.#release([response]);
    };
    if (signal.aborted) return leave;
    signal.addEventListener('abort', leave);
    this.#waiting.add(response);
    this.#admit();
    await promise;
    return leave;
  }

  #release(responses: Iterable<Response>): void {
    for (const response of responses) {
      if (!this.#sending.delete(response)) continue;
      this.#sendingBytes -= response.bytes;
      this.#stallTimer?.cancel();
      this.#stallTimer = null;
    }
    this.#admit();
  }

  #admit(): void {
    for (const response of this.#waiting) {
      if (this.#sending.size > 0 && this.#sendingBytes + response.bytes > sendingMaxBytes) {
        this.#stallTimer ??= this.#clock.setTimer(this.#stallMs, () => {
          this.#stallMs = Math.max(this.#stallMs / 2, stallMinMs);
          this.#release(this.#sending);
        });
        return;
      }
      this.#waiting.delete(response);
      this.#sending.add(response);
      this.#sendingBytes += response.bytes;
      response.admit();
    }
    this.#stallMs = stallMaxMs;
    this.#stallTimer?.cancel();
    this.#stallTimer = null;
  }
}
