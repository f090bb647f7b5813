import { decodeStrictly, printable } from '@quorate/text/printable';
import { shellArguments, shellWord } from '../../../components/shell-command.ts';
import { bytesOfKey, type Key } from '../store/key.ts';
import { type KeyRange, prefixOf, prefixRange } from '../store/key-range.ts';
import { hexOfLease } from '../store/leases.ts';

const wordOfTransaction = /^(?!--)[\w@%+=:,./-]+$/;
/** Longer values come from a file. */
const shownValueMaxBytes = 300;

export function getCommand(key: Key): string {
  return `quorate get ${shellArguments([bytesOfKey(key)])}`;
}

/** A command for all keys of a range, with options such as `--keys-only`. */
export function rangeCommand(verb: string, range: KeyRange, ...options: readonly string[]): string {
  const start = ['quorate', verb, ...options].join(' ');
  if (prefixOf(range) === '') return `${start} --all`;
  if (prefixOf(range) !== null) return `${start} --prefix ${shellArguments([bytesOfKey(range.start)])}`;
  if (range.end === null) return `${start} --from-key ${shellArguments([bytesOfKey(range.start)])}`;
  return `${start} ${shellArguments([range.start, range.end].map(bytesOfKey))}`;
}

/** `lease`: decimal, or null. `ttlSeconds`: for a new lease. */
export type PutLease = { readonly lease: string | null } | { readonly ttlSeconds: number };

type KeyCommand = { readonly command: string; readonly isUnguarded: boolean };

/** Deletes a key if nobody has changed it since `modRevision`. */
export function deleteCommand(key: Key, modRevision: number): KeyCommand {
  return guarded(bytesOfKey(key), modRevision, `del ${transactionWord(bytesOfKey(key))}`);
}

/**
 * Puts a key if nobody has changed it since `modRevision`. The text form of transactions has no leases and reads no files,
 * so a put that needs either has no such condition.
 */
export function putCommand(key: Key, value: Uint8Array, modRevision: number, lease: PutLease): KeyCommand {
  const name = bytesOfKey(key);
  const isLong = value.length > shownValueMaxBytes;
  const words = isLong ? [name] : [name, value];
  if ('ttlSeconds' in lease || lease.lease !== null || isLong) {
    const options = [
      ...('ttlSeconds' in lease ? [`--ttl ${lease.ttlSeconds}`] : []),
      ...('lease' in lease && lease.lease !== null ? [`--lease ${hexOfLease(lease.lease)}`] : []),
      ...(isLong ? ['--file VALUE'] : []),
    ];
    return { command: `quorate put ${options.join(' ')} ${shellArguments(words)}`, isUnguarded: true };
  }
  return guarded(name, modRevision, `put ${transactionWord(name)} ${transactionWord(value)}`);
}

function guarded(name: Uint8Array, modRevision: number, operation: string): KeyCommand {
  const written = transactionWord(name);
  const condition = modRevision === 0 ? `missing ${written}` : `mod ${written} = ${modRevision}`;
  return { command: `quorate txn <<'END'\nif\n${condition}\nthen\n${operation}\nEND`, isUnguarded: false };
}

export function exportCommand(range: KeyRange, file: string): string {
  return `${rangeCommand('export', range)} > ${shellWord(file)}`;
}

export function importCommand(file: string): string {
  return `quorate import ${shellWord(file)}`;
}

/** Copies all keys with one prefix to another, through a file. Null if one of the prefixes is not text. */
export function copyCommand(from: Key, to: Key): string | null {
  const [fromText, toText] = [from, to].map((prefix) => decodeStrictly(bytesOfKey(prefix)));
  if (typeof fromText !== 'string' || typeof toText !== 'string') return null;
  const filter = '.key |= $to + ((strings // error("a key is not text")) | ltrimstr($from))';
  const values = `--arg from ${shellWord(fromText)} --arg to ${shellWord(toText)}`;
  const read = rangeCommand('export', prefixRange(from));
  return `${read} | jq -c ${values} ${shellWord(filter)} > copy.jsonl\n${importCommand('copy.jsonl')}`;
}

/** A word of the text that `quorate txn` reads. */
function transactionWord(bytes: Uint8Array): string {
  const text = printable(bytes);
  return wordOfTransaction.test(text) ? text : `"${text.replaceAll('"', '\\"')}"`;
}
