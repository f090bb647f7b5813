import type { Report } from '../cluster/run-observer.ts';

/** What a member has, or serves. */
export type Holding = {
  readonly who: string;
  readonly clusterId: bigint;
  /** The id that the member shows for its timeline, if it shows one. */
  readonly historyId: bigint | undefined;
  /** Its keys, in the order in which they were written. */
  readonly keys: readonly string[];
};

export type Position = { readonly index: number; readonly term: number };

/**
 * No two members have different data under one timeline. Each write puts a new key, and none is deleted, so a state is a
 * sequence of writes. The checker names a timeline after its first write, and so needs no id from the product: two sequences
 * that share any write must be equal as far as both reach. The ids that members show must agree with those names.
 */
export class OneTimeline {
  readonly #report: Report;
  /** The longest known sequence of each timeline, without the restored keys. */
  readonly #sequences = new Map<string, string[]>();
  readonly #timelineOfKey = new Map<string, string>();
  readonly #timelineOfId = new Map<bigint, string>();
  readonly #idOfTimeline = new Map<string, bigint>();
  readonly #restored = new Map<bigint, readonly string[]>();
  readonly #acknowledged = new Set<string>();
  readonly #positions = new Map<string, Position>();

  constructor(report: Report) {
    this.#report = report;
  }

  /** The acknowledged writes of all timelines. */
  get acknowledged(): ReadonlySet<string> {
    return this.#acknowledged;
  }

  /** Null if no member has applied the write. */
  timelineOf(key: string): string | null {
    return this.#timelineOfKey.get(key) ?? null;
  }

  acknowledge(key: string): void {
    this.#acknowledged.add(key);
  }

  /** A member has learned that the entry with this write is committed. */
  commit(key: string, position: Position): void {
    // A retry may be committed too, as a duplicate.
    if (!this.#positions.has(key)) this.#positions.set(key, position);
  }

  /** A write that a deposed leader could not commit is proposed again. Its first entry is then no copy of what was acknowledged. */
  isAcknowledgedAt(key: string, { index, term }: Position): boolean {
    const committed = this.#positions.get(key) ?? { index, term };
    return this.#acknowledged.has(key) && committed.index === index && committed.term === term;
  }

  /** Every timeline with this cluster id begins with the keys of a snapshot. */
  restore(clusterId: bigint, keys: readonly string[]): void {
    this.#restored.set(clusterId, keys);
  }

  /** Checks a member's state. Returns its writes without the restored ones. */
  observe({ who, clusterId, historyId, keys }: Holding): readonly string[] {
    const restored = this.#restored.get(clusterId) ?? [];
    const missing = restored.find((key, at) => keys[at] !== key);
    if (missing !== undefined) this.#fail(`${who} lacks the restored key ${missing}`);
    const own = keys.slice(restored.length);
    const [timeline] = own;
    if (timeline === undefined) return own;
    const known = this.#sequences.get(timeline) ?? [];
    this.#sequences.set(timeline, known);
    for (const [at, key] of own.entries()) {
      const other: string = this.timelineOf(key) ?? timeline;
      if (other !== timeline) this.#fail(`${who} has ${key}, which follows ${other}, after ${timeline}`);
      else if ((known[at] ??= key) !== key)
        this.#fail(
          `${who} has ${key} where another member has ${known[at]}, and both begin with ${timeline}`,
        );
      this.#timelineOfKey.set(key, other);
    }
    if (historyId !== undefined) this.#compareId(who, historyId, timeline);
    return own;
  }

  /** Checks a linearizable read that began when so many writes were acknowledged. */
  observeRead(holding: Holding, acknowledgedCount: number): void {
    const [timeline = this.#timelineOfId.get(holding.historyId ?? 0n)] = this.observe(holding);
    const missing = [...this.#acknowledged]
      .slice(0, acknowledgedCount)
      .find((key) => this.timelineOf(key) === timeline && !holding.keys.includes(key));
    if (missing !== undefined)
      this.#fail(`${holding.who} serves its history without the acknowledged ${missing}`);
  }

  #compareId(who: string, id: bigint, timeline: string): void {
    const [otherId, other] = [this.#idOfTimeline.get(timeline) ?? id, this.#timelineOfId.get(id) ?? timeline];
    if (other !== timeline)
      this.#fail(`${who} begins with ${timeline}, and shows the id of what begins with ${other}`);
    if (otherId !== id) this.#fail(`${who} shows another id than the others that begin with ${timeline}`);
    this.#idOfTimeline.set(timeline, id);
    this.#timelineOfId.set(id, timeline);
  }

  #fail(explanation: string): void {
    this.#report({ property: 'one-history', explanation });
  }
}
