/** The time and the timers of the client. Tests use another clock. */
export type Clock = {
  /** The time in milliseconds since an arbitrary moment. It never goes back. */
  nowMs(): number;
  /** The time of day, in milliseconds since 1970. Jobs are due by it. It goes back when somebody sets the clock. */
  dateMs(): number;
  /** Calls `callback` once, after at least `delayMs`. Returns a function that cancels the timer. */
  setTimer(delayMs: number, callback: () => void): () => void;
};

/** Returns a number in [0, 1), for jitter. Tests use fixed numbers. */
export type Random = () => number;

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  dateMs: () => Date.now(),
  setTimer(delayMs, callback) {
    // A deadline may have passed. Node.js would print a warning about a negative delay.
    const timer = setTimeout(callback, Math.max(0, delayMs));
    return () => clearTimeout(timer);
  },
};
