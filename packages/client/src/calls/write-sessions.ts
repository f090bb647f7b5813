import type { SessionStamp } from '@quorate/protocol';
import type { Random } from '../clock.ts';

/**
 * How far a write may be ahead of the first one without an answer. The cluster keeps the answers of twice as many.
 * After that, the client begins another session.
 */
const windowMax = 8_192;

type Session = {
  readonly id: bigint;
  nextSequence: number;
  /** The sequences of the writes that got their answers before an earlier one. Most get them in order. */
  readonly answeredEarly: Set<number>;
  /** The first write without an answer, or `nextSequence`. */
  firstIncomplete: number;
  /** Called when all writes so far have their answers. */
  readonly drained: () => void;
};

/**
 * Numbers the writes of a client in its session, by which the cluster recognizes repetitions. `SessionOpener` opens the
 * sessions, and `Caller` closes them.
 */
export class WriteSessions {
  readonly #random: Random;
  readonly #ended: (session: bigint) => void;
  #current: Session | null = null;

  /** `ended` is called with a session that the client will not use any more. */
  constructor(random: Random, ended: (session: bigint) => void) {
    this.#random = random;
    this.#ended = ended;
  }

  /** Called when the cluster has opened a session. */
  opened(id: bigint): void {
    const drained = (): void => {
      if (this.#current?.id !== id) this.#ended(id);
    };
    this.#current = { id, nextSequence: 1, answeredEarly: new Set(), firstIncomplete: 1, drained };
  }

  /** Called when the cluster does not know the session any more. */
  lost(id: bigint): void {
    if (this.#current?.id === id) this.#current = null;
  }

  /** Gives the next write its place. Returns null if a session must be opened first. */
  next(): WritePlace | null {
    const session = this.#current;
    if (session === null) return null;
    const sequence = session.nextSequence;
    session.nextSequence += 1;
    if (sequence - session.firstIncomplete >= windowMax) this.#current = null;
    // A nonce has 31 bits, because V8 needs an object for a larger number.
    return new WritePlace(session, sequence, Math.floor(this.#random() * 2 ** 31));
  }

  /** Begins no more writes. Calls `ended` at once, or after the last write that has no answer yet. */
  leave(): void {
    const session = this.#current;
    this.#current = null;
    if (session !== null && session.firstIncomplete === session.nextSequence) this.#ended(session.id);
  }
}

/** The place of one write in a session. All attempts to send the write have the same. */
export class WritePlace {
  readonly #session: Session;
  readonly sequence: number;
  readonly nonce: number;

  constructor(session: Session, sequence: number, nonce: number) {
    this.#session = session;
    this.sequence = sequence;
    this.nonce = nonce;
  }

  get session(): bigint {
    return this.#session.id;
  }

  /** What an attempt must send. */
  stamp(): SessionStamp {
    return new Stamp(this.#session, this.sequence, this.nonce);
  }

  /** Called once, when the write has its answer or is given up. The cluster then refuses late attempts. */
  release(): void {
    const session = this.#session;
    if (this.sequence !== session.firstIncomplete) {
      session.answeredEarly.add(this.sequence);
      return;
    }
    do session.firstIncomplete += 1;
    while (session.answeredEarly.delete(session.firstIncomplete));
    if (session.firstIncomplete === session.nextSequence) session.drained();
  }
}

/** A class, because it waits for an answer: see `PreparedCall`. */
class Stamp implements SessionStamp {
  readonly session: bigint;
  readonly sequence: number;
  readonly firstIncomplete: number;
  readonly nonce: number;

  constructor({ id, firstIncomplete }: Session, sequence: number, nonce: number) {
    this.session = id;
    this.sequence = sequence;
    this.firstIncomplete = firstIncomplete;
    this.nonce = nonce;
  }
}
