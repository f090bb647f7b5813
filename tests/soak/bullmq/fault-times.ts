/** The time of a fault, by `Date.now()`. `untilMs` is infinite while the fault lasts, and so after a kill. */
export type FaultTime = {
  readonly kind: 'kill' | 'pause' | 'outage';
  /** The name of the process. Null for an outage, which meets all processes. */
  readonly victim: string | null;
  readonly fromMs: number;
  untilMs: number;
};

/** When processes were killed or paused, and when a fault made the store unavailable. */
export class FaultTimes {
  readonly #times: FaultTime[] = [];

  /** The caller sets `untilMs` when the fault ends. */
  begin(kind: FaultTime['kind'], victim: string | null): FaultTime {
    const time = { kind, victim, fromMs: Date.now(), untilMs: Infinity };
    this.#times.push(time);
    return time;
  }

  /** The faults that have met this process in this time. */
  of(process: string, fromMs: number, untilMs: number): readonly FaultTime[] {
    return this.#times.filter(
      (time) => (time.victim ?? process) === process && time.fromMs <= untilMs && time.untilMs >= fromMs,
    );
  }
}
