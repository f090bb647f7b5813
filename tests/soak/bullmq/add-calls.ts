// What all loads of a producer do with the outcomes of their calls.
import assert from 'node:assert/strict';
import { QuorateError } from 'quorate';
import type { Journal } from '../shared/journal.ts';

/** Throws every error that an outage or a timeout cannot cause. */
export function expectOutage(error: unknown): QuorateError {
  if (!(error instanceof QuorateError)) throw error;
  if (error.isOutage || error.outcome === 'unknown' || error.code === 'deadline-exceeded') return error;
  throw error;
}

/** Gives each call that adds jobs a unit, and records its outcome. */
export class AddCalls {
  readonly #name: string;
  readonly #journal: Journal;
  #unitCount = 0;

  /** `name` is that of the process. */
  constructor(name: string, journal: Journal) {
    this.#name = name;
    this.#journal = journal;
  }

  /** Settles like `add`. */
  async run<Result>(add: (unit: string) => Promise<Result>): Promise<Result> {
    const unit = `${this.#name}-${(this.#unitCount += 1)}`;
    try {
      const result = await add(unit);
      this.#journal.append({ type: 'add', unit, outcome: 'acknowledged' });
      return result;
    } catch (error) {
      const { outcome, code } = expectOutage(error);
      assert.ok(outcome === 'none' || outcome === 'unknown', `${code} has the outcome ${outcome}`);
      this.#journal.append({ type: 'add', unit, outcome });
      throw error;
    }
  }
}
