import { Lineage, type TermStart } from '@quorate/protocol';
import { ChangedMetadata, invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';

export const termsEntryName = 'terms';
/** The maximum number of terms in a lineage. Members exchange their lineages, at about 25 bytes per term. */
export const termStartsMax = 1000;

/** Returns the lineage with one more term. Beyond the limit, the oldest term is dropped. */
export function extendLineage({ starts, isPartial }: Lineage, start: TermStart): Lineage {
  return {
    starts: [...starts, start].slice(-termStartsMax),
    isPartial: isPartial || starts.length >= termStartsMax,
  };
}

/** The starts of the latest terms. They outlast the log's compaction, so that a snapshot says which entries it contains. */
export class TermTable {
  #lineage: Lineage = { starts: [], isPartial: false };
  readonly #changed = new ChangedMetadata();

  /** The same object until a term starts. */
  get lineage(): Lineage {
    return this.#lineage;
  }

  /** Restores the terms from an engine's metadata. Throws an EngineError `damaged`. */
  restore(facts: readonly Fact[]): void {
    this.#changed.take();
    const content = facts.find(({ name }) => name === termsEntryName)?.content ?? new Uint8Array(0);
    try {
      this.#lineage = Lineage.decode(content);
    } catch (error) {
      throw invalidMetadata(termsEntryName, error);
    }
  }

  start(start: TermStart, revision: number): void {
    this.#lineage = extendLineage(this.#lineage, { ...start, revision });
    for (const { name, content } of this.facts()) this.#changed.set(name, content);
  }

  facts(): readonly Fact[] {
    if (this.#lineage.starts.length === 0) return [];
    return [{ name: termsEntryName, content: Lineage.encode(this.#lineage).finish() }];
  }

  /** Returns and clears the uncommitted changes. The caller must commit them at once. */
  takeMetadata(): MetadataChanges {
    return this.#changed.take();
  }
}
