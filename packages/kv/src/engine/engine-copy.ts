import type { Engine, EngineBatch, Fact, PositionedRecord, StoredRecord } from './engine.ts';

/** The work of one step, which takes a few milliseconds. A record or a metadata entry costs its bytes and `itemCost`. */
const stepCost = 1024 * 1024;
const itemCost = 512;
const recordsPerRead = 16;

/**
 * Copies an engine into an empty one in steps, while the source keeps changing. It keeps no view open, which would make
 * the source grow.
 */
export class EngineCopy {
  readonly #source: Engine;
  readonly #target: Engine;
  /** The target has the records before this position. It still has those in `#removedPositions`. */
  #nextPosition = 1;
  #removedPositions: number[] = [];
  /** The metadata entries in which the target differs. Null for a removed one. */
  readonly #facts = new Map<string, Uint8Array | null>();
  /** The cost of the commits since the last step. The next step adds twice this to its budget, to catch up. */
  #addedCost = 0;

  constructor(source: Engine, target: Engine) {
    this.#source = source;
    this.#target = target;
    const view = source.openView();
    try {
      for (const { name, content } of view.facts()) this.#facts.set(name, content);
    } finally {
      view.close();
    }
  }

  /** Notes a commit of the source. */
  follow({ records, removedPositions, facts, removedFacts }: EngineBatch): void {
    // The installation of a snapshot removes all records, and uses their positions again.
    this.#nextPosition = Math.min(this.#nextPosition, records[0]?.position ?? Infinity);
    for (const record of records) this.#addedCost += costOf(record);
    for (const position of removedPositions) {
      if (position < this.#nextPosition) this.#removedPositions.push(position);
    }
    for (const { name, content } of facts) {
      this.#facts.set(name, new Uint8Array(content));
      this.#addedCost += itemCost + content.length;
    }
    for (const name of removedFacts) this.#facts.set(name, null);
    this.#addedCost += itemCost * removedFacts.length;
  }

  /** Returns whether both engines are equal now. Throws an EngineError. */
  step(): boolean {
    let budget = stepCost + 2 * this.#addedCost;
    this.#addedCost = 0;
    const facts: Fact[] = [];
    const removedFacts: string[] = [];
    for (const [name, content] of this.#facts) {
      if (budget <= 0) break;
      if (content === null) removedFacts.push(name);
      else facts.push({ name, content });
      budget -= itemCost + (content?.length ?? 0);
      this.#facts.delete(name);
    }
    // Commit the removals before the new records, which may reuse their positions.
    this.#target.commit({ records: [], removedPositions: this.#removedPositions, facts, removedFacts });
    this.#removedPositions = [];
    const records: PositionedRecord[] = [];
    let isComplete = false;
    while (budget > 0 && !isComplete) {
      const found = this.#source.readFrom(this.#nextPosition, recordsPerRead);
      isComplete = found.length < recordsPerRead;
      for (const record of found) {
        records.push(record);
        budget -= costOf(record);
        this.#nextPosition = record.position + 1;
      }
    }
    this.#target.commit({ records, removedPositions: [], facts: [], removedFacts: [] });
    return isComplete;
  }
}

function costOf({ header, value }: StoredRecord): number {
  return itemCost + header.length + value.length;
}
