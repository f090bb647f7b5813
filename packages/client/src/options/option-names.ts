/** `@quorate/client/internal`: for the other packages of Quorate. It can change in any release. */
import { tagOf } from '@quorate/protocol/internal/realms';
import { foreignSpellings } from './foreign-spellings.ts';
import { meantName, type Spellings } from './meant-name.ts';
import { describeType, QuorateError } from '../quorate-error.ts';

export { describeArgument } from '../quorate-error.ts';

/** What is checked of an option's value: nothing (`true`), that it is one of some words, or the options inside it. */
type ValueRule = true | readonly string[] | Pick<OptionNames<object>, 'findNestedProblem'>;

/** Every name of `Options` and no other, so that the compiler keeps a list in step with its type. */
export type NameList<Options> = { readonly [Name in keyof Options]-?: ValueRule };

/** What a function knows about names that it does not take. */
export type OptionAdvice = {
  /** What other libraries call an option, by our name: `{ members: ['peers'] }`. These are refused. */
  readonly spellings?: Spellings;
  /** Options that must not get lost, each with a sentence on what to do instead. Refused, as are their near misses. */
  readonly instead?: Readonly<Record<string, string>>;
  /**
   * A sentence for messages about an option. If the function does not take that option, it is never refused, and the
   * warning has the sentence.
   */
  readonly notes?: Readonly<Record<string, string>>;
  /** Options that an earlier release lacked. It ignored their near misses with a warning, so those are never refused. Default: `addedNames`. */
  readonly added?: readonly string[];
  /** Options that do less than their name suggests. Each gives a warning, which says `when` it is ignored, `unless` another is given. */
  readonly partly?: Readonly<Record<string, { readonly when: string; readonly unless: string }>>;
  /** What to do instead of giving a function as an argument. Default: await the promise. */
  readonly callback?: string;
};

/** The most unknown names that one list remembers and warns of. */
const unknownNamesMax = 64;
const addedNames: readonly string[] = ['held', 'ifRevision'];

/**
 * The options of a function. An unknown option is refused if it is a near miss or another library's spelling of an option
 * that is not given. Any other gives a process warning, once, because a program may pass one object to several functions.
 * An option whose value is undefined or null counts as not given.
 */
export class OptionNames<Options extends object> {
  readonly #rules: ReadonlyMap<string, ValueRule>;
  readonly #advice: OptionAdvice;
  /** Unknown names, each with the name that it resembles, so that a second call does not search. */
  readonly #meant = new Map<string, string | null>();
  readonly #warned = new Set<string>();

  constructor(names: NameList<Options>, advice: OptionAdvice = {}) {
    this.#rules = new Map(Object.entries<ValueRule>(names));
    this.#advice = advice;
  }

  /**
   * Throws `invalid-argument`, or warns. `where` is the name of the function, and `surplus` is the argument behind the
   * options, such as `arguments[3]`.
   */
  check(where: string, options: Options | undefined, surplus?: unknown): void {
    const problem = this.findProblem(where, options, surplus);
    if (problem !== null) throw new QuorateError('invalid-argument', problem);
  }

  /** Like `check`, for a function with another class of errors: returns the message, or null. */
  findProblem(where: string, options: Options | undefined, surplus?: unknown): string | null {
    if (surplus !== undefined && surplus !== null) return this.#surplusProblem(where, options, surplus);
    // `isUrgent && { timeoutMs: 100 }` may be false.
    if (!options) return null;
    return isOptions(options) ? this.#namesProblem(where, '', options) : this.#kindProblem(where, options);
  }

  /**
   * Like `check`, but warns instead of refusing: for `close`, which must close whatever it gets, and for options that
   * come through a framework. Accepts what a listener of an event gets, such as the name of a signal.
   */
  checkLeniently(where: string, options: unknown): void {
    if (typeof options !== 'function' && options?.constructor?.name !== 'Object') return;
    const problem = this.findProblem(where, options as Options);
    if (problem !== null) this.#warn(problem, () => problem);
  }

  /** For the list that has this one as the rule of the option `path`. */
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
      // One object may serve to make a lease and to write with it.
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

  /** Warns once of each subject. */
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

/** Says what a value is without its content, which may be a password. */
function kindOf(value: unknown): string {
  return typeof value === 'boolean' ? String(value) : describeType(value);
}
