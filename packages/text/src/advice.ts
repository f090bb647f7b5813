/**
 * Messages that name an option or a step to take. An operator types flags and commands, and a program has options and
 * methods, so such a message keeps them as data, apart from its prose and from the user's own paths and names.
 */
import { commandWords, type Term } from './advice-terms.ts';
import { isError } from '@quorate/protocol/realms';

/** Prose and terms. As a string, it is in the words of the command. */
export class Advice {
  readonly parts: readonly (string | Term)[];

  constructor(parts: readonly (string | Term)[]) {
    this.parts = parts;
  }

  /** The options that it names. */
  get options(): readonly string[] {
    return this.parts.flatMap((part) => {
      if (typeof part === 'string') return [];
      if (part.kind === 'values') return Object.keys(part.values);
      return part.kind === 'flag' || part.kind === 'setting' ? part.name : [];
    });
  }

  toString(words: (term: Term) => string = commandWords): string {
    return this.parts.map((part) => (typeof part === 'string' ? part : words(part))).join('');
  }
}

/** A message, with or without terms. */
export type Wording = string | Advice;

/** The tag of a template that has terms, or other advice, among its values. */
export function advice(
  prose: TemplateStringsArray,
  ...values: readonly (Wording | Term | number | bigint)[]
): Advice {
  return new Advice(prose.flatMap((text, index) => [text, ...partsOf(values[index] ?? '')]));
}

export function joinAdvice(items: readonly Wording[], separator: string): Advice {
  return new Advice(items.flatMap((item) => [separator, ...partsOf(item)]).slice(1));
}

function partsOf(value: Wording | Term | number | bigint): Advice['parts'] {
  if (value instanceof Advice) return value.parts;
  return [typeof value === 'object' ? value : String(value)];
}

/** An option that the command writes as `--name`. */
export function flag(name: string): Advice {
  return new Advice([{ kind: 'flag', name }]);
}

/** An option that the command writes without dashes, because a file or a variable may have set it. */
export function setting(option: string | { readonly name: string }): Advice {
  return new Advice([{ kind: 'setting', name: typeof option === 'string' ? option : option.name }]);
}

/** Options with their values, by the names of the flags: `--chain a --index 7`. */
export function flags(values: Readonly<Record<string, string | number | true>>): Advice {
  return new Advice([{ kind: 'values', values }]);
}

/** Not a property, which Node.js would print with each error, and loggers with each line. */
const carried = new WeakMap<object, Advice>();

/** Lets an error, or the fields of a line of the log, carry the terms of its message. */
export function carryAdvice<Carrier extends object>(carrier: Carrier, message: Wording): Carrier {
  if (message instanceof Advice) carried.set(carrier, message);
  return carrier;
}

/** The arguments for a method of a logger. */
export function logged(fields: object, message: Wording): [object, string] {
  return [carryAdvice({ ...fields }, message), String(message)];
}

const causesMax = 8;

/** The message of an error with its terms. If it has none and quotes its cause in full, it has those of the cause. */
export function adviceOf(error: { readonly message: string; readonly cause?: unknown }): Advice {
  return carried.get(error) ?? quoting(error.message, error.cause, causesMax);
}

/** The same for a text that goes with fields, such as a line of the log. Its cause is the field `err`. */
export function adviceOfLine(fields: object, message: string): Advice {
  return carried.get(fields) ?? quoting(message, Reflect.get(fields, 'err'), causesMax);
}

function quoting(message: string, cause: unknown, causesLeft: number): Advice {
  if (!isError(cause) || causesLeft === 0) return new Advice([message]);
  const quoted = carried.get(cause);
  if (quoted === undefined) return quoting(message, cause.cause, causesLeft - 1);
  return new Advice(
    message.split(cause.message).flatMap((text, index) => [...(index === 0 ? [] : quoted.parts), text]),
  );
}
