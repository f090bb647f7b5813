type Json =
  | string
  | number
  | boolean
  | null
  | undefined
  | readonly Json[]
  | { readonly [name: string]: Json };

/**
 * What a view without a schema reads after a value of this type was written: a `Date` is a string, and methods are gone.
 * What a write refuses, such as a `Map`, is `never`.
 */
export type JsonForm<Value> = unknown extends Value
  ? Value
  : Value extends Json
    ? Value
    : Value extends { toJSON(...parameters: never): infer Result }
      ? JsonForm<Result>
      : Value extends bigint | ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | Promise<unknown>
        ? never
        : Value extends symbol | ((...parameters: never) => unknown)
          ? undefined
          : JsonFields<Value>;

/** A plain array is spelt out, because a mapped type of an array that contains itself would never end. */
type JsonFields<Value> = Value extends readonly (infer Element)[]
  ? Element[] extends Value
    ? JsonForm<Element>[]
    : { [Index in keyof Value]: JsonForm<Value[Index]> }
  : { [Name in keyof Value]: JsonForm<Value[Name]> };
