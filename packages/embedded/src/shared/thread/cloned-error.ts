import { isError, toError } from '@quorate/protocol/realms';

/** An error on its way to another thread. A structured clone would lose its class, its name and its code. */
export type ClonedError = {
  readonly name: string;
  readonly message: string;
  readonly stack: string | undefined;
  readonly properties: object;
  readonly cause: ClonedError | null;
};

/** Classes by their names. */
export type ErrorClasses = Readonly<Record<string, { readonly prototype: Error }>>;

const causesMax = 8;

export function cloneError(thrown: unknown, causesLeft: number = causesMax): ClonedError {
  const error = toError(thrown);
  const { name, message, stack, cause } = error;
  const clonedCause = isError(cause) && causesLeft > 0 ? cloneError(cause, causesLeft - 1) : null;
  return { name, message, stack, properties: clonable(error), cause: clonedCause };
}

export function reviveError(
  { name, message, stack, properties, cause }: ClonedError,
  classes: ErrorClasses = {},
): Error {
  const error = new Error(message, cause === null ? undefined : { cause: reviveError(cause, classes) });
  if (Object.hasOwn(classes, name)) Object.setPrototypeOf(error, classes[name]?.prototype ?? null);
  // Pino logs the name of the constructor as the error's type.
  else if (name !== 'Error') Object.setPrototypeOf(error, classNamed(name).prototype);
  return Object.assign(error, properties, error.name === name ? {} : { name }, { stack });
}

function classNamed(name: string): typeof Error {
  return Object.defineProperty(class extends Error {}, 'name', { value: name }) as typeof Error;
}

/** The enumerable properties. One that cannot be cloned, such as a function, becomes text. */
export function clonable(fields: object): object {
  const cloned = (value: unknown): unknown => {
    try {
      return typeof value === 'object' || typeof value === 'function' ? structuredClone(value) : value;
    } catch {
      return String(value);
    }
  };
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, cloned(value)]));
}
