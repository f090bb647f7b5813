/** Finds in the arguments of a public method what its errors are about. */
import { isBytes } from '@quorate/protocol/internal/realms';
import { decodeText } from '../bytes.ts';
import { type ErrorSubject, QuorateError, withSubject } from '../quorate-error.ts';

type Subject = Omit<ErrorSubject, 'operation'>;
type FindSubject = (self: unknown, first: unknown) => Subject;

/** The text of a key or a name. Of a range it is the key, the prefix or the start. */
export function keyOf(target: unknown): Pick<Subject, 'key'> {
  const range = (target ?? {}) as Readonly<Record<string, unknown>>;
  const key = textOf(target) ?? textOf(range['key'] ?? range['prefix'] ?? range['from']);
  return key === undefined ? {} : { key };
}

function textOf(bytes: unknown): string | undefined {
  if (typeof bytes === 'string') return bytes;
  return isBytes(bytes) ? decodeText(bytes) : undefined;
}

/** The name of a lock or a job, unless the program gave something else. */
export function named(field: 'lock' | 'job', name: unknown): Subject {
  const text = textOf(name);
  return text === undefined ? {} : { [field]: text };
}

/** Each pattern matches names of methods. */
const finders: readonly (readonly [RegExp, FindSubject])[] = [
  [/^(get|put|set|putIfMissing|ttl|expire|increment|remove|delete|live|register)$/, (_, key) => keyOf(key)],
  [/^(range|rangePage|deleteRange|count|liveMap|usage)$/, (_, range) => keyOf(range)],
  [/^values\./, (view, key) => ({ key: (view as { prefix: string }).prefix + (textOf(key) ?? '') })],
  [/^(lock|tryLock|campaign|lead|leader|observe)$/, (_, name) => named('lock', name)],
  // The key of an owner is the name, a slash and its lease.
  [/^(lock|leadership)\./, (owner) => named('lock', keyOf(owner).key?.replace(/\/[^/]*$/, ''))],
  [/^(schedule$|jobs\.)/, (_, name) => named('job', name)],
];

/** Throws the error of a call again. `first` is its first argument, and `runsProgram` says that it was given a function. */
export type Rethrow = (error: unknown, self: unknown, first: unknown, runsProgram: boolean) => never;

/** Lets the errors of a method name the method and its subject. */
export function namingErrors(operation: string): Rethrow {
  const find = finders.find(([pattern]) => pattern.test(operation))?.[1];
  return (error, self, first, runsProgram) => {
    // A function of the program may have passed on the error of another call, which must stay as it is.
    if (runsProgram && error instanceof QuorateError && error.operation !== undefined) throw error;
    throw withSubject(error, { operation, ...find?.(self, first) });
  };
}
