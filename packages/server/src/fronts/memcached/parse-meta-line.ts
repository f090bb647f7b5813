import { type MetaReply, refused, type StorageMode } from './command.ts';
import { signed32, unsigned32, unsigned64 } from './numbers.ts';
import { badFormat, dataMaxBytes, keyMaxBytes, type ParsedLine, unknownCommand } from './parsed-line.ts';

/** What follows the key of a meta command. A flag is a letter, some with a token after it. */
class MetaFlags {
  readonly all: readonly string[];
  readonly #tokens: ReadonlyMap<string, string>;

  constructor(all: readonly string[]) {
    this.all = all;
    this.#tokens = new Map(all.map((flag) => [flag.charAt(0), flag.slice(1)]));
  }

  has(letter: string): boolean {
    return this.#tokens.has(letter);
  }

  /** Parses the token of a flag, which `problemOf` has checked. Null if the command does not have the flag. */
  token<Value>(letter: string, parse: (token: string) => Value | null): Value | null {
    const token = this.#tokens.get(letter);
    return token === undefined ? null : parse(token);
  }
}

const opaqueMaxBytes = 32;
const flagsMaxCount = 20;
/** The flags that need no parsing: they have no token, or the client may choose any token. */
const freeFlags = 'bkstcfvhluqxIOPL';
const badToken = 'CLIENT_ERROR bad token in command line format';

/** The remaining flags, each with the parser of its token and the reply to an invalid token. */
const tokenRules: ReadonlyMap<
  string,
  { readonly parse: (token: string) => unknown; readonly reply: string }
> = new Map([
  ['N', { parse: signed32, reply: badToken }],
  ['T', { parse: signed32, reply: badToken }],
  ['R', { parse: signed32, reply: badToken }],
  ['C', { parse: unsigned64, reply: badToken }],
  ['F', { parse: unsigned32, reply: badFormat }],
  ['J', { parse: unsigned64, reply: 'CLIENT_ERROR invalid numeric initial value' }],
  ['D', { parse: unsigned64, reply: 'CLIENT_ERROR invalid numeric delta value' }],
  ['M', { parse: modeLetter, reply: 'CLIENT_ERROR incorrect length for M token' }],
]);

const storageModes: ReadonlyMap<string, StorageMode> = new Map([
  ['S', 'set'],
  ['E', 'add'],
  ['R', 'replace'],
  ['A', 'append'],
  ['P', 'prepend'],
]);

/** Parses the line of a command whose name has two letters and begins with `m`. */
export function parseMetaLine(name: string, words: readonly string[]): ParsedLine {
  if (name === 'mn') return { kind: 'no-op' };
  if (!['mg', 'ms', 'md', 'ma', 'me'].includes(name)) return unknownCommand;
  const [, keyText] = words;
  if (keyText === undefined) return name === 'me' ? refused(badFormat) : unknownCommand;
  if (keyText.length > keyMaxBytes && name !== 'ms') return refused(badFormat);
  const flags = new MetaFlags(words.slice(name === 'ms' ? 3 : 2));
  if (name === 'me') return parseDebug(keyText, flags);
  if (name === 'ms') return parseMetaSet(keyText, words[2], flags);
  const problem = problemOf(flags);
  if (problem !== null) return refused(problem);
  const key = keyOf(keyText, flags);
  if (key === null) return refused(badKey);
  if (name === 'mg') return parseMetaGet(key, replyOf(keyText, flags), flags);
  if (name === 'md') return parseMetaDelete(key, replyOf(keyText, flags), flags);
  return parseMetaArithmetic(key, replyOf(keyText, flags), flags);
}

const badKey = 'CLIENT_ERROR error decoding key';

function parseDebug(keyText: string, flags: MetaFlags): ParsedLine {
  const key = keyOf(keyText, flags);
  return key === null ? refused(badFormat) : { kind: 'debug', key, keyText };
}

