/** Serializes and compares the values of typed views. Plain data is what JSON has, and Dates. */
import { tagOf } from '@quorate/protocol/realms';

/** The names and indexes that lead to a field. */
export type Path = readonly string[];

/** Sees each field of a value before its `toJSON` (`field`) and after it (`json`). Throws to refuse the value. */
export type FieldCheck = (name: string, field: unknown, json: unknown) => void;

/**
 * Like `JSON.stringify`, but throws a TypeError that names the field if JSON cannot represent it. Otherwise a Map, Set
 * or Promise would silently become `{}`, and NaN and Infinity would become `null`.
 */
export function stringify(value: unknown, check?: FieldCheck): string {
  const text = JSON.stringify(value, function (this: Record<string, unknown>, name: string, json: unknown) {
    if (typeof json === 'number' && !Number.isFinite(json)) throw refusal(name, String(json));
    if (typeof json === 'bigint' || (isObject(json) && ['Map', 'Set', 'Promise'].includes(tagOf(json))))
      throw refusal(name, `a ${(json as object).constructor.name}`);
    check?.(name, this[name], json);
    return json;
  }) as string | undefined;
  if (text === undefined) throw new TypeError(`its type is ${typeof value}`);
  return text;
}

/** The JSON of `value`, without the `undefined` items at the end of each array, for which JSON would have `null`. */
export function stringifyTrimmed(value: unknown): string {
  return JSON.stringify(value, (_name, json: unknown) =>
    Array.isArray(json) ? json.slice(0, json.findLastIndex((item) => item !== undefined) + 1) : json,
  );
}

/** Refuses a field that is not plain data, because its JSON may lack a part of its state. */
export function refuseUnlessPlain(name: string, field: unknown, json: unknown): void {
  if (typeof field === 'function' || typeof field === 'symbol') throw refusal(name, `a ${typeof field}`);
  if (!isObject(field)) return;
  if (isInstance(field)) throw refusal(name, `an instance of ${field.constructor?.name || 'a class'}`);
  if (isInvalidDate(field)) throw refusal(name, 'an invalid Date');
  if (isDate(field)) return;
  if (field !== json) throw refusal(name, 'an object with a toJSON method');
  if (!Array.isArray(field) && Reflect.ownKeys(field).length > Object.keys(field).length)
    throw refusal(name, 'an object with a symbol key or a field that is not enumerable');
}

/** Whether the object has a class other than Object, Array and Date. These may be of another realm, as under Jest. */
export function isInstance(object: object): boolean {
  let prototype: unknown = Object.getPrototypeOf(object);
  if (prototype !== null && (Array.isArray(object) || isDate(object)))
    prototype = Object.getPrototypeOf(prototype);
  return prototype !== null && Object.getPrototypeOf(prototype) !== null;
}

/** Whether the object has a field that JSON omits because it is not enumerable. */
export function hasHiddenField(object: object): boolean {
  return !Array.isArray(object) && Object.getOwnPropertyNames(object).length > Object.keys(object).length;
}

/** The deepest paths at which two values of plain data differ. A field that is undefined equals a missing one. */
export function differences(one: unknown, other: unknown): Path[] {
  if (one === other) return [];
  if (!isObject(one) || !isObject(other) || tagOf(one) !== tagOf(other)) return [[]];
  if (isDate(one)) return Number(one) === Number(other) ? [] : [[]];
  const paths: Path[] = [];
  for (const name of new Set([...Object.keys(one), ...Object.keys(other)]))
    for (const path of differences(ownField(one, name), ownField(other, name))) paths.push([name, ...path]);
  return paths;
}

/** The shape of the JSON of `value`, with `true` in place of each Date, and `false` in place of any other leaf. */
export function markDates(value: unknown): unknown {
  const text = JSON.stringify(value, function (this: Record<string, unknown>, name: string, json: unknown) {
    return isObject(json) ? json : isDate(this[name]);
  });
  return JSON.parse(text);
}

/** Turns each string of `json` that `marks` has marked into a Date, in place, unless `kept` has it at the same path. */
export function reviveDates(json: unknown, kept: unknown, marks: unknown): unknown {
  if (!isObject(json)) return marks === true && json !== kept ? new Date(json as string) : json;
  for (const [name, field] of Object.entries(json))
    Reflect.set(json, name, reviveDates(field, fieldAt(kept, [name]), fieldAt(marks, [name])));
  return json;
}

/** The field at `path`, which may be a getter of a class. Undefined if the value has no such field. */
export function fieldAt(value: unknown, path: Path): unknown {
  return path.reduce(
    (parent, name): unknown => (isObject(parent) ? Reflect.get(parent, name) : undefined),
    value,
  );
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

export function isDate(value: unknown): boolean {
  return isObject(value) && tagOf(value) === 'Date';
}

export function isInvalidDate(value: unknown): boolean {
  return isDate(value) && Number.isNaN(Number(value));
}

/** A field of JSON may be named `__proto__` or `constructor`, which every object inherits. */
function ownField(object: object, name: string): unknown {
  return Object.hasOwn(object, name) ? Reflect.get(object, name) : undefined;
}

function refusal(name: string, what: string): TypeError {
  return new TypeError(`${name === '' ? 'it' : JSON.stringify(name)} is ${what}`);
}
