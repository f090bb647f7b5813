import {
  expiryFieldNames,
  type LineExpiry,
  parseExpiryFields,
  toExpiryFields,
} from '@quorate/admin/transfer';
import { decodeStrictly } from '@quorate/text/printable';
import { usageError } from '../cli-error.ts';
import { toBase64 } from './entry-json.ts';

/** `expiry` is null for a key that does not expire. */
export type ExportedEntry = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly expiry: LineExpiry | null;
};

/** An entry with the number of its line, from 1. */
export type NumberedEntry = ExportedEntry & { readonly line: number };

const form = 'Each line must be like {"key":"color","value":"blue"}, as "export" writes it.';

/** A line in the format of the console's export. What is not UTF-8 becomes `{"base64":"..."}`. */
export function toExportedLine(entry: ExportedEntry): string {
  const [key, value] = [entry.key, entry.value].map(
    (bytes) => decodeStrictly(bytes) ?? { base64: toBase64(bytes) },
  );
  return `${JSON.stringify({ key, value, ...toExpiryFields(entry.expiry) })}\n`;
}

/** Throws a usage error that names the first wrong line. */
export async function* parseExportedLines(lines: AsyncIterable<string>): AsyncGenerator<NumberedEntry, void> {
  let line = 0;
  for await (const text of lines) {
    line += 1;
    if (text.trim() === '') continue;
    const { key, value, expiry } = parseLine(text, `line ${line}`);
    if (key.length === 0) throw usageError(`line ${line}: the key is empty`);
    yield { key, value, expiry, line };
  }
}

function parseLine(line: string, where: string): ExportedEntry {
  let fields: Record<string, unknown> | null;
  try {
    fields = JSON.parse(line) as typeof fields;
  } catch {
    // The parser's message quotes the line, which may have a secret.
    throw usageError(`${where} is not JSON`, form);
  }
  const { key, value, ...others } = fields ?? {};
  // The entries of `get --json` and etcdctl have more fields, and base64 that must not be stored as text.
  const other = Object.keys(others).find((name) => !expiryFieldNames.includes(name));
  if (other !== undefined) throw usageError(`${where} has the unknown field ${JSON.stringify(other)}`, form);
  return {
    key: toBytes(key, `${where}: key`),
    value: toBytes(value, `${where}: value`),
    expiry: toExpiry(others, where),
  };
}

function toExpiry(fields: Readonly<Record<string, unknown>>, where: string): LineExpiry | null {
  try {
    return parseExpiryFields(fields);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw usageError(`${where}: ${error.message}`);
  }
}

function toBytes(content: unknown, where: string): Uint8Array {
  if (typeof content === 'string') return Buffer.from(content);
  const base64 = (content as { base64?: unknown } | null | undefined)?.base64;
  if (typeof base64 !== 'string') throw usageError(`${where} is neither a string nor {"base64":"..."}`);
  try {
    return Buffer.from(atob(base64), 'latin1');
  } catch {
    throw usageError(`${where} is not valid base64`);
  }
}
