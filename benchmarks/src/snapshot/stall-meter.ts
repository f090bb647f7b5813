/** The longest turn of the event loop. */
export type Stalls = {
  /** By the clock, including the time in which other processes used the core. */
  readonly longestMs: number;
  /** The highest CPU time of the thread in one turn. */
  readonly longestCpuMs: number;
};

/** Measures each turn of the event loop. It keeps the loop busy, and so uses a whole core. */
export class StallMeter {
  #stalls: Stalls = { longestMs: 0, longestCpuMs: 0 };
  #lastMs = performance.now();
  #lastCpuMs = threadCpuMs();
  #isOver = false;

  constructor() {
    this.#turn();
  }

  /** The figures since the last call. */
  take(): Stalls {
    const stalls = this.#stalls;
    this.#stalls = { longestMs: 0, longestCpuMs: 0 };
    this.#lastMs = performance.now();
    this.#lastCpuMs = threadCpuMs();
    return stalls;
  }

  stop(): void {
    this.#isOver = true;
  }

  #turn(): void {
    const nowMs = performance.now();
    const cpuMs = threadCpuMs();
    this.#stalls = {
      longestMs: Math.max(this.#stalls.longestMs, nowMs - this.#lastMs),
      // Linux may count CPU time in ticks of 4 ms, and so more than has passed.
      longestCpuMs: Math.max(
        this.#stalls.longestCpuMs,
        Math.min(cpuMs - this.#lastCpuMs, nowMs - this.#lastMs),
      ),
    };
    this.#lastMs = nowMs;
    this.#lastCpuMs = cpuMs;
    if (!this.#isOver) setImmediate(() => this.#turn());
  }
}

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
