import type { QuorateError } from '../quorate-error.ts';

/**
 * The new state of one key. `value` is undefined if the key has no value. If `error` is set, `value` is the last valid
 * value.
 */
export type Change<Value> = {
  readonly key: string;
  readonly value: Value | undefined;
  readonly error: QuorateError | null;
};

/** One atomic change of a mirror: the changes of a revision, or the start or end of an outage. */
export type Step<Value> = {
  readonly revision: number;
  readonly changes: readonly Change<Value>[];
  readonly outage: QuorateError | null;
};

/** A copy of the values of a range at one revision. */
export class Mirror<Value> {
  readonly values = new Map<string, Value>();
  readonly errors = new Map<string, QuorateError>();
  revision = 0;
  outage: QuorateError | null = null;

  apply({ revision, changes, outage }: Step<Value>): void {
    this.revision = revision;
    this.outage = outage;
    for (const { key, value, error } of changes) {
      if (value === undefined) this.values.delete(key);
      else this.values.set(key, value);
      if (error === null) this.errors.delete(key);
      else this.errors.set(key, error);
    }
  }

  /** The step that makes this mirror equal to another. */
  stepTo({ values, errors, revision, outage }: Mirror<Value>): Step<Value> {
    const keys = new Set([this.values, this.errors, values, errors].flatMap((map) => [...map.keys()]));
    const changes = [...keys]
      .filter((key) => this.values.get(key) !== values.get(key) || this.errors.get(key) !== errors.get(key))
      .map((key) => ({ key, value: values.get(key), error: errors.get(key) ?? null }));
    return { revision, changes, outage };
  }
}
