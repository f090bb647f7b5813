/** A read with an answer larger than this must wait until no other read has such an answer, in bytes. */
const smallMaxBytes = 4 * 1024 * 1024;

/** A read in progress, and the size of its answer so far. */
export type Holder = { readonly heldBytes: number };

/**
 * Limits the memory of answers that are read in slices. Small answers are read at the same time. Large ones are read
 * one after the other, so that many of them need no more memory than one.
 */
export class AnswerMemory {
  readonly #sharedMaxBytes: number;
  #heldBytes = 0;
  #largest: Holder | null = null;

  /** While all answers together are larger than `sharedMaxBytes`, every read waits like a large one. */
  constructor(sharedMaxBytes: number) {
    this.#sharedMaxBytes = sharedMaxBytes;
  }

  /** Notes that an answer has grown, or shrunk if `bytes` is negative. */
  add(bytes: number): void {
    this.#heldBytes += bytes;
  }

  /** Whether the answers, apart from the one that is allowed to be large, exceed their shared limit. */
  get isFull(): boolean {
    return this.#heldBytes - (this.#largest?.heldBytes ?? 0) > this.#sharedMaxBytes;
  }

  /** Whether a read may continue now. */
  hasRoomFor(holder: Holder): boolean {
    const isSmall = holder.heldBytes <= smallMaxBytes && this.#heldBytes <= this.#sharedMaxBytes;
    if (isSmall) return true;
    this.#largest ??= holder;
    return this.#largest === holder;
  }

  /** Notes that a read has ended. */
  leave(holder: Holder): void {
    this.#heldBytes -= holder.heldBytes;
    if (this.#largest === holder) this.#largest = null;
  }
}
