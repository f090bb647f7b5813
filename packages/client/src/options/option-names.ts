/** `@quorate/client`: for the other packages of Quorate. */
import { tagOf } from '@quorate/protocol/realms';
import { foreignSpellings } from './foreign-spellings.ts';
import { meantName, type Spellings } from './meant-name.ts';
import { describeType, QuorateError } from '../quorate-error.ts';

export { describeArgument } from '../quorate-error.ts';

/** Checks the value of one option. `siblings` is the object that has the option. Returns the error message, or null. */
export type ValueCheck = {
  findNestedProblem(
    where: string,
    path: string,
    value: unknown,
    siblings: Readonly<Record<string, unknown>>,
  ): string | null;
};

/** How an option's value is checked: not at all (`true`), against a list of allowed strings, or by a `ValueCheck`. */
type ValueRule = true | readonly string[] | ValueCheck;

/** Requires exactly the names of `Options`, so that the compiler keeps a list of names in sync with its type. */
export type NameList<Options> = { readonly [Name in keyof Options]-?: ValueRule };

/** What the messages about a function's options advise. */
export type OptionAdvice = {
  /** Other libraries' names for an option, keyed by our name: `{ members: ['peers'] }`. */
  readonly spellings?: Spellings;
  /** Options that the function lacks, each with a sentence on what to do instead. It is also shown for misspellings. */
  readonly instead?: Readonly<Record<string, string>>;
  /** A sentence to add to messages about an option, whether the function has that option or not. */
  readonly notes?: Readonly<Record<string, string>>;
  /** The advice for a program that passes a callback. Default: await the promise. */
  readonly callback?: string;
};

/** The most warnings that one `OptionNames` emits. */
const warningsMax = 64;

/**
 * The options that make a write conditional. They count as given even if they are undefined or null, because
 * `{ ifRevision: entry?.revision }` must not turn into a write without a condition.
 */
const guardNames: ReadonlySet<string> = new Set(['held', 'ifRevision']);

/** The fields that the context of a lock, a leader or a job has beside `held`. A function that takes `held` takes these too. */
const contextNames: ReadonlySet<string> = new Set(['signal', 'fencingToken', 'dueAt', 'attempt']);

/**
 * Checks the options of a function, and refuses every option that the function does not have. An option whose value is
 * undefined or null counts as not given, except for the guards `held` and `ifRevision`.
 */
export class OptionNames<Options extends object> {
  readonly #rules: ReadonlyMap<string, ValueRule>;
  readonly #advice: OptionAdvice;
  readonly #warned = new Set<string>();

  constructor(names: NameList<Options>, advice: OptionAdvice = {}) {
    this.#rules = new Map(Object.entries<ValueRule>(names));
    this.#advice = advice;
  }

  /**
   * Throws `invalid-argument`. `where` is the name of the function, and `surplus` is the argument after the
   * options, such as `arguments[3]`.
   */
  check(where: string, options: Options | undefined, surplus?: unknown): void {
    const problem = this.findProblem(where, options, surplus);
    if (problem !== null) throw new QuorateError('invalid-argument', problem);
  }

  /** Like `check`, but returns the error message, or null. For functions that throw another class of error. */
  findProblem(where: string, options: Options | undefined, surplus?: unknown): string | null {
    if (surplus !== undefined && surplus !== null) return this.#surplusProblem(where, options, surplus);
    // Accept false, so that `isUrgent && { timeoutMs: 100 }` works.
    if (!options) return null;
    return isOptions(options) ? this.#namesProblem(where, '', options) : this.#kindProblem(where, options);
  }

