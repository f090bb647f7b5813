import {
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
import { CliError, usageError } from '../cli-error.ts';
import { withoutEmptyBounds } from '../empty-bounds.ts';
import { parseLeaseId } from '../format/lease-id.ts';
import { splitWords, type Word } from '../text/words.ts';
import { limitList, numberProperties, type TransactionPlan } from './transaction-plan.ts';

/** The sections of a transaction, in their order. */
const sections = ['if', 'then', 'else'] as const;

type Section = (typeof sections)[number];

/**
 * Parses a transaction in the form for people, with one section, condition or operation per line:
 *
 *     if
 *       value color = blue
 *       missing lock
 *     then
 *       put color red
 *       get --prefix color
 *     else
 *       del lock
 *
 * `splitWords` defines quotes and comments. Lines before the first section belong to `then`. Throws a usage error with
 * the number of the wrong line.
 */
export function parseTransactionText(text: string): TransactionPlan {
  const plan = { conditions: [] as Comparison[], success: [] as Operation[], failure: [] as Operation[] };
  let section: Section = 'then';
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    inLine(index + 1, () => {
      const words = splitWords(line);
      const [first] = words;
      if (first === undefined) return;
      const heading = words.length === 1 ? sectionOf(first) : null;
      if (heading !== null) section = heading;
      else if (section === 'if') plan.conditions.push(parseCondition(words));
      else (section === 'then' ? plan.success : plan.failure).push(parseOperation(words));
      // Only the present section has grown.
      limitList(section, Math.max(plan.conditions.length, plan.success.length, plan.failure.length));
    });
  }
  return plan;
}

/** The section that begins with this word, or null. */
function sectionOf(word: Word): Section | null {
  const name = word.isQuoted ? '' : word.text.replace(/:$/, '').toLowerCase();
  return sections.find((section) => section === name) ?? null;
}

const conditionForms = 'value|version|create|mod|lease KEY =|!=|<|> OPERAND, exists KEY, or missing KEY';

/** Parses a condition: `value color = blue`, `version color > 2`, `exists color` or `missing color`. */
export function parseCondition(words: readonly Word[]): Comparison {
  const [head, key, operator, operand] = words;
  const kind = head?.isQuoted === false ? head.text : '';
  if (key !== undefined && words.length === 2 && (kind === 'exists' || kind === 'missing')) {
    return kind === 'exists' ? exists(key.bytes) : missing(key.bytes);
  }
  if (key === undefined || operator === undefined || operand === undefined || words.length > 4) {
    throw usageError('this is not a condition', `Write ${conditionForms}.`);
  }
  const sign = parseOperator(operator);
  if (kind === 'value') return compare(key.bytes, 'value', sign, operand.bytes);
  if (kind === 'lease') return compare(key.bytes, 'lease', sign, parseLeaseId(operand.text, 'decimal'));
  const counter = numberProperties.get(kind);
  if (counter !== undefined) return compare(key.bytes, counter, sign, parseNumber(operand));
  throw usageError(`a condition cannot begin with ${JSON.stringify(head?.text)}`, `Write ${conditionForms}.`);
}

/** Parses an operation: `put KEY VALUE`, `incr KEY [BY]`, or `get` or `del` with `KEY [END]`, `--prefix KEY` or `--from-key KEY`. */
export function parseOperation(words: readonly Word[]): Operation {
  const [head, ...rest] = words;
  switch (head?.isQuoted === false ? head.text : '') {
    case 'put': {
      const [key, value] = rest;
      if (key === undefined || value === undefined || rest.length > 2)
        throw usageError('write put KEY VALUE');
      return operation.put(key.bytes, value.bytes);
    }
    case 'incr': {
      const [key, by] = rest;
      if (key === undefined || rest.length > 2 || !/^[+-]?\d+$/.test(by?.text ?? '1'))
        throw usageError('write incr KEY [BY], where BY is a whole number');
      return operation.increment(key.bytes, Number(by?.text ?? 1));
    }
    case 'get':
      return operation.range(parseRange(rest));
    case 'del':
      return operation.deleteRange(withoutEmptyBounds(parseRange(rest), 'The first possible key is \\x00.'));
    default:
      throw usageError(
        `${JSON.stringify(head?.text)} is not an operation`,
        'Write put KEY VALUE, incr KEY [BY], get KEY [END] or del KEY [END]. get and del also take --prefix and --from-key.',
      );
  }
}

function parseRange(words: readonly Word[]): KeyRange {
  const isFlag = (word: Word): boolean => !word.isQuoted && word.text.startsWith('--');
  const flags = words.filter(isFlag).map((word) => word.text);
  const [key, end, extra] = words.filter((word) => !isFlag(word));
  const unknown = flags.find((flag) => flag !== '--prefix' && flag !== '--from-key');
  if (unknown !== undefined)
    throw usageError(`there is no option ${unknown}`, 'Quote a key that begins with --.');
  if (key === undefined) throw usageError('no key given');
  if (extra !== undefined || flags.length + (end === undefined ? 0 : 1) > 1) {
    throw usageError('write a key, a key and an end, --prefix KEY, or --from-key KEY');
  }
  if (end !== undefined) return { from: key.bytes, to: end.bytes };
  if (flags[0] === '--prefix') return { prefix: key.bytes };
  return flags[0] === '--from-key' ? { from: key.bytes } : { key: key.bytes };
}

function parseOperator(word: Word): CompareOperator {
  const { text, isQuoted } = word;
  if (!isQuoted && (text === '=' || text === '!=' || text === '<' || text === '>')) return text;
  throw usageError(`${JSON.stringify(text)} is not a comparison`, 'Write one of = != < >.');
}

function parseNumber(word: Word): number {
  const value = /^\d{1,16}$/.test(word.text) ? Number(word.text) : Number.NaN;
  if (Number.isSafeInteger(value)) return value;
  throw usageError(`${JSON.stringify(word.text)} is not a whole number`);
}

/** Runs `work`, and adds the number of the line to its errors. */
function inLine(number: number, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (error instanceof CliError) throw usageError(`line ${number}: ${error.message}`, error.hint);
    if (error instanceof QuorateError) throw usageError(`line ${number}: ${error.message}`);
    throw error;
  }
}
