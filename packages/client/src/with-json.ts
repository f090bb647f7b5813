/**
 * `JSON.stringify` throws for a bigint, and the ids in results are bigints. These functions add a `toJSON` method that
 * writes such ids as decimal strings.
 */

/** `toJSON` is not enumerable, so that a result stays deeply equal to a literal with the same fields. */
const descriptor: PropertyDescriptor = { value: toJSON, configurable: true, writable: true };

/** Adds a `toJSON` method to an object or array. The method converts only the direct fields that are bigints. */
export function withJson<Result extends object>(result: Result): Result {
  return Object.defineProperty(result, 'toJSON', descriptor);
}

/** Applies `withJson` to every object and array inside a result that has a bigint field. */
export function withDeepJson<Result>(result: Result): Result {
  if (typeof result !== 'object' || result === null || ArrayBuffer.isView(result)) return result;
  const fields = Object.values(result).map(withDeepJson);
  return fields.some((field) => typeof field === 'bigint') ? withJson(result) : result;
}

/**
 * Returns the fields of `this`, with bigints as strings. If the program has defined `BigInt.prototype.toJSON`, that
 * method formats them instead.
 */
function toJSON(this: object): object {
  const convert = (field: unknown): unknown =>
    typeof field === 'bigint' && !('toJSON' in BigInt.prototype) ? String(field) : field;
  if (Array.isArray(this)) return this.map(convert);
  return Object.fromEntries(Object.entries(this).map(([name, field]) => [name, convert(field)]));
}
