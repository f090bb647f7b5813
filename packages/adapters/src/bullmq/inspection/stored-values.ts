import type { KeyValue } from '@quorate/client';

/** Parses the values of one queue. It notes a damaged value instead of throwing, so that the rest can still be shown. */
export class StoredValues {
  /** Names the first damaged key. It quotes no value, because that may hold a job's data. */
  problem: string | null = null;

  /** Null if the key is missing, or if its value is no JSON object that `isValid` accepts. */
  parse<Value>(entry: KeyValue | null | undefined, isValid: (value: Value) => boolean): Value | null {
    if (entry === null || entry === undefined) return null;
    try {
      const value = JSON.parse(entry.text()) as Value;
      if (typeof value === 'object' && value !== null && isValid(value)) return value;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    this.problem ??= `the value of the key ${entry.keyText()} is damaged`;
    return null;
  }

  /** Notes an entry of an index without a job, which a partial undo or a deletion by hand can leave. */
  noteMissingJob(id: string): null {
    this.problem ??= `the job ${id} is listed, but its keys are missing`;
    return null;
  }
}

/** Null for anything that is no time. Release 0.9.0 stores a `timestamp` that was given as text unconverted. */
export function dateOf(ms: unknown): Date | null {
  const date = new Date(typeof ms === 'number' || typeof ms === 'string' ? Number(ms) : NaN);
  return Number.isNaN(date.getTime()) ? null : date;
}
