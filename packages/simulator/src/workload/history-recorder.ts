import type { Answer, Call, CallRecord, CompleteWrite } from './call.ts';

/** Called with each acknowledged write. */
export type AcknowledgedWrite = { readonly client: number; readonly call: Call; readonly answer: Answer };

/** A call without an outcome yet. A write gets its `writeId` when it is sent. */
export type OpenCall = Pick<CallRecord, 'client' | 'call' | 'invoke'> & { writeId: string | null };

/** Records the calls of all clients of a run, with a clock that counts invocations and returns. */
export class HistoryRecorder {
  readonly #ended: CallRecord[] = [];
  readonly #open = new Set<OpenCall>();
  /** The one-round-trip writes that are complete. */
  readonly completeWrites: CompleteWrite[] = [];
  readonly #acknowledge: (write: AcknowledgedWrite) => void;
  #now = 0;
  #answeredCount = 0;
  #unknownCount = 0;
  #failedCount = 0;

  /** `acknowledge` is called for each answer to a command, including refusals. */
  constructor(acknowledge: (write: AcknowledgedWrite) => void) {
    this.#acknowledge = acknowledge;
  }

  /** The history so far. Unfinished calls have an unknown outcome, because they may have taken effect. */
  get records(): readonly CallRecord[] {
    return [...this.#ended, ...[...this.#open].flatMap(withoutAnswer)];
  }

  /** The number of finished calls in the history. */
  get count(): number {
    return this.#ended.length;
  }

  get counts(): { readonly answered: number; readonly unknown: number; readonly failed: number } {
    return {
      answered: this.#answeredCount,
      unknown: this.#unknownCount + this.#open.size,
      failed: this.#failedCount,
    };
  }

  /** Advances the clock. */
  tick(): number {
    this.#now += 1;
    return this.#now;
  }

  /** Starts a call. One of the three following methods must end it. */
  invoked(client: number, call: Call): OpenCall {
    const open: OpenCall = { client, call, invoke: this.tick(), writeId: null };
    this.#open.add(open);
    return open;
  }

  answered(open: OpenCall, answer: Answer): void {
    this.#open.delete(open);
    this.#answeredCount += 1;
    this.#ended.push({ ...open, return: this.tick(), answer });
    const { client, call } = open;
    if (call.kind === 'command') {
      this.#acknowledge({ client, call, answer });
    }
  }

  /** The write is complete, but its client does not know its revision. */
  complete(open: OpenCall, key: string): void {
    const { client, invoke, writeId } = open;
    if (writeId !== null) this.completeWrites.push({ client, key, writeId, invoke, complete: this.tick() });
    this.#open.delete(open);
    this.#answeredCount += 1;
    this.#ended.push(...withoutAnswer(open));
  }

  unknown(open: OpenCall): void {
    this.#open.delete(open);
    this.#unknownCount += 1;
    this.#ended.push(...withoutAnswer(open));
  }

  /** Drops a call that had no effect. If it had one nevertheless, the history of other calls is not linearizable. */
  failed(open: OpenCall): void {
    this.#open.delete(open);
    this.#failedCount += 1;
  }
}

/** A read without an answer proves nothing, so only commands are kept. */
function withoutAnswer(open: OpenCall): CallRecord[] {
  return open.call.kind === 'command' ? [{ ...open, return: null, answer: null }] : [];
}
