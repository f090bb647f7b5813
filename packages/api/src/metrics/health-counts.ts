/** The results of one check of a probe, such as `linearizable_read` of `readyz`. */
export type CheckCount = {
  readonly probe: string;
  readonly name: string;
  successes: number;
  failures: number;
  /** The latest result. */
  isHealthy: boolean;
};

/** Counts the answers of `/health`, and the results of the checks of `/livez` and `/readyz`. */
export class HealthCounts {
  successes = 0;
  failures = 0;
  readonly #checks = new Map<string, CheckCount>();

  /** The checks that have run. */
  get checks(): readonly CheckCount[] {
    return [...this.#checks.values()];
  }

  checked(probe: string, name: string, isHealthy: boolean): void {
    const key = `${probe}/${name}`;
    const count = this.#checks.get(key) ?? { probe, name, successes: 0, failures: 0, isHealthy };
    this.#checks.set(key, count);
    count.isHealthy = isHealthy;
    count[isHealthy ? 'successes' : 'failures'] += 1;
  }
}
