/** `@quorate/client/internal`: for the other packages of Quorate. It can change in any release. */
import { tagOf } from '@quorate/protocol/internal/realms';
import { foreignSpellings } from './foreign-spellings.ts';
import { meantName, type Spellings } from './meant-name.ts';
import { describeType, QuorateError } from '../quorate-error.ts';

export { describeArgument } from '../quorate-error.ts';

/** How an option's value is checked: not at all (`true`), against a list of allowed strings, or as nested options. */
type ValueRule = true | readonly string[] | Pick<OptionNames<object>, 'findNestedProblem'>;

/** Requires exactly the names of `Options`, so that the compiler keeps a list of names in sync with its type. */
export type NameList<Options> = { readonly [Name in keyof Options]-?: ValueRule };

/** Says how a function treats option names that it does not accept, and what its messages advise. */
export type OptionAdvice = {
  /** Other libraries' names for an option, keyed by our name: `{ members: ['peers'] }`. These names are refused. */
  readonly spellings?: Spellings;
  /**
   * Unsupported options that must not be silently ignored, each with a sentence on what to do instead. These options
   * and their misspellings are refused.
   */
  readonly instead?: Readonly<Record<string, string>>;
  /**
   * A sentence to add to messages about an option. If the function does not take that option, passing it is never
   * refused, but causes a warning with the sentence.
   */
  readonly notes?: Readonly<Record<string, string>>;
  /**
   * Options that an earlier release lacked. That release only warned of their misspellings, so those are still not
   * refused. Default: `addedNames`.
   */
  readonly added?: readonly string[];
  /**
   * Options that do less than their name suggests. Each causes a warning, which says `when` it is ignored. There is no
   * warning if the option named by `unless` is also given.
   */
  readonly partly?: Readonly<Record<string, { readonly when: string; readonly unless: string }>>;
  /** The advice for a program that passes a callback. Default: await the promise. */
  readonly callback?: string;
};

/** The most unknown names that one `OptionNames` caches and warns of. */
const unknownNamesMax = 64;
const addedNames: readonly string[] = ['held', 'ifRevision'];

/**
 * Checks the options of a function. An unknown option is refused if it is a misspelling, or another library's name, of
 * an option that is not given. Any other unknown option only causes one process warning, because a program may pass the
 * same object to several functions. An option whose value is undefined or null counts as not given.
 */
export class OptionNames<Options extends object> {
  readonly #rules: ReadonlyMap<string, ValueRule>;
  readonly #advice: OptionAdvice;
  /** Caches, for each unknown name, the valid name that it resembles. */
  readonly #meant = new Map<string, string | null>();
  readonly #warned = new Set<string>();

  constructor(names: NameList<Options>, advice: OptionAdvice = {}) {
    this.#rules = new Map(Object.entries<ValueRule>(names));
    this.#advice = advice;
  }

  /**
   * Throws `invalid-argument`, or warns. `where` is the name of the function, and `surplus` is the argument after the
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
    if (problem !== null) this.#warn(problem, () => problem);
  }

  /** Checks nested options. Called by the `OptionNames` that has this object as the rule for its option `path`. */
  findNestedProblem(where: string, path: string, value: unknown): string | null {
    if (isOptions(value)) return this.#namesProblem(where, `${path}.`, value);
    const problem = `${where}: ${path} must be an object with ${this.#listed()}, got ${kindOf(value)}`;
    if (typeof value !== 'boolean') return problem;
    this.#warn(problem, () => `${problem}. It is ignored.`);
    return null;
  }

  #namesProblem(where: string, path: string, options: Readonly<Record<string, unknown>>): string | null {
    for (const name in options) {
      const rule = this.#rules.get(name);
      if (rule === true) continue;
      const value = options[name];
      if (value === undefined || value === null) continue;
      const problem =
        rule === undefined
          ? this.#unknownProblem(where, path, name, options)
          : valueProblem(where, path + name, value, rule);
      if (problem !== null) return problem;
    }
    return null;
  }

  #unknownProblem(
    where: string,
    path: string,
    name: string,
    options: Readonly<Record<string, unknown>>,
  ): string | null {
    const { instead = {}, notes = {}, partly = {} } = this.#advice;
    const part = Object.hasOwn(partly, name) ? partly[name] : undefined;
    if (part !== undefined) {
      if (!isGiven(options[part.unless]))
        this.#warn(name, () => `${where} ignores the option ${name} ${part.when}.`);
      return null;
    }
    const meant = this.#meantBy(name);
    if (meant !== null && !this.#rules.has(meant)) {
      // Accept a TTL beside `lease`: a program may use the same object to create a lease and to write with it.
      if (meant === 'ttlSeconds' && this.#rules.has('lease') && options['lease']) return null;
      return `${where} has no option ${path}${name}. ${instead[meant]}`;
    }
    if (meant !== null && options[meant] === undefined) {
      const note = notes[meant] === undefined ? '' : ` ${notes[meant]}`;
      return `${where} has no option ${path}${name}: did you mean ${path}${meant}?${note}`;
    }
    this.#warn(name, () => {
      const note = Object.hasOwn(notes, name) ? notes[name] : `It takes ${this.#listed()}.`;
      return `${where} ignores the option ${path}${name}. ${note}`;
    });
    return null;
  }

  #meantBy(name: string): string | null {
    const remembered = this.#meant.get(name);
    if (remembered !== undefined) return remembered;
    const { spellings = {}, instead = {}, notes = {}, added = addedNames } = this.#advice;
    const names = [...this.#rules.keys(), ...Object.keys(instead)].filter((each) => !added.includes(each));
    const meant = Object.hasOwn(notes, name) ? null : meantName(name, names, [spellings, foreignSpellings]);
    if (this.#meant.size < unknownNamesMax) this.#meant.set(name, meant);
    return meant;
  }

  /** Emits at most one warning for each `subject`. */
  #warn(subject: string, makeMessage: () => string): void {
    if (this.#warned.has(subject) || this.#warned.size === unknownNamesMax) return;
    this.#warned.add(subject);
    const last = this.#warned.size === unknownNamesMax ? ' Further unknown options are not reported.' : '';
    process.emitWarning(makeMessage() + last, { type: 'QuorateWarning', code: 'QUORATE_UNKNOWN_OPTION' });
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

function valueProblem(
  where: string,
  path: string,
  value: unknown,
  rule: Exclude<ValueRule, true>,
): string | null {
  if ('findNestedProblem' in rule) return rule.findNestedProblem(where, path, value);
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
