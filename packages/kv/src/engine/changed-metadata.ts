import type { Fact } from './engine.ts';

/** The facts of a table that have changed since the engine got them. */
export class ChangedFacts {
  /** By name; null for a fact that was removed. */
  #changed = new Map<string, Uint8Array | null>();

  set(name: string, content: Uint8Array): void {
    this.#changed.set(name, content);
  }

  remove(name: string): void {
    this.#changed.set(name, null);
  }

  /** Hands over what the engine does not have, for it to commit at once. */
  take(): { readonly facts: readonly Fact[]; readonly removedFacts: readonly string[] } {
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
