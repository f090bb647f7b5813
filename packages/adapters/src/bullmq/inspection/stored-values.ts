import type { KeyValue } from '@quorate/client';

/** Parses the values of one queue. It notes a damaged value instead of throwing, so that the rest can still be shown. */
export class StoredValues {
  /** Describes the first problem that was found. It never quotes a value, because that may contain a job's data. */
  problem: string | null = null;

  /**
   * Returns null if the key is missing. Also returns null, and notes a problem, if the value is not a JSON object that
   * `isValid` accepts.
   */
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

  /** Notes that an index lists a job that does not exist. A partial undo or a deletion by hand can cause that. */
  noteMissingJob(id: string): null {
    this.problem ??= `the job ${id} is listed, but its keys are missing`;
    return null;
  }
}

/**
 * Converts milliseconds since 1970 to a `Date`, or to null if they are invalid. It accepts text, because release 0.9.0
 * stored a `timestamp` as it was given.
 */
export function dateOf(ms: unknown): Date | null {
  const date = new Date(typeof ms === 'number' || typeof ms === 'string' ? Number(ms) : NaN);
  return Number.isNaN(date.getTime()) ? null : date;
}
