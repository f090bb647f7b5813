import { EngineError } from './engine-error.ts';
import type { EngineBatch, Fact } from './engine.ts';

/** The part of a commit that sets and removes metadata entries. */
export type MetadataChanges = Pick<EngineBatch, 'facts' | 'removedFacts'>;

/** The error for a metadata entry that cannot be decoded. */
export function invalidMetadata(name: string, cause?: unknown): EngineError {
  return new EngineError('damaged', `the fact ${name} of the store is invalid`, { cause });
}

/** The metadata entries of a table that have changed since the last commit. */
export class ChangedMetadata {
  /** By name; null for a metadata entry that was removed. */
  #changed = new Map<string, Uint8Array | null>();

  get size(): number {
    return this.#changed.size;
  }

  set(name: string, content: Uint8Array): void {
    this.#changed.set(name, content);
  }

  remove(name: string): void {
    this.#changed.set(name, null);
  }

  /** Returns and clears the uncommitted changes. The caller must commit them at once. */
  take(): MetadataChanges {
    const facts: Fact[] = [];
    const removedFacts: string[] = [];
    for (const [name, content] of this.#changed) {
      if (content === null) removedFacts.push(name);
      else facts.push({ name, content });
    }
    this.#changed = new Map();
    return { facts, removedFacts };
  }
}
