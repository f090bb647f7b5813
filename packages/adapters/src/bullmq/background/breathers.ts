import { pause } from '../runner/outages.ts';

/** Other code may block the event loop for ever, so a claim waits no longer than this. */
const breatherMs = 1_000;

/**
 * Jobs that block the event loop back to back leave a check for stalled jobs no time to see the store answer quickly. Such a
 * check asks for breathers, and each claim of the process then waits a moment. That also frees a store that the process hosts.
 */
export class Breathers {
  readonly #checks = new Set<object>();
  readonly #waits = new Set<AbortController>();

  get areWanted(): boolean {
    return this.#checks.size > 0;
  }

  begin(check: object): void {
    this.#checks.add(check);
  }

  end(check: object): void {
    this.#checks.delete(check);
    if (!this.areWanted) for (const wait of this.#waits) wait.abort();
  }

  /** Resolves after one breather, or as soon as no check wants it. */
  async take(): Promise<void> {
    const wait = new AbortController();
    this.#waits.add(wait);
    await pause(breatherMs, wait.signal);
    this.#waits.delete(wait);
  }
}
