/** Finds the subject of a public method's errors (a key, lock or job) in the method's arguments. */
import { isBytes } from '@quorate/protocol/realms';
import { decodeText } from '../bytes.ts';
import { type ErrorSubject, QuorateError, withSubject } from '../quorate-error.ts';

type Subject = Omit<ErrorSubject, 'operation'>;
type FindSubject = (self: unknown, first: unknown) => Subject;

/** Returns a key as text. For a range, returns its `key`, `prefix` or `from`. */
export function keyOf(target: unknown): Pick<Subject, 'key'> {
  const range = (target ?? {}) as Readonly<Record<string, unknown>>;
  const key = textOf(target) ?? textOf(range['key'] ?? range['prefix'] ?? range['from']);
  return key === undefined ? {} : { key };
}

function textOf(bytes: unknown): string | undefined {
  if (typeof bytes === 'string') return bytes;
  return isBytes(bytes) ? decodeText(bytes) : undefined;
}

/** The name of a lock or a job as text. Returns no field if `name` is neither a string nor bytes. */
export function named(field: 'lock' | 'job', name: unknown): Subject {
  const text = textOf(name);
  return text === undefined ? {} : { [field]: text };
}

/** Each pattern matches the names of the methods whose subject the function beside it finds. */
const finders: readonly (readonly [RegExp, FindSubject])[] = [
  [
    /^(get|put|set|putIfMissing|ttl|expire|increment|remove|delete|live|register|versions)$/,
    (_, key) => keyOf(key),
  ],
  [/^(range|rangePage|deleteRange|count|liveMap|usage)$/, (_, range) => keyOf(range)],
  [/^quotas\.(set|remove)$/, (_, prefix) => keyOf(prefix)],
  [/^values\./, (view, key) => ({ key: (view as { prefix: string }).prefix + (textOf(key) ?? '') })],
  [/^(lock|tryLock|campaign|lead|leader|observe)$/, (_, name) => named('lock', name)],
  // An owner's key consists of the lock's name, a slash and the lease id.
  [/^(lock|leadership)\./, (owner) => named('lock', keyOf(owner).key?.replace(/\/[^/]*$/, ''))],
  [/^(schedule$|jobs\.)/, (_, name) => named('job', name)],
];

/**
 * Rethrows the error of a call. `first` is the call's first argument. `runsProgram` is true if the call was given a
 * callback.
 */
export type Rethrow = (error: unknown, self: unknown, first: unknown, runsProgram: boolean) => never;

/** Returns a function that adds the method's name and subject to an error, and rethrows it. */
export function namingErrors(operation: string): Rethrow {
  const find = finders.find(([pattern]) => pattern.test(operation))?.[1];
  return (error, self, first, runsProgram) => {
    // The program's callback may have rethrown the error of another call. Leave that error unchanged.
    if (runsProgram && error instanceof QuorateError && error.operation !== undefined) throw error;
    throw withSubject(error, { operation, ...find?.(self, first) });
  };
}
