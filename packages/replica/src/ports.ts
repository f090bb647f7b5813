/** The clock of one member. */
export interface Clock {
  /** Milliseconds on a clock that never goes back. Its origin is arbitrary. */
  monotonicMs(): number;
  /** Milliseconds since 1970 on the host's clock, which may be wrong. Never used for safety. */
  wallMs(): number;
  /** Like `monotonicMs`, but it goes on while the host is suspended. It may be coarse, and slow to read. */
  uptimeMs?(): number;
  /** Calls `callback` once, not before `delayMs` have passed. The result cancels it. */
  setTimer(delayMs: number, callback: () => void): Timer;
  /**
   * Calls `callback` once, after the I/O events that are ready now, so that events that arrive together are handled
   * together.
   */
  defer(callback: () => void): void;
}

export interface Timer {
  cancel(): void;
}

/** Randomness: integers in [0, bound). */
export interface Random {
  integer(bound: number): number;
}

/** A structured logger with pino's interface. */
export interface Logger {
  trace(fields: object, message: string): void;
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  child(fields: object): Logger;
}
