import type { Report } from '../cluster/run-observer.ts';

/** What a member has, or serves. */
export type Holding = {
  readonly who: string;
  readonly clusterId: bigint;
  /** The id that the member shows for its history, if it shows one. */
  readonly historyId: bigint | undefined;
  /** Its keys, in the order in which they were written. */
  readonly keys: readonly string[];
};

export type Position = { readonly index: number; readonly term: number };

/**
 * No two members have different data under one history. Each write puts a new key, and none is deleted, so a state is a
 * sequence of writes. The checker names a history after its first write, and so needs no id from the product: two sequences
 * that share any write must be equal as far as both reach. The ids that members show must agree with those names.
 */
export class OneHistory {
  readonly #report: Report;
  /** The longest known sequence of each history, without the restored keys. */
  readonly #sequences = new Map<string, string[]>();
  readonly #historyOfKey = new Map<string, string>();
  readonly #historyOfId = new Map<bigint, string>();
  readonly #idOfHistory = new Map<string, bigint>();
  readonly #restored = new Map<bigint, readonly string[]>();
  readonly #acknowledged = new Set<string>();
  readonly #positions = new Map<string, Position>();

  constructor(report: Report) {
    this.#report = report;
  }

  /** The acknowledged writes of all histories. */
  get acknowledged(): ReadonlySet<string> {
    return this.#acknowledged;
  }

  /** Null if no member has applied the write. */
  historyOf(key: string): string | null {
    return this.#historyOfKey.get(key) ?? null;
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

  /** Every history with this cluster id begins with the keys of a snapshot. */
  restore(clusterId: bigint, keys: readonly string[]): void {
    this.#restored.set(clusterId, keys);
  }

  /** Checks a member's state. Returns its writes without the restored ones. */
  observe({ who, clusterId, historyId, keys }: Holding): readonly string[] {
    const restored = this.#restored.get(clusterId) ?? [];
    const missing = restored.find((key, at) => keys[at] !== key);
    if (missing !== undefined) this.#fail(`${who} lacks the restored key ${missing}`);
    const own = keys.slice(restored.length);
    const [history] = own;
    if (history === undefined) return own;
    const known = this.#sequences.get(history) ?? [];
    this.#sequences.set(history, known);
    for (const [at, key] of own.entries()) {
      const other: string = this.historyOf(key) ?? history;
      if (other !== history) this.#fail(`${who} has ${key}, which follows ${other}, after ${history}`);
      else if ((known[at] ??= key) !== key)
        this.#fail(`${who} has ${key} where another member has ${known[at]}, and both begin with ${history}`);
      this.#historyOfKey.set(key, other);
    }
    if (historyId !== undefined) this.#compareId(who, historyId, history);
    return own;
  }

  /** Checks a linearizable read that began when so many writes were acknowledged. */
  observeRead(holding: Holding, acknowledgedCount: number): void {
    const [history = this.#historyOfId.get(holding.historyId ?? 0n)] = this.observe(holding);
    const missing = [...this.#acknowledged]
      .slice(0, acknowledgedCount)
      .find((key) => this.historyOf(key) === history && !holding.keys.includes(key));
    if (missing !== undefined)
      this.#fail(`${holding.who} serves its history without the acknowledged ${missing}`);
  }

  #compareId(who: string, id: bigint, history: string): void {
    const [otherId, other] = [this.#idOfHistory.get(history) ?? id, this.#historyOfId.get(id) ?? history];
    if (other !== history)
      this.#fail(`${who} begins with ${history}, and shows the id of what begins with ${other}`);
    if (otherId !== id) this.#fail(`${who} shows another id than the others that begin with ${history}`);
    this.#idOfHistory.set(history, id);
    this.#historyOfId.set(id, history);
  }

  #fail(explanation: string): void {
    this.#report({ property: 'one-history', explanation });
  }
}
