import type { RequestId } from '@quorate/protocol';
import { Reader } from '../reads/reader.ts';
import { StoreError } from '../store-error.ts';

/** Tells which commands have a client that waits for the answer. */
export interface AnswerReceiver {
  awaits(requestId: RequestId | null): boolean;
}

/**
 * Decides how much of a command's answer is built. All members execute the command, also after a restart, but only one
 * of them has a client that waits. The limits of the reader apply to that client's answer.
 *
 * The answer to a command of a client session is built on every member as long as it is small enough to be kept.
 */
export class CommandAnswer {
  readonly reader: Reader;
  readonly #heldBeforeBytes: number;
  readonly #keptMaxBytes: number;
  /** Reads the answer that the client session keeps, with the same limit on every member. Null until needed. */
  #keeper: Reader | null = null;
  #isKept: boolean;
  #isBuilt: boolean;
  #isLost = false;

  /** `keptMaxBytes` limits the data of an answer that the client session keeps. It is 0 if no answer is kept. */
  constructor(reader: Reader, isAwaited: boolean, keptMaxBytes: number) {
    this.reader = reader;
    this.#heldBeforeBytes = reader.heldBytes;
    this.#isBuilt = isAwaited;
    this.#keptMaxBytes = keptMaxBytes;
    this.#isKept = keptMaxBytes > 0;
  }

  /** True if the command was executed, but its answer was too large. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** True if the whole answer is small enough to be kept. */
  get isKept(): boolean {
    return this.#isKept;
  }

  /** The memory for the data in a kept answer. */
  get keptBytes(): number {
    return this.#keeper?.heldBytes ?? 0;
  }

  /** Builds a part of the answer if it is kept or a client waits for it, and returns `without` otherwise. */
  part<Part>(without: Part, build: (reader: Reader) => Part): Part {
    if (this.#isKept) {
      this.#keeper ??= Reader.live(this.reader.map, this.#keptMaxBytes);
      const part = buildWithin(this.#keeper, build);
      if (part !== null) return part.built;
      this.#isKept = false;
    }
    if (!this.#isBuilt) return without;
    const part = buildWithin(this.reader, build);
    if (part !== null) return part.built;
    this.#isBuilt = false;
    this.#isLost = true;
    this.reader.release(this.reader.heldBytes - this.#heldBeforeBytes);
    return without;
  }
}

/** Returns null if the part exceeds the reader's limit. */
function buildWithin<Part>(reader: Reader, build: (reader: Reader) => Part): { readonly built: Part } | null {
  try {
    return { built: build(reader) };
  } catch (error) {
    if (error instanceof StoreError && error.code === 'answer-too-large') return null;
    throw error;
  }
}

/** The default: all answers are wanted. */
export const everyone: AnswerReceiver = { awaits: () => true };
