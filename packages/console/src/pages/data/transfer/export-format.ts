import { decodeTextFile } from '@quorate/text';
import { type LineExpiry, parseExpiryFields, toExpiryFields } from '@quorate/admin/transfer';
import { decodeStrictly } from '@quorate/text/printable';
import { bytesOf } from '../../../api/json-values.ts';
import { bytesOfKey, type Key, keyOfBytes, keyOfText, shownKey } from '../store/key.ts';
import type { RawEntry } from '../store/key-store.ts';
import { type FoundEntry, foundEntries, isObject } from './found-entries.ts';
import { jsonDocuments } from './json-documents.ts';

/** A key and the value that it is to have. Without `expiry`, it does not expire. */
export type Wanted = { readonly key: Key; readonly value: Uint8Array; readonly expiry?: LineExpiry };

/** The output of a get names the lease of a key, and not when it ends. Such a key gets an hour, if the user asks for it. */
export const unknownLease: LineExpiry = { endMs: null, ttlSeconds: 3_600, isLeased: true };

/** A string, or `{ "base64": "..." }` for what is not text, as in the transactions that `quorate txn` reads. */
type Content = string | { readonly base64: string };

/** Writes an entry as a line of JSON: `{"key":"color","value":"blue"}`. */
export function exportedLine({ key, value = '' }: RawEntry, expiry: LineExpiry | null = null): string {
  return `${JSON.stringify({ key: contentOf(key), value: contentOf(value), ...toExpiryFields(expiry) })}\n`;
}

function contentOf(base64: string): Content {
  return decodeStrictly(bytesOf(base64)) ?? { base64 };
}

/** What a file has to import. */
export type ImportedFile = {
  readonly wanted: readonly Wanted[];
  /** What the user must know before the keys are written. */
  readonly warnings: readonly string[];
  /** Whether it has only exported lines in UTF-8, which `importCommand` reads, too. */
  readonly isExport: boolean;
};

/**
 * Reads exported lines, and the JSON that `quorate`, `etcdctl` and the gateway print for keys. Throws an error that names
 * the line and what is wrong there.
 */
export function readImport(bytes: Uint8Array, name = 'the file'): ImportedFile {
  const text = decodeTextFile(bytes, { refuse: (problem) => new Error(`${name} ${problem}`) });
  const documents = [...jsonDocuments(text)];
  const found = documents.flatMap(({ value, line }) => [...foundEntries(value, `line ${line}`)]);
  const wanted = new Map<Key, Wanted>();
  for (const each of found) {
    const entry = wantedOf(each);
    if (wanted.has(entry.key))
      throw new Error(`${each.place}: the key ${shownKey(entry.key)} is there twice`);
    wanted.set(entry.key, entry);
  }
  if (wanted.size === 0) throw new Error('the file has no keys');
  const isExport =
    decodeStrictly(bytes) === text &&
    text.trim().split('\n').length === found.length &&
    found.every(({ entry, isOutput }, index) => !isOutput && entry === documents[index]?.value);
  return { wanted: [...wanted.values()], warnings: warningsOf(found), isExport };
}

/** The keys in the text of a file. Throws as `readImport` does. */
export function parseExport(text: string): readonly Wanted[] {
  return readImport(new TextEncoder().encode(text)).wanted;
}

function warningsOf(found: readonly FoundEntry[]): readonly string[] {
  const warnings: string[] = [];
  if (found.every(({ entry, isOutput }) => isOutput && (entry['value'] ?? '') === '')) {
    warnings.push(
      'All values in this file are empty. If it was made with --keys-only, make it again without.',
    );
  }
  if (found.at(-1)?.isPartial === true) {
    warnings.push('This file has only the first keys of its range, because it was made with a limit.');
  }
  if (found.some(({ entry }) => hasLease(entry))) {
    warnings.push(
      'Leases in this file have no end, so their keys count as those of granted leases. If you include them, they expire after an hour. An export keeps each TTL.',
    );
  }
  return warnings;
}

function wantedOf({ entry, place, isOutput }: FoundEntry): Wanted {
  const bytes = (name: 'key' | 'value'): Uint8Array => {
    // etcd leaves out an empty value, and jq makes null of that.
    const content = isOutput ? (entry[name] ?? '') : entry[name];
    const base64 = isObject(content) ? content['base64'] : isOutput ? content : undefined;
    if (typeof base64 === 'string') return decodeBase64(base64, `${place}: ${name}`, isOutput);
    if (typeof content === 'string') return bytesOfKey(keyOfText(content));
    throw new Error(`${place}: ${name} is neither a string nor {"base64":"..."}`);
  };
  const [key, value] = [bytes('key'), bytes('value')];
  if (key.length === 0) throw new Error(`${place}: the key is empty`);
  for (const [name, content] of Object.entries({ key, value })) {
    const text = entry[`${name}Text`];
    if (typeof text === 'string' && text !== decodeStrictly(content)) {
      throw new Error(`${place}: ${name}Text differs from the base64 in ${name}; change both, or neither`);
    }
  }
  const expiry = expiryOf(entry, place);
  return { key: keyOfBytes(key), value, ...(expiry !== null && { expiry }) };
}

function expiryOf(entry: FoundEntry['entry'], place: string): LineExpiry | null {
  try {
    return parseExpiryFields(entry) ?? (hasLease(entry) ? unknownLease : null);
  } catch (error) {
    throw new Error(`${place}: ${(error as Error).message}`, { cause: error });
  }
}

function hasLease({ lease }: FoundEntry['entry']): boolean {
  return (lease ?? 0) !== 0 && lease !== '0';
}

function decodeBase64(base64: string, place: string, isOutput: boolean): Uint8Array {
  // Commands always pad. `atob` does not ask for it, and would take many a word for base64.
  if (isOutput && (base64.length % 4 !== 0 || /[^A-Za-z\d+/=]/.test(base64))) {
    const remedy = 'write text as lines like {"key":"color","value":"blue"}, without other fields';
    throw new Error(`${place} is not valid base64, as it is in the output of a command; ${remedy}`);
  }
  try {
    return bytesOf(base64);
  } catch (error) {
    throw new Error(`${place} is not valid base64`, { cause: error });
  }
}
