/**
 * Finds the fields that a write with `store: 'output'` loses because a `toJSON` leaves them out or masks them.
 *
 * It takes two steps. When a value is serialized, `findHiddenFields` compares it with its JSON. When the schema has parsed the
 * text to store, `warnOfLostFields` drops the fields that the schema has rebuilt. Private fields and getters are not seen.
 */
import { isDate } from 'node:util/types';
import { tagOf } from '@quorate/protocol/internal/realms';
import { childOf, isBranch, type Path } from './json-trees.ts';
import { classOf } from './stored-output.ts';

/** A field that the JSON lacks, or has with another value. `owner` is the class of the object that has the field. */
export type HiddenField = { readonly path: Path; readonly owner: string; readonly value: unknown };

/** What a view that stores the output looks for while it serializes a value. */
export type Search = {
  readonly hidden: HiddenField[];
  /** Returns what to write for an invalid Date, or throws. Its JSON is `null`, which a schema may accept, or turn into 1970. */
  readonly replaceInvalidDate: (name: string) => string;
};

/** The JSON of a date or a decimal. Libraries keep caches and the parsed text in the fields of such an object. */
const dateOrDecimal = /^(\d{4}-\d\d-\d\d(T.*)?|[+-]?\d+(\.\d+)?(e[+-]?\d+)?)$/i;

/** A hidden field may lead to any object of the program. A comparison takes the objects beyond this number to be equal. */
const comparedObjectsMax = 1_000;

/** The fields that this process has warned of, as `Class.field`. */
const warnedFields = new Set<string>();
const warnedFieldsMax = 64;

export function isInvalidDate(value: unknown): boolean {
  return isDate(value) && Number.isNaN(value.getTime());
}

/** Adds the fields of `value` that its parsed JSON lacks or changes to `search`. Replaces each `null` that was an invalid Date. */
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

/** Warns of the hidden fields that `readBack` lacks or has changed, once for each. It never shows a value, which may be a secret. */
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

/** The enumerable fields that hold data. It runs no getter, because `toJSON` may have avoided one that throws. */
function fieldsOf(object: object): (readonly [string, unknown])[] {
  return Object.keys(object)
    .map((name) => [name, dataOf(object, name)] as const)
    .filter(([, field]) => field !== undefined && typeof field !== 'function' && typeof field !== 'symbol');
}

function dataOf(object: unknown, name: string): unknown {
  return isBranch(object) ? Object.getOwnPropertyDescriptor(object, name)?.value : undefined;
}

/** A field such as `_name` is usually written as `name`. */
function writtenName(json: object, name: string): string {
  return Object.hasOwn(json, name) ? name : name.replace(/^_+/, '');
}

/** Whether an object that is written as this text has kept the field. Bytes may have any encoding. */
function isPartOf(text: string, field: unknown): boolean {
  return isBranch(field) ? ArrayBuffer.isView(field) : text.includes(String(field));
}

/** Whether to compare the fields of an object with its JSON. The search follows only the JSON, so it ends even in a cycle. */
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

/** Compares data that need not fit into JSON. `seen` ends cycles. */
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
