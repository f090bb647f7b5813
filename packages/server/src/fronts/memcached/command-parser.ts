import { type Command, refused, type RefusedCommand, type StorageHead } from './command.ts';
import { parseLine } from './parse-line.ts';

/**
 * The maximum length of a command line. Only a `get` or `gets` line may be longer, up to `getLineMaxBytes` and
 * `valueMaxBytes`. Before a required login, `valueMaxBytes` is too small to allow that.
 */
const lineMaxBytes = 2_048;
const getLineMaxBytes = 256 * 1024;
const lineFeed = 10;
const carriageReturn = 13;
const getLine = /^ {0,100}gets? /;

type AwaitedData = { readonly head: StorageHead; readonly dataBytes: number };

const lineTooLong: Command = { kind: 'quit', line: 'CLIENT_ERROR line too long' };

/** Finds commands in the bytes of a connection. */
export class CommandParser {
  /** The maximum size of an item's data, in bytes. Larger data is skipped, and its command refused. */
  valueMaxBytes: number;
  /** The bytes that belong to no complete command yet. */
  #pieces: Buffer[] = [];
  #heldBytes = 0;
  /** How many bytes must be buffered before parsing can continue. */
  #neededBytes = 1;
  /** How many buffered bytes have already been searched for a line feed. */
  #searchedBytes = 0;
  /** The command whose data comes next. */
  #awaiting: AwaitedData | null = null;
  #skippedBytes = 0;

  constructor(valueMaxBytes: number) {
    this.valueMaxBytes = valueMaxBytes;
  }

  /** The number of buffered bytes that have not been parsed into a command yet. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The item that the incomplete command replaces unconditionally, or null. */
  get replacedKey(): string | null {
    return this.#awaiting === null ? null : keyReplacedBy(this.#awaiting.head);
  }

  /** Whether the client has begun a command that is not complete. Call `next` until there are no more commands. */
  get isWithinCommand(): boolean {
    return this.#heldBytes > 0 || this.#awaiting !== null || this.#skippedBytes > 0;
  }

  /** Adds bytes. Call `next` afterwards until it returns null. The parser keeps views of the bytes. */
  push(bytes: Buffer): void {
    const skipped = Math.min(this.#skippedBytes, bytes.length);
    this.#skippedBytes -= skipped;
    if (skipped === bytes.length) return;
    this.#pieces.push(skipped === 0 ? bytes : bytes.subarray(skipped));
    this.#heldBytes += bytes.length - skipped;
  }

  /** Returns the next complete command, or null if more bytes are needed. */
  next(): Command | null {
    while (this.#heldBytes >= this.#neededBytes) {
      const held = this.#joined();
      const command = this.#awaiting === null ? this.#readLine(held) : this.#readData(held, this.#awaiting);
      if (command !== null) return command;
    }
    return null;
  }

  #readLine(held: Buffer): Command | null {
    const end = held.indexOf(lineFeed, this.#searchedBytes);
    if (end === -1) {
      const isGet = getLine.test(held.toString('latin1', 0, 110));
      const maxBytes = isGet
        ? Math.max(lineMaxBytes, Math.min(getLineMaxBytes, this.valueMaxBytes))
        : lineMaxBytes;
      if (held.length > maxBytes) return lineTooLong;
      this.#searchedBytes = held.length;
      this.#neededBytes = held.length + 1;
      return null;
    }
    const line = held.toString('latin1', 0, held[end - 1] === carriageReturn ? end - 1 : end);
    this.#take(held, end + 1);
    const parsed = parseLine(line);
    if (parsed.kind === 'skip') return this.#skip(parsed.refusal, parsed.dataBytes);
    if (parsed.kind !== 'storage-head') return parsed;
    const { head, dataBytes } = parsed;
    if (dataBytes > this.valueMaxBytes) return this.#skip(tooLarge(head), dataBytes);
    this.#awaiting = parsed;
    this.#neededBytes = dataBytes + 2;
    return null;
  }

  #readData(held: Buffer, { head, dataBytes }: AwaitedData): Command {
    const data = held.subarray(0, dataBytes);
    const isComplete = held[dataBytes] === carriageReturn && held[dataBytes + 1] === lineFeed;
    this.#awaiting = null;
    this.#take(held, dataBytes + 2);
    return isComplete ? { ...head, data } : refused('CLIENT_ERROR bad data chunk', isSilent(head));
  }

  /** Skips the data of a refused command, and the end of its line. */
  #skip(refusal: RefusedCommand, dataBytes: number): RefusedCommand {
    const held = this.#joined();
    const skipped = Math.min(dataBytes + 2, held.length);
    this.#take(held, skipped);
    this.#skippedBytes = dataBytes + 2 - skipped;
    return refusal;
  }

  #joined(): Buffer {
    const [first] = this.#pieces;
    if (first !== undefined && this.#pieces.length === 1) return first;
    const joined = Buffer.concat(this.#pieces, this.#heldBytes);
    this.#pieces = [joined];
    return joined;
  }

  #take(held: Buffer, count: number): void {
    this.#pieces = count === held.length ? [] : [held.subarray(count)];
    this.#heldBytes = held.length - count;
    this.#neededBytes = 1;
    this.#searchedBytes = 0;
  }
}

function tooLarge(head: StorageHead): RefusedCommand {
  const refusal = refused('SERVER_ERROR object too large for cache', isSilent(head));
  return { ...refusal, outdatedKey: keyReplacedBy(head) };
}

function keyReplacedBy({ mode, cas, key }: StorageHead): string | null {
  return mode === 'set' && cas === null ? key : null;
}

function isSilent({ reply }: StorageHead): boolean {
  return reply.style === 'text' && reply.isSilent;
}
