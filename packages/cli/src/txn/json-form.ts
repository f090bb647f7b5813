import {
  type Bytes,
  compare,
  type CompareOperator,
  type Comparison,
  exists,
  type KeyRange,
  missing,
  type Operation,
  operation,
  QuorateError,
} from '@quorate/client';
import { messageOf, usageError } from '../cli-error.ts';
import { withoutEmptyBounds } from '../empty-bounds.ts';
import { parseLeaseId } from '../format/lease-id.ts';
import { limitList, numberProperties, type TransactionPlan } from './transaction-plan.ts';

/**
 * Parses a transaction in JSON, the form for programs:
 *
 *     { "if":   [{ "key": "color", "compare": "value", "is": "=", "to": "blue" }, { "missing": "lock" }],
 *       "then": [{ "put": { "key": "color", "value": "red" } }, { "get": { "prefix": "color" } }],
 *       "else": [{ "delete": { "key": "lock" } }, { "txn": { "then": [] } }] }
 *
 * Keys and values are strings, or `{ "base64": "..." }` for any bytes. A range is `{ key }`, `{ prefix }` or
 * `{ from, to }`. Throws a usage error that names the wrong field.
 */
export function parseTransactionJson(text: string): TransactionPlan {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw usageError(`the transaction is not valid JSON: ${messageOf(error)}`);
  }
  try {
    return toPlan(value, 'the transaction');
  } catch (error) {
    if (error instanceof QuorateError) throw usageError(error.message);
    throw error;
  }
}

/** As in a member. */
const depthMax = 128;

type Fields = Readonly<Record<string, unknown>>;

function toPlan(value: unknown, path: string, depth = 1): TransactionPlan {
  if (depth > depthMax) throw usageError(`transactions are nested more than ${depthMax} deep`);
  const fields = toFields(value, path, ['if', 'then', 'else']);
  const list = <Item>(name: string, convert: (item: unknown, path: string) => Item): readonly Item[] => {
    const items = fields[name] ?? [];
    if (!Array.isArray(items)) throw usageError(`${name} must be a list`);
    limitList(name, items.length);
    return items.map((item, index) => convert(item, `${name}[${index}]`));
  };
  return {
    conditions: list('if', toCondition),
    success: list('then', (item, at) => toOperation(item, at, depth)),
    failure: list('else', (item, at) => toOperation(item, at, depth)),
  };
}

function toCondition(value: unknown, path: string): Comparison {
  const allowed = ['exists', 'missing', 'key', 'compare', 'is', 'to'];
  const fields = toFields(value, path, allowed);
  if (fields['exists'] !== undefined) return exists(toBytes(fields['exists'], path));
  if (fields['missing'] !== undefined) return missing(toBytes(fields['missing'], path));
  const key = toBytes(fields['key'], `${path}.key`);
  const operator = fields['is'] as CompareOperator;
  const operand = fields['to'];
  const property = fields['compare'];
  const at = `${path}.to`;
  if (property === 'value') return compare(key, 'value', operator, toBytes(operand, at));
  if (property === 'lease') {
    const id =
      typeof operand === 'string' ? parseLeaseId(operand, 'decimal') : BigInt(toInteger(operand, at));
    return compare(key, 'lease', operator, id);
  }
  const counter = numberProperties.get(property);
  if (counter !== undefined) return compare(key, counter, operator, toInteger(operand, at));
  throw usageError(`${path}.compare must be value, version, create, mod or lease`);
}

function toOperation(value: unknown, path: string, depth: number): Operation {
  const fields = toFields(value, path, ['put', 'get', 'delete', 'txn', 'incr']);
  const [name, ...others] = Object.keys(fields);
  if (name === undefined || others.length > 0)
    throw usageError(`${path} must have one of put, get, delete, txn, incr`);
  const inner = `${path}.${name}`;
  switch (name) {
    case 'put': {
      const put = toFields(fields['put'], inner, ['key', 'value']);
      return operation.put(toBytes(put['key'], `${inner}.key`), toBytes(put['value'], `${inner}.value`));
    }
    case 'incr': {
      const { key, by = 1, min, max } = toFields(fields['incr'], inner, ['key', 'by', 'min', 'max']);
      return operation.increment(toBytes(key, `${inner}.key`), toInteger(by, `${inner}.by`), {
        ...(min === undefined ? {} : { min: toInteger(min, `${inner}.min`) }),
        ...(max === undefined ? {} : { max: toInteger(max, `${inner}.max`) }),
      });
    }
    case 'get':
      return operation.range(toRange(fields['get'], inner));
    case 'delete':
      return operation.deleteRange(toDeletedRange(fields['delete'], inner));
    default:
      return operation.transaction(toPlan(fields['txn'], inner, depth + 1));
  }
}

/** Refuses a mixture of forms, because the ignored fields would have narrowed the deletion. */
function toDeletedRange(value: unknown, path: string): KeyRange {
  const { key, prefix, from, to } = toFields(value, path, ['key', 'prefix', 'from', 'to']);
  if ([key, prefix, from ?? to].filter((form) => form !== undefined && form !== null).length > 1)
    throw usageError(`${path} must have only one of key, prefix, and from with to`);
  return withoutEmptyBounds(toRange(value, path), 'The first possible key is "\\u0000".');
}

function toRange(value: unknown, path: string): KeyRange {
  const fields = toFields(value, path, ['key', 'prefix', 'from', 'to']);
  if (fields['prefix'] !== undefined) return { prefix: toBytes(fields['prefix'], `${path}.prefix`) };
  if (fields['from'] === undefined) return { key: toBytes(fields['key'], `${path}.key`) };
  const from = toBytes(fields['from'], `${path}.from`);
  return fields['to'] === undefined ? { from } : { from, to: toBytes(fields['to'], `${path}.to`) };
}

function toBytes(value: unknown, path: string): Bytes {
  if (typeof value === 'string') return value;
  if (typeof value === 'object' && value !== null && 'base64' in value && typeof value.base64 === 'string') {
    return Buffer.from(value.base64, 'base64');
  }
  throw usageError(`${path} must be a string or { "base64": "..." }`);
}

function toInteger(value: unknown, path: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
  throw usageError(`${path} must be a whole number`);
}

function toFields(value: unknown, path: string, allowed: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw usageError(`${path} must be an object`);
  }
  const unknown = Object.keys(value).find((name) => !allowed.includes(name));
  if (unknown !== undefined) throw usageError(`${path} has no field ${JSON.stringify(unknown)}`);
  return value as Fields;
}
