/**
 * Finds the fields that a write with `store: 'output'` loses because a `toJSON` leaves them out or masks them.
 *
 * The check has two steps. `findHiddenFields` compares a value with its JSON during serialization. After the schema has
 * parsed that JSON, `warnOfLostFields` warns of each hidden field that the schema has not rebuilt. Private fields and
 * getters are not checked.
 */
import { isDate } from 'node:util/types';
import { tagOf } from '@quorate/protocol/internal/realms';
import { childOf, isBranch, type Path } from './json-trees.ts';
import { classOf } from './stored-output.ts';

/**
 * A field that the JSON omits, or has with a different value. `owner` is the class of the object that has the field.
 */
export type HiddenField = { readonly path: Path; readonly owner: string; readonly value: unknown };

/** Collects hidden fields and handles invalid Dates while a view with `store: 'output'` serializes a value. */
export type Search = {
  readonly hidden: HiddenField[];
  /**
   * Returns the text to write for an invalid Date, or throws. The JSON of such a Date is `null`, which a schema may
   * accept or turn into 1970.
   */
  readonly replaceInvalidDate: (name: string) => string;
};

/**
 * Matches the JSON of a date or a decimal. Such objects are not searched, because libraries keep caches and the parsed
 * text in their fields.
 */
const dateOrDecimal = /^(\d{4}-\d\d-\d\d(T.*)?|[+-]?\d+(\.\d+)?(e[+-]?\d+)?)$/i;

/**
 * Limits a comparison, because a hidden field may refer to any object of the program. Further objects count as equal.
 */
const comparedObjectsMax = 1_000;

/** The fields that this process has warned of, as `Class.field`. */
const warnedFields = new Set<string>();
const warnedFieldsMax = 64;

export function isInvalidDate(value: unknown): boolean {
  return isDate(value) && Number.isNaN(value.getTime());
}

/**
 * Adds to `search.hidden` each field of `value` that `json`, its parsed JSON, omits or changes. In `json`, replaces
 * each `null` that stands for an invalid Date.
 */
export function findHiddenFields(value: unknown, json: unknown, search: Search, path: Path = []): void {
  if (!isBranch(value) || ArrayBuffer.isView(value)) return;
  if (!isBranch(json) && dateOrDecimal.test(String(json)) && 'toJSON' in value) return;
  for (const [name, field] of fieldsOf(value)) {
    const written = isBranch(json) ? childOf(json, writtenName(json, name)) : undefined;
    if (typeof json === 'string' && isPartOf(json, field)) continue;
    if (isBranch(json) && written !== undefined && isInvalidDate(field)) {
      if (written === null) Reflect.set(json, writtenName(json, name), search.replaceInvalidDate(name));
      continue;
    }
    if (field === written) continue;
    if (isBranch(field) && isSearchable(field, written))
      findHiddenFields(field, written, search, [...path, name]);
    else if (!isWrittenAs(field, written))
      search.hidden.push({ path: [...path, name], owner: classOf(value), value: field });
  }
}

/**
 * Warns once for each hidden field that is missing or different in `readBack`. The warning never shows a value, which
 * may be a secret.
 */
export function warnOfLostFields(key: string, hidden: readonly HiddenField[], readBack: unknown): void {
  const lost: string[] = [];
  for (const { path, owner, value } of hidden) {
    const id = `${owner}.${path.findLast((step) => !/^\d+$/.test(step))}`;
    if (warnedFields.has(id) || warnedFields.size >= warnedFieldsMax) continue;
    // If the object that had the field is missing too, the schema has stripped it.
    if (path.slice(0, -1).reduce(dataOf, readBack) === undefined) continue;
    if (isSame(value, path.reduce(dataOf, readBack), new Set())) continue;
    warnedFields.add(id);
    lost.push(JSON.stringify(path.join('.')));
  }
  if (lost.length === 0) return;
  process.emitWarning(
    `the new value of ${JSON.stringify(key)} reads back without ${lost.join(', ')}, or with another value there, because a toJSON method hides or masks it. ` +
      'A write stores only the JSON. Let the schema return plain data, and hide fields where the program shows them.',
    { type: 'QuorateWarning', code: 'QUORATE_HIDDEN_FIELD' },
  );
}

/**
 * Returns the enumerable data fields. Getters are not called, because `toJSON` may have skipped a getter that throws.
 */
function fieldsOf(object: object): (readonly [string, unknown])[] {
  return Object.keys(object)
    .map((name) => [name, dataOf(object, name)] as const)
    .filter(([, field]) => field !== undefined && typeof field !== 'function' && typeof field !== 'symbol');
}

function dataOf(object: unknown, name: string): unknown {
  return isBranch(object) ? Object.getOwnPropertyDescriptor(object, name)?.value : undefined;
}

/** The name of a field in the JSON. A field such as `_name` is usually written as `name`. */
function writtenName(json: object, name: string): string {
  return Object.hasOwn(json, name) ? name : name.replace(/^_+/, '');
}

/**
 * Whether `text`, the JSON of an object, contains the object's field. Bytes always count as contained, because they may
 * have any encoding.
 */
function isPartOf(text: string, field: unknown): boolean {
  return isBranch(field) ? ArrayBuffer.isView(field) : text.includes(String(field));
}

/**
 * Whether to compare the fields of an object with its JSON. The search descends only as deep as the JSON, so it
 * terminates even if the object has a cycle.
 */
function isSearchable(object: object, json: unknown): boolean {
  if (isBranch(json)) return true;
  return json !== undefined && json !== null && !isDate(object) && tagOf(object) !== 'URL';
}

function isWrittenAs(field: unknown, json: unknown): boolean {
  if (json === undefined) return false;
  if (isDate(field)) return json === field.toJSON() || json === field.getTime();
  if (isBranch(field)) return tagOf(field) === 'URL' && Reflect.get(field, 'href') === json;
  // A number or a bigint may be written as text.
  return (typeof json === 'string' || typeof json === 'number') && String(field) === String(json);
}

/** Deeply compares two values, which need not be representable as JSON. `seen` stops the recursion at a cycle. */
function isSame(one: unknown, other: unknown, seen: Set<object>): boolean {
  if (one === other || Object.is(one, other)) return true;
  if (!isBranch(one) || !isBranch(other) || tagOf(one) !== tagOf(other)) return false;
  if (isDate(one) && isDate(other)) return Object.is(one.getTime(), other.getTime());
  if (tagOf(one) === 'URL') return Reflect.get(one, 'href') === Reflect.get(other, 'href');
  if (seen.has(one) || seen.size >= comparedObjectsMax) return true;
  seen.add(one);
  if (['Map', 'Set'].includes(tagOf(one)))
    return isSame([...(one as Iterable<unknown>)], [...(other as Iterable<unknown>)], seen);
  const fields = fieldsOf(one);
  return (
    fields.length === fieldsOf(other).length &&
    fields.every(([name, field]) => isSame(field, dataOf(other, name), seen))
  );
}
