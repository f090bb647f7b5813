import type { SessionStamp } from '@quorate/protocol';

/**
 * How far a write may be ahead of the first unanswered write. The cluster keeps the answers of twice as many writes.
 */
const windowMax = 8_192;

/** Numbers the writes of a client, so that the cluster recognizes duplicates, and knows which answers it may forget. */
export class ClientSession {
  readonly id: bigint;
  /** The first write without an answer, or the next write. */
  firstIncomplete = 1;
  #nextSequence = 1;
  /** The sequence numbers of the writes that were answered out of order. Most writes are answered in order. */
  readonly #answeredEarly = new Set<number>();
  #drained: (() => void) | null = null;

  constructor(id: bigint) {
    this.id = id;
  }

  /** Whether the next write needs a new client session. */
  get isFull(): boolean {
    return this.#nextSequence - this.firstIncomplete > windowMax;
  }

  /** `random` is in [0, 1). */
  next(random: number): WriteId {
    // A nonce has 31 bits, because V8 allocates a larger number on the heap.
    return new WriteId(this, this.#nextSequence++, Math.floor(random * 2 ** 31));
  }

  /** Called once for each write, when it has its answer or is given up. The cluster then refuses late attempts. */
  release(sequence: number): void {
    if (sequence !== this.firstIncomplete) {
      this.#answeredEarly.add(sequence);
      return;
    }
    do this.firstIncomplete += 1;
    while (this.#answeredEarly.delete(this.firstIncomplete));
    if (this.firstIncomplete === this.#nextSequence) this.#drained?.();
  }

  /** Declares that no more writes follow. Calls `drained` at once, or after the last write that has no answer yet. */
  leave(drained: () => void): void {
    if (this.firstIncomplete === this.#nextSequence) drained();
    else this.#drained = drained;
  }
}

/** Identifies one write to the cluster. All attempts to send the write have the same id. */
export class WriteId {
  readonly session: ClientSession;
  readonly sequence: number;
  readonly nonce: number;

  constructor(session: ClientSession, sequence: number, nonce: number) {
    this.session = session;
    this.sequence = sequence;
    this.nonce = nonce;
  }

  /** What an attempt must send. */
  stamp(predecessors?: number[]): SessionStamp {
    return new Stamp(this, predecessors);
  }

  release(): void {
    this.session.release(this.sequence);
  }
}

/** A class, because it waits for an answer: see `PreparedCall`. */
class Stamp implements SessionStamp {
  readonly session: bigint;
  readonly sequence: number;
  readonly firstIncomplete: number;
  readonly nonce: number;
  declare readonly predecessors?: { sequences: number[] };

  constructor({ session, sequence, nonce }: WriteId, sequences: number[] | undefined) {
    this.session = session.id;
    this.sequence = sequence;
    this.firstIncomplete = session.firstIncomplete;
    this.nonce = nonce;
    if (sequences !== undefined) this.predecessors = { sequences };
  }
}