  /**
   * Like `check`, but warns instead of refusing. Use it for `close`, which must close whatever its arguments are, and
   * for options that come through a framework. The arguments of an event listener, such as a signal's name, cause no
   * warning.
   */
  checkLeniently(where: string, options: unknown): void {
    if (typeof options !== 'function' && options?.constructor?.name !== 'Object') return;
    const problem = this.findProblem(where, options as Options);
    if (problem === null || this.#warned.has(problem) || this.#warned.size === warningsMax) return;
    this.#warned.add(problem);
    process.emitWarning(problem, { type: 'QuorateWarning', code: 'QUORATE_UNKNOWN_OPTION' });
  }

  /** Checks nested options. Called by the `OptionNames` that has this object as the rule for its option `path`. */
  findNestedProblem(where: string, path: string, value: unknown): string | null {
    if (isOptions(value)) return this.#namesProblem(where, `${path}.`, value);
    return `${where}: ${path} must be an object with ${this.#listed()}, got ${kindOf(value)}`;
  }

  #namesProblem(where: string, path: string, options: Readonly<Record<string, unknown>>): string | null {
    for (const name in options) {
      const rule = this.#rules.get(name);
      if (rule === true) continue;
      const value = options[name];
      if (!isGiven(value) && !guardNames.has(name)) continue;
      if (rule === undefined && this.#isOfContext(name, options)) continue;
      const problem =
        rule === undefined
          ? this.#unknownProblem(where, path, name)
          : valueProblem(where, path + name, value, rule, options);
      if (problem !== null) return problem;
    }
    return null;
  }

  /** A `fencingToken` without `held` is no context: it would guard nothing. */
  #isOfContext(name: string, options: object): boolean {
    return (
      contextNames.has(name) && this.#rules.has('held') && 'held' in options && 'fencingToken' in options
    );
  }

  #unknownProblem(where: string, path: string, name: string): string {
    const { spellings = {}, instead = {}, notes = {} } = this.#advice;
    const problem = `${where} has no option ${path}${name}`;
    if (Object.hasOwn(notes, name)) return `${problem}. ${notes[name]}`;
    const names = [...this.#rules.keys(), ...Object.keys(instead)];
    const meant = meantName(name, names, [spellings, foreignSpellings]);
    if (meant === null) return `${problem}. It takes ${this.#listed()}.`;
    if (!this.#rules.has(meant)) return `${problem}. ${instead[meant]}`;
    const note = notes[meant] === undefined ? '' : ` ${notes[meant]}`;
    return `${problem}: did you mean ${path}${meant}?${note}`;
  }

  #surplusProblem(where: string, options: Options | undefined, surplus: unknown): string | null {
    // `keys.map(operation.get)` also passes an index and the array.
    if (typeof options === 'number' && Array.isArray(surplus)) return null;
    if (typeof surplus === 'function') return this.#kindProblem(where, surplus);
    return this.findProblem(where, options) ?? `${where} got one argument too many: ${kindOf(surplus)}`;
  }

  #kindProblem(where: string, value: unknown): string {
    const { callback = 'Await the promise that it returns.' } = this.#advice;
    if (typeof value === 'function') return `${where} would never call the function that it got. ${callback}`;
    return this.#rules.size === 0
      ? `${where} got one argument too many: ${kindOf(value)}`
      : `the options of ${where} must be an object with ${this.#listed()}, got ${kindOf(value)}`;
  }

  #listed(): string {
    return this.#rules.size === 0 ? 'no options' : [...this.#rules.keys()].join(', ');
  }
}

/** An option that is undefined or null counts as not given. */
export function isGiven<Value>(value: Value): value is NonNullable<Value> {
  return value !== undefined && value !== null;
}

/** For a function without options: `noOptions.check('exists', arguments[1], arguments[2])`. */
export const noOptions = new OptionNames<object>({}, { callback: 'Use what it returns.' });

/** The rule of an option that is true or false. It refuses text, because `'false'` would count as true. */
export const flag: ValueCheck = {
  findNestedProblem: (where, path, value) =>
    typeof value === 'boolean' ? null : `${where}: ${path} must be true or false, got ${kindOf(value)}`,
};

function valueProblem(
  where: string,
  path: string,
  value: unknown,
  rule: Exclude<ValueRule, true>,
  siblings: Readonly<Record<string, unknown>>,
): string | null {
  if ('findNestedProblem' in rule) return rule.findNestedProblem(where, path, value, siblings);
  if (typeof value === 'string' && rule.includes(value)) return null;
  const given = typeof value === 'string' ? JSON.stringify(value) : kindOf(value);
  return `${where}: ${path} must be one of ${rule.join(', ')}, got ${given}`;
}

/** Objects of other realms and of a program's own classes can be options. Arrays, signals, maps and promises cannot. */
export function isOptions(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  return value.constructor === Object || tagOf(value) === 'Object' || tagOf(value) === 'Module';
}

/** Describes a value without showing its content, which may be a password. */
function kindOf(value: unknown): string {
  return typeof value === 'boolean' ? String(value) : describeType(value);
}
