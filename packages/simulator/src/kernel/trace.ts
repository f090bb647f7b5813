import type { Kernel } from './kernel.ts';

/** `story`: the main events for people. `detail`: also every message, disk operation and client operation. */
export type TraceLevel = 'off' | 'story' | 'detail';

/** The trace of a run: lines with time, member and event. The same run always gives the same lines. */
export class Trace {
  readonly #kernel: Kernel;
  readonly #level: TraceLevel;
  #collected: string[] = [];

  constructor(kernel: Kernel, level: TraceLevel) {
    this.#kernel = kernel;
    this.#level = level;
  }

  get tellsStory(): boolean {
    return this.#level !== 'off';
  }

  get tellsDetail(): boolean {
    return this.#level === 'detail';
  }

  get lines(): readonly string[] {
    return this.#collected;
  }

  /** A trace that adds to the same lines, with the times of another kernel. */
  on(kernel: Kernel): Trace {
    const trace = new Trace(kernel, this.#level);
    trace.#collected = this.#collected;
    return trace;
  }

  story(who: string, what: string): void {
    if (this.tellsStory) {
      this.#add(who, what);
    }
  }

  /** Adds a detail. `what` is called only if the trace has details, because most runs need none. */
  detail(who: string, what: () => string): void {
    if (this.tellsDetail) {
      this.#add(who, what());
    }
  }

  #add(who: string, what: string): void {
    const seconds = (this.#kernel.nowUs / 1_000_000).toFixed(6).padStart(10);
    this.#collected.push(`${seconds} s  ${who.padEnd(8)} ${what}`);
  }
}
