/** `JSON.stringify` throws for a bigint, and results have ids as bigints. These functions let it write them in decimal. */

/** Not enumerable, so that a result stays equal to a literal with the same fields. */
const descriptor: PropertyDescriptor = { value: toJSON, configurable: true, writable: true };

/** Gives a result or a list `toJSON`, for the bigints among its own fields. */
export function withJson<Result extends object>(result: Result): Result {
  return Object.defineProperty(result, 'toJSON', descriptor);
}

/** Like `withJson`, for every plain object and list with a bigint inside a result. */
export function withDeepJson<Result>(result: Result): Result {
  if (typeof result !== 'object' || result === null || ArrayBuffer.isView(result)) return result;
  const fields = Object.values(result).map(withDeepJson);
  return fields.some((field) => typeof field === 'bigint') ? withJson(result) : result;
}

/** The fields of `this` for `JSON.stringify`. A program that has given bigints a `toJSON` keeps its format. */
function toJSON(this: object): object {
  const convert = (field: unknown): unknown =>
    typeof field === 'bigint' && !('toJSON' in BigInt.prototype) ? String(field) : field;
  if (Array.isArray(this)) return this.map(convert);
  return Object.fromEntries(Object.entries(this).map(([name, field]) => [name, convert(field)]));
}
