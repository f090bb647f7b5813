import type { Report } from '../cluster/run-observer.ts';
import type { OneTimeline, Position } from './one-timeline.ts';

/** No copy of an acknowledged write is destroyed. Follows the writes on one volume, in its log and in its state machine. */
export class KeptCopies {
  readonly #report: Report;
  readonly #who: string;
  readonly #timelines: OneTimeline;
  /** The writes that the log has had, with their positions. */
  readonly #logged = new Map<string, Position>();
  /** The writes that the state machine has had, each with an applied index at which it had it. */
  readonly #applied = new Map<string, number>();

  constructor(report: Report, who: string, timelines: OneTimeline) {
    this.#report = report;
    this.#who = who;
    this.#timelines = timelines;
  }

  /** The timeline of the writes on the volume. Null if it has none that any member has applied. */
  get timeline(): string | null {
    for (const key of this.writes) {
      const timeline = this.#timelines.timelineOf(key);
      if (timeline !== null) return timeline;
    }
    return null;
  }

  /** The log replaces everything from `firstIndex` on by entries with these writes. */
  append(firstIndex: number, writes: ReadonlyMap<string, Position>): void {
    for (const [key, position] of this.#logged) {
      if (position.index < firstIndex || writes.get(key)?.index === position.index) continue;
      this.#logged.delete(key);
      if (this.#timelines.isAcknowledgedAt(key, position)) this.#fail(`overwrites ${key} in its log`);
    }
    for (const [key, position] of writes) this.#logged.set(key, position);
  }

  /** The process has ended, and its disk had not confirmed the entries after this index. They were no copies yet. */
  crash(durableIndex: number): void {
    for (const [key, { index }] of this.#logged) if (index > durableIndex) this.#logged.delete(key);
  }

  /** The state machine has these writes. It may be behind what it had before, because it is being rebuilt. */
  observe(appliedIndex: number, keys: readonly string[]): void {
    const present = new Set(keys);
    for (const [key, index] of [...this.#applied, ...this.#acknowledgedInLog()]) {
      if (index <= appliedIndex && !present.has(key) && this.#timelines.acknowledged.has(key))
        this.#fail(`has lost ${key} at index ${appliedIndex}`);
    }
    const [timeline, own] = [this.timeline, this.#timelines.timelineOf(keys[0] ?? '')];
    if (timeline !== null && own !== null && own !== timeline)
      this.#fail(`had the history that begins with ${timeline}, and now has that of ${own}`);
    for (const key of keys) if (!this.#applied.has(key)) this.#applied.set(key, appliedIndex);
  }

  /** The data is given up for that of a cluster whose members have these writes between them. */
  replace(keys: ReadonlySet<string>): void {
    const lost = this.writes.find((key) => this.#timelines.acknowledged.has(key) && !keys.has(key));
    if (lost !== undefined) this.#fail(`is given up for a cluster that lacks ${lost}`);
    // The new member has an empty log, and must get these writes again.
    for (const [key, index] of this.#acknowledgedInLog()) if (keys.has(key)) this.#applied.set(key, index);
    this.#logged.clear();
  }

  /** The writes that the volume has, or had before its member was replaced. */
  get writes(): readonly string[] {
    return [...this.#applied.keys(), ...this.#logged.keys()];
  }

  #acknowledgedInLog(): readonly (readonly [string, number])[] {
    return [...this.#logged]
      .filter(([key, position]) => this.#timelines.isAcknowledgedAt(key, position))
      .map(([key, { index }]) => [key, index]);
  }

  #fail(what: string): void {
    this.#report({ property: 'kept-copies', explanation: `the volume ${this.#who} ${what}` });
  }
}
