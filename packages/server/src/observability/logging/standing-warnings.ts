import type { Clock, Logger } from '@quorate/replica';

const kindsMax = 64;
const lengthMax = 1_000;
/** A recurring warning is over when it has not recurred for twice its interval, clamped to these limits. */
const silenceMs = { min: 120_000, max: 2 * 86_400_000 };

type Recurring = { readonly message: string; readonly timesMs: readonly number[] };

/**
 * Tracks what a member keeps warning about. It reads the member's log lines, whatever the log level, so that
 * `quorate doctor` needs no rule for each warning.
 *
 * - A line with the field `standing: KEY` counts until a line of any level has `resolved: KEY`.
 * - Any other warning or error counts while it recurs, from its third occurrence on.
 */
export class StandingWarnings {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #standing = new Map<unknown, string>();
  readonly #recurring = new Map<unknown, Recurring>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Returns a logger that records warnings here and forwards every line to `logger`. */
  observe(logger: Logger): Logger {
    const at = (level: Exclude<keyof Logger, 'child'>) => (fields: object, message: string) => {
      if ('resolved' in fields) this.#standing.delete(fields.resolved);
      if (level === 'warn' || level === 'error') this.#record(fields, message.slice(0, lengthMax));
      logger[level](fields, message);
    };
    return {
      trace: at('trace'),
      debug: at('debug'),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      child: (fields) => this.observe(logger.child(fields)),
    };
  }

  /** The latest message of each warning that still holds. */
  list(): readonly string[] {
    const nowMs = this.#clock.monotonicMs();
    const recurring = [...this.#recurring.values()].filter(({ timesMs: [first = 0, second = 0, last] }) => {
      if (last === undefined) return false;
      const intervalMs = Math.min(second - first, last - second);
      return nowMs - last < Math.min(Math.max(2 * intervalMs, silenceMs.min), silenceMs.max);
    });
    return [...new Set([...this.#standing.values(), ...recurring.map(({ message }) => message)])];
  }

  #record(fields: object, message: string): void {
    if ('standing' in fields) return setNewest(this.#standing, fields.standing, message);
    // The diagnosis examines peers, expiry dates and clients itself, and so knows when they have recovered.
    if ('peer' in fields || 'until' in fields || 'client' in fields) return;
    const kind = message
      .split(/\W/)
      .filter((word) => !/\d/.test(word))
      .join();
    const earlierMs = this.#recurring.get(kind)?.timesMs.slice(-2) ?? [];
    setNewest(this.#recurring, kind, { message, timesMs: [...earlierMs, this.#clock.monotonicMs()] });
  }
}

function setNewest<Value>(map: Map<unknown, Value>, key: unknown, value: Value): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > kindsMax) map.delete(map.keys().next().value);
}
