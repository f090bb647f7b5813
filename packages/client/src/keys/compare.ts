import {
  type Compare as WireCompare,
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
} from '@quorate/protocol';
import { checkLeaseId } from './lease-id.ts';
import { type Bytes, toBytes } from '../bytes.ts';
import { checkRange, type KeyRange, toKeyRange, toWireRange } from './key-range.ts';
import { noOptions } from '../options/option-names.ts';
import { describeArgument, describeType, QuorateError } from '../quorate-error.ts';

export type CompareOperator = '=' | '!=' | '<' | '>';

/** The properties that can be compared, with the types of their operands. */
export type CompareOperands = {
  /** Compared byte by byte, so `'9'` is greater than `'20'`. */
  readonly value: Bytes;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly lease: bigint;
};

export type CompareProperty = keyof CompareOperands;

/** A condition of a transaction. Create one with `compare`, `exists` or `missing`. */
export type Comparison = { readonly wire: WireCompare };

export function isComparison(value: unknown): value is Comparison {
  return (value as Partial<Comparison> | null | undefined)?.wire?.targetUnion !== undefined;
}

/**
 * A condition on one key, or on every key of a range: `compare('a', 'modRevision', '=', 7)`.
 *
 * Values are compared as bytes, not as numbers, so `'9'` is greater than `'20'`. For a bound on a number, use `min` and
 * `max` of `operation.increment`, or pad the numbers with zeros to the same length.
 *
 * - For a key that does not exist, every property except `value` counts as 0. A condition on `value` is then always
 *   false, even with `!=`.
 * - For a range with keys, the condition is true if it is true for each of these keys.
 * - A range without keys is compared like a key that does not exist.
 */
export function compare<Property extends CompareProperty>(
  key: Bytes | KeyRange,
  property: Property,
  operator: CompareOperator,
  operand: CompareOperands[Property],
): Comparison {
  noOptions.check('compare', arguments[4], arguments[5]);
  const result = results[operator];
  if (result === undefined) {
    throw new QuorateError('invalid-argument', `not a comparison: ${JSON.stringify(operator)}; use = != < >`);
  }
  const target = targets[property];
  if (target === undefined) {
    const known = Object.keys(targets).join(', ');
    throw new QuorateError('invalid-argument', `cannot compare ${JSON.stringify(property)}; use ${known}`);
  }
  const range = toKeyRange(key);
  if (range === key) checkRange('compare', range);
  return { wire: { ...toWireRange(range), result, target, targetUnion: toOperand(property, operand) } };
}

/** True if the key exists. */
export function exists(key: Bytes): Comparison {
  // Accept a number as the second argument, because `Array.from(keys, exists)` passes an index there.
  if (typeof arguments[1] !== 'number') noOptions.check('exists', arguments[1]);
  return compare(key, 'version', '>', 0);
}

/** True if the key does not exist. */
export function missing(key: Bytes): Comparison {
  if (typeof arguments[1] !== 'number') noOptions.check('missing', arguments[1]);
  return compare(key, 'version', '=', 0);
}

const results: Readonly<Record<CompareOperator, CompareResult>> = {
  '=': CompareResult.EQUAL,
  '!=': CompareResult.NOT_EQUAL,
  '<': CompareResult.LESS,
  '>': CompareResult.GREATER,
};

const targets: Readonly<Record<CompareProperty, CompareTarget>> = {
  value: CompareTarget.VALUE,
  version: CompareTarget.VERSION,
  createRevision: CompareTarget.CREATE,
  modRevision: CompareTarget.MOD,
  lease: CompareTarget.LEASE,
};

function toOperand(property: CompareProperty, operand: Bytes | number | bigint): WireCompare['targetUnion'] {
  switch (property) {
    case 'value':
      if (typeof operand === 'number' || typeof operand === 'bigint') {
        throw new QuorateError(
          'invalid-argument',
          `a value must be compared with a string or a Uint8Array, got ${describeType(operand)}`,
          {
            hint: 'Values are compared as bytes, so "9" is greater than "20". For a bound on a number, use min and max of increment.',
          },
        );
      }
      return { $case: 'value', value: toBytes(operand) };
    case 'lease':
      checkLeaseId('the operand of a comparison of leases, unless it is 0n for none,', operand);
      return { $case: 'lease', lease: operand as bigint };
    case 'version':
      return { $case: 'version', version: toInteger(operand) };
    case 'createRevision':
      return { $case: 'createRevision', createRevision: toInteger(operand) };
    case 'modRevision':
      return { $case: 'modRevision', modRevision: toInteger(operand) };
  }
}

function toInteger(operand: unknown): number {
  if (Number.isSafeInteger(operand)) return operand as number;
  throw new QuorateError(
    'invalid-argument',
    `expected an integer to compare with, got ${describeArgument(operand)}`,
  );
}
