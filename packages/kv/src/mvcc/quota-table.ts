import assert from 'node:assert/strict';
import { type Quota, QuotaState } from '@quorate/protocol';
import type { Rights } from '../auth/rights.ts';
import { invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import { afterPrefix, type Key, toBytes, toKey } from '../key-range.ts';

/** The live keys that one command counts. It is frozen with the cluster version: all members must count the same keys. */
export const countStepKeys = 512;

const entryPrefix = 'quota/';
const noCounters: readonly QuotaCounter[] = [];

/** An undefined limit means none. */
type Limits = { maxBytes?: number | undefined; maxKeys?: number | undefined };
/** A number of live keys, and their bytes with those of their values. */
type Usage = { bytes: number; keys: number };
/** How far the usage has stayed above the limits since they were changed and counted. The prefix's reserve lies above that. */
type Excess = { excessBytes: number; excessKeys: number };

/** A quota, and the usage of its keys before `uncountedFrom`. That is null when the first count is complete. */
export type QuotaCounter = { readonly prefix: Key; uncountedFrom: Key | null } & Limits & Usage & Excess;

/** The read-only part of the table that the store exposes. */
export type StoreQuotas = Readonly<Pick<QuotaTable, 'size' | 'list' | 'covers' | 'uncounted' | 'refusalsOf'>>;

/**
 * The quotas of prefixes, which may be nested. Each is a metadata entry, so it is committed with the records that it
 * counts.
 */
export class QuotaTable {
  /** The number of quotas, which every write looks at. Only the table may set this field. */
  size = 0;
  /** See `StoreOptions.countStepKeys`. */
  stepKeys = countStepKeys;
  readonly #byPrefix = new Map<Key, QuotaCounter>();
  /** The lengths that the prefixes have, ascending. */
  #lengths: readonly number[] = [];
  readonly #uncounted = new Set<Key>();
  readonly #changed = new Set<Key>();
  /** The quotas with an excess that the current step has changed. */
  readonly #exceeded = new Set<QuotaCounter>();
  /** What `list` shows while an entry is partly applied. */
  #pinned: readonly QuotaCounter[] | null = null;
  /** Refusals are statistics of this process, and no part of the replicated state. */
  readonly #refusalsByPrefix = new Map<Key, number>();

  /** The prefixes whose first count is not complete. */
  get uncounted(): ReadonlySet<Key> {
    return this.#uncounted;
  }

  /** The writes that this quota has refused since the store was opened. Every member applies them all. */
  refusalsOf(prefix: Uint8Array): number {
    return this.#refusalsByPrefix.get(toKey(prefix)) ?? 0;
  }

  /** The quotas, sorted by prefix. With `rights`, only those whose whole prefix the user may read. */
  list(rights?: Rights): Quota[] {
    return sorted(this.#pinned ?? this.#byPrefix.values())
      .filter(({ prefix }) => rights?.mayRead({ start: prefix, end: afterPrefix(prefix) }) ?? true)
      .map(({ prefix, maxBytes, maxKeys, bytes, keys, uncountedFrom }) => {
        return {
          prefix: toBytes(prefix),
          maxBytes,
          maxKeys,
          bytes,
          keys,
          isCounting: uncountedFrom !== null,
        };
      });
  }

  /** Whether a quota applies to a key. */
  covers(key: Uint8Array): boolean {
    return this.size > 0 && this.of(toKey(key)).length > 0;
  }

  get(prefix: Key): Readonly<QuotaCounter> | undefined {
    return this.#byPrefix.get(prefix);
  }

  /** The quotas that apply to a key, from the shortest prefix to the longest. */
  of(key: Key): readonly QuotaCounter[] {
    let found = noCounters;
    for (const length of this.#lengths) {
      if (length > key.length) break;
      const counter = this.#byPrefix.get(key.slice(0, length));
      if (counter !== undefined) found = found === noCounters ? [counter] : [...found, counter];
    }
    return found;
  }

  /** Replaces the limits of a quota, or adds a quota whose keys are not counted yet. */
  setLimits(prefix: Key, { maxBytes, maxKeys }: Limits): void {
    const counter = this.#byPrefix.get(prefix);
    if (counter === undefined) {
      const usage = { bytes: 0, keys: 0, excessBytes: 0, excessKeys: 0 };
      this.#insert({ prefix, maxBytes, maxKeys, ...usage, uncountedFrom: prefix });
      this.#reindex();
    } else if (maxBytes !== counter.maxBytes || maxKeys !== counter.maxKeys) {
      Object.assign(counter, { maxBytes, maxKeys });
      Object.assign(counter, excessOf(counter));
    }
    this.#changed.add(prefix);
  }

  remove(prefix: Key): void {
    if (!this.#byPrefix.delete(prefix)) return;
    this.#uncounted.delete(prefix);
    this.#refusalsByPrefix.delete(prefix);
    this.#changed.add(prefix);
    this.#reindex();
  }

  /** Adds a step of the first count, which has stopped before the key `next`, or has reached the end. */
  addCounted(prefix: Key, { bytes, keys }: Usage, next: Key | null): void {
    const counter = this.#byPrefix.get(prefix);
    assert(counter !== undefined, 'only an existing quota is counted');
    counter.bytes += bytes;
    counter.keys += keys;
    counter.uncountedFrom = next;
    Object.assign(counter, excessOf(counter));
    if (next === null) this.#uncounted.delete(prefix);
    this.#changed.add(prefix);
  }

  /** Adds the change of a key to its quotas. The first count will find the keys that it has not reached yet. */
  addChange(counters: readonly QuotaCounter[], key: Key, bytes: number, keys: number): void {
    if (bytes === 0) return;
    for (const counter of counters) {
      if (counter.uncountedFrom !== null && key >= counter.uncountedFrom) continue;
      counter.bytes += bytes;
      counter.keys += keys;
      this.#changed.add(counter.prefix);
      if (counter.excessBytes > 0 || counter.excessKeys > 0) this.#exceeded.add(counter);
    }
  }

  /** Lets the excess follow a usage that has fallen. The order of a transaction's operations does not matter for it. */
  endStep(): void {
    for (const counter of this.#exceeded) {
      const { excessBytes, excessKeys } = excessOf(counter);
      counter.excessBytes = Math.min(counter.excessBytes, excessBytes);
      counter.excessKeys = Math.min(counter.excessKeys, excessKeys);
      this.#changed.add(counter.prefix);
    }
    if (this.#exceeded.size > 0) this.#exceeded.clear();
  }

  countRefusal(prefix: Key): void {
    this.#refusalsByPrefix.set(prefix, (this.#refusalsByPrefix.get(prefix) ?? 0) + 1);
  }

  /** While it is pinned, `list` shows the usage at the time of this call. So readers do not see a partial deletion. */
  pin(isPinned: boolean): void {
    this.#pinned = isPinned ? [...this.#byPrefix.values()].map((counter) => ({ ...counter })) : null;
  }

  /** Replaces the quotas by those in an engine's metadata. Throws an EngineError `damaged`. */
  restore(facts: readonly Fact[]): void {
    for (const part of [
      this.#byPrefix,
      this.#uncounted,
      this.#changed,
      this.#exceeded,
      this.#refusalsByPrefix,
    ])
      part.clear();
    this.#pinned = null;
    for (const fact of facts) if (fact.name.startsWith(entryPrefix)) this.#insert(fromFact(fact));
    this.#reindex();
  }

  /** All quotas as metadata entries, sorted, for digests. */
  facts(): Fact[] {
    return sorted(this.#byPrefix.values()).map(toFact);
  }

  /** Returns the metadata that has changed since the last call. The caller must commit it to the engine at once. */
  takeMetadata(): MetadataChanges {
    const [facts, removedFacts]: [Fact[], string[]] = [[], []];
    if (this.#changed.size === 0) return { facts, removedFacts };
    for (const prefix of this.#changed) {
      const counter = this.#byPrefix.get(prefix);
      if (counter === undefined) removedFacts.push(nameOf(prefix));
      else facts.push(toFact(counter));
    }
    this.#changed.clear();
    return { facts, removedFacts };
  }

  #insert(counter: QuotaCounter): void {
    this.#byPrefix.set(counter.prefix, counter);
    if (counter.uncountedFrom !== null) this.#uncounted.add(counter.prefix);
  }

  #reindex(): void {
    this.size = this.#byPrefix.size;
    const lengths = new Set([...this.#byPrefix.keys()].map(({ length }) => length));
    this.#lengths = [...lengths].sort((one, other) => one - other);
  }
}

function sorted(counters: Iterable<QuotaCounter>): QuotaCounter[] {
  return [...counters].sort((one, other) => (one.prefix < other.prefix ? -1 : 1));
}

function excessOf({ bytes, keys, maxBytes = Infinity, maxKeys = Infinity }: QuotaCounter): Excess {
  return { excessBytes: Math.max(0, bytes - maxBytes), excessKeys: Math.max(0, keys - maxKeys) };
}

function nameOf(prefix: Key): string {
  return entryPrefix + Buffer.from(prefix, 'latin1').toString('hex');
}

function toFact(counter: QuotaCounter): Fact {
  const state = {
    ...counter,
    prefix: toBytes(counter.prefix),
    uncountedFrom: toBytes(counter.uncountedFrom ?? ''),
  };
  return { name: nameOf(counter.prefix), content: QuotaState.encode(state).finish() };
}

function fromFact({ name, content }: Fact): QuotaCounter {
  try {
    const state = QuotaState.decode(content);
    const uncountedFrom = state.uncountedFrom.length === 0 ? null : toKey(state.uncountedFrom);
    return { ...state, prefix: toKey(state.prefix), uncountedFrom };
  } catch (error) {
    throw invalidMetadata(name, error);
  }
}
