const shownProblemsMax = 5;

/** A property, and the observations that bear on it. It fails if one of them has a problem, or if there are none. */
export class Check {
  readonly #property: string;
  readonly #unit: string;
  readonly #problems: string[] = [];
  #count = 0;

  /** `unit` names the observations, in the plural. */
  constructor(property: string, unit: string) {
    this.#property = property;
    this.#unit = unit;
  }

  get hasPassed(): boolean {
    return this.#count > 0 && this.#problems.length === 0;
  }

  /** Null stands for observations without a problem. */
  observe(problem: string | null, count = 1): this {
    this.#count += count;
    if (problem !== null) this.#problems.push(problem);
    return this;
  }

  describe(): string {
    const lines = [`${this.hasPassed ? 'ok  ' : 'FAIL'} ${this.#property}: ${this.#count} ${this.#unit}`];
    if (this.#problems.length > 0) lines.push(`${this.#problems.length} with a problem`);
    return [...lines, ...this.#problems.slice(0, shownProblemsMax)].join('\n       ');
  }
}