function parseMetaGet(key: string, reply: MetaReply, flags: MetaFlags): ParsedLine {
  return {
    kind: 'meta-get',
    key,
    wantsValue: flags.has('v'),
    knownCas: flags.token('C', unsigned64),
    vivify: flags.token('N', signed32),
    recache: flags.token('R', signed32),
    exptime: flags.token('T', signed32),
    reply,
  };
}

function parseMetaSet(keyText: string, lengthText: string | undefined, flags: MetaFlags): ParsedLine {
  const dataBytes = unsigned32(lengthText);
  if (dataBytes === null || dataBytes > dataMaxBytes) return refused(badFormat);
  const skip = (line: string): ParsedLine => ({ kind: 'skip', refusal: refused(line), dataBytes });
  const problem = keyText.length > keyMaxBytes ? badFormat : problemOf(flags);
  if (problem !== null) return skip(problem);
  const key = keyOf(keyText, flags);
  if (key === null) return skip(badKey);
  const mode = storageModes.get(flags.token('M', modeLetter) ?? 'S');
  if (mode === undefined) return skip('CLIENT_ERROR invalid mode for ms M token');
  const head = {
    kind: 'store',
    mode,
    key,
    flags: flags.token('F', unsigned32) ?? 0,
    exptime: flags.token('T', signed32) ?? 0,
    cas: flags.token('C', unsigned64),
    allowsStale: flags.has('I'),
    vivify: flags.token('N', signed32),
    reply: replyOf(keyText, flags),
  } as const;
  return { kind: 'storage-head', head, dataBytes };
}

function parseMetaDelete(key: string, reply: MetaReply, flags: MetaFlags): ParsedLine {
  return {
    kind: 'delete',
    key,
    cas: flags.token('C', unsigned64),
    marksStale: flags.has('I'),
    removesValue: flags.has('x'),
    exptime: flags.token('T', signed32),
    reply,
  };
}

function parseMetaArithmetic(key: string, reply: MetaReply, flags: MetaFlags): ParsedLine {
  const mode = flags.token('M', modeLetter) ?? 'I';
  if (!'I+D-'.includes(mode)) return refused('CLIENT_ERROR invalid mode for ma M token');
  const vivifyExptime = flags.token('N', signed32);
  return {
    kind: 'arithmetic',
    key,
    delta: flags.token('D', unsigned64) ?? 1n,
    isDecrement: mode === 'D' || mode === '-',
    cas: flags.token('C', unsigned64),
    vivify:
      vivifyExptime === null ? null : { exptime: vivifyExptime, initial: flags.token('J', unsigned64) ?? 0n },
    exptime: flags.token('T', signed32),
    reply,
  };
}

/** The error reply to invalid flags. Null if the flags are valid. */
function problemOf(flags: MetaFlags): string | null {
  if (flags.all.length > flagsMaxCount) return 'CLIENT_ERROR options flags are too long';
  const seen = new Set<string>();
  for (const flag of flags.all) {
    const letter = flag.charAt(0);
    if (seen.has(letter)) return 'CLIENT_ERROR duplicate flag';
    seen.add(letter);
    const rule = tokenRules.get(letter);
    if (rule === undefined && !freeFlags.includes(letter)) return 'CLIENT_ERROR invalid flag';
    if (rule !== undefined && rule.parse(flag.slice(1)) === null) return rule.reply;
    if (letter === 'O' && flag.length > opaqueMaxBytes) return 'CLIENT_ERROR opaque token too long';
  }
  return null;
}

function replyOf(keyText: string, flags: MetaFlags): MetaReply {
  return { style: 'meta', flags: flags.all, isQuiet: flags.has('q'), keyText };
}

/** The decoded key, with one character for each byte. Null if the flag `b` is set and the key is not valid base64. */
function keyOf(keyText: string, flags: MetaFlags): string | null {
  if (!flags.has('b')) return keyText;
  const isBase64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(keyText);
  return isBase64 ? Buffer.from(keyText, 'base64').toString('latin1') : null;
}

function modeLetter(token: string): string | null {
  return token.length === 1 ? token : null;
}
