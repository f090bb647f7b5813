import { refused, type StorageMode } from './command.ts';
import { signed32, unsigned32, unsigned64 } from './numbers.ts';
import { parseMetaLine } from './parse-meta-line.ts';
import { badFormat, dataMaxBytes, keyMaxBytes, type ParsedLine, unknownCommand } from './parsed-line.ts';

/** Parses a command line without its line ending. The string has one character for each byte. */
export function parseLine(line: string): ParsedLine {
  const words = line.split(' ').filter((word) => word !== '');
  const [name = ''] = words;
  if (name.length === 2 && name.startsWith('m')) return parseMetaLine(name, words);
  switch (name) {
    case 'get':
    case 'gets':
      return words.length < 2 ? unknownCommand : parseGet(words.slice(1), name === 'gets', null);
    case 'gat':
    case 'gats':
      return parseGetAndTouch(words, name === 'gats');
    case 'set':
    case 'add':
    case 'replace':
    case 'append':
    case 'prepend':
      return parseStorage(name, words, false);
    case 'cas':
      return parseStorage('set', words, true);
    case 'incr':
    case 'decr':
      return parseArithmetic(words, name === 'decr');
    case 'delete':
      return parseDelete(words);
    case 'touch':
      return parseTouch(words);
    default:
      return parseService(name, words);
  }
}

/** Commands that concern the server, not an item. */
function parseService(name: string, words: readonly string[]): ParsedLine {
  const reply = { style: 'text', isSilent: words.at(-1) === 'noreply' } as const;
  switch (name) {
    case 'flush_all': {
      if (words.length > 3) return unknownCommand;
      const [, delay = '0'] = reply.isSilent ? words.slice(0, -1) : words;
      const seconds = signed32(delay);
      if (seconds === null) return refused('CLIENT_ERROR invalid exptime argument', reply.isSilent);
      return { kind: 'flush', delay: seconds, reply };
    }
    case 'stats':
      return { kind: 'stats', topic: words[1] ?? '' };
    case 'version':
      return { kind: 'version' };
    case 'quit':
      return { kind: 'quit', line: null };
    case 'verbosity':
      if (words.length < 2 || words.length > 3) return unknownCommand;
      return unsigned32(words[1]) === null
        ? refused(badFormat, reply.isSilent)
        : { kind: 'verbosity', reply };
    default:
      // A web page may try to send commands in the body of a request.
      return words.at(-1)?.startsWith('HTTP/') === true ? { kind: 'quit', line: null } : unknownCommand;
  }
}

function parseGet(keys: readonly string[], wantsCas: boolean, exptime: number | null): ParsedLine {
  return keys.some(isTooLong) ? refused(badFormat) : { kind: 'get', keys, wantsCas, exptime };
}

function parseGetAndTouch(words: readonly string[], wantsCas: boolean): ParsedLine {
  if (words.length < 2) return unknownCommand;
  const exptime = signed32(words[1]);
  if (exptime === null) return refused('CLIENT_ERROR invalid exptime argument');
  return parseGet(words.slice(2), wantsCas, exptime);
}

function parseStorage(mode: StorageMode, words: readonly string[], hasCas: boolean): ParsedLine {
  const count = hasCas ? 6 : 5;
  if (words.length !== count && words.length !== count + 1) return unknownCommand;
  const [, key = '', flagsText, exptimeText, lengthText, casText] = words;
  const isSilent = words.length > count && words.at(-1) === 'noreply';
  const flags = unsigned32(flagsText);
  const exptime = signed32(exptimeText);
  const dataBytes = signed32(lengthText);
  const cas = hasCas ? unsigned64(casText) : null;
  const refusal = refused(badFormat, isSilent);
  if (dataBytes === null || dataBytes < 0 || dataBytes > dataMaxBytes) return refusal;
  if (isTooLong(key) || flags === null || exptime === null || (hasCas && cas === null)) {
    return { kind: 'skip', refusal, dataBytes };
  }
  const reply = { style: 'text', isSilent } as const;
  const options = { allowsStale: false, vivify: null, reply };
  return {
    kind: 'storage-head',
    head: { kind: 'store', mode, key, flags, exptime, cas, ...options },
    dataBytes,
  };
}

function parseArithmetic(words: readonly string[], isDecrement: boolean): ParsedLine {
  if (words.length !== 3 && words.length !== 4) return unknownCommand;
  const [, key = '', deltaText] = words;
  const isSilent = words.length === 4 && words[3] === 'noreply';
  if (isTooLong(key)) return refused(badFormat, isSilent);
  const delta = unsigned64(deltaText);
  if (delta === null) return refused('CLIENT_ERROR invalid numeric delta argument', isSilent);
  const options = { cas: null, vivify: null, exptime: null };
  return { kind: 'arithmetic', key, delta, isDecrement, ...options, reply: { style: 'text', isSilent } };
}

function parseDelete(words: readonly string[]): ParsedLine {
  if (words.length < 2 || words.length > 4) return unknownCommand;
  const [, key = '', ...rest] = words;
  const isSilent = rest.at(-1) === 'noreply';
  // Old clients send a zero, which was a time argument in earlier versions of the protocol.
  const isValid = ['', '0', 'noreply', '0 noreply'].includes(rest.join(' '));
  if (!isValid) return refused(`${badFormat}.  Usage: delete <key> [noreply]`, isSilent);
  if (isTooLong(key)) return refused(badFormat, isSilent);
  const options = { cas: null, marksStale: false, removesValue: false, exptime: null };
  return { kind: 'delete', key, ...options, reply: { style: 'text', isSilent } };
}

function parseTouch(words: readonly string[]): ParsedLine {
  if (words.length !== 3 && words.length !== 4) return unknownCommand;
  const [, key = '', exptimeText] = words;
  const isSilent = words.length === 4 && words[3] === 'noreply';
  if (isTooLong(key)) return refused(badFormat, isSilent);
  const exptime = signed32(exptimeText);
  if (exptime === null) return refused('CLIENT_ERROR invalid exptime argument', isSilent);
  return { kind: 'touch', key, exptime, reply: { style: 'text', isSilent } };
}

function isTooLong(key: string): boolean {
  return key.length > keyMaxBytes;
}
