import type { Answer } from './kept-answer.ts';

const none: readonly Answer[] = [];

/**
 * The answers of a client session. A Map would serve as well, but V8 links each table that a Map has outgrown to the next one.
 * Such tables are garbage that keeps all later answers alive until the next full collection.
 */
export class AnswerList {
  readonly #answers: Answer[] = [];

  /** In the order of their sequence numbers. */
  get all(): readonly Answer[] {
    return this.#answers;
  }

  /** The highest sequence number, or 0. */
  get lastSequence(): number {
    return this.#answers.at(-1)?.sequence ?? 0;
  }

  get(sequence: number): Answer | undefined {
    const answer = this.#answers[this.#indexOf(sequence)];
    return answer?.sequence === sequence ? answer : undefined;
  }

  /** Adds an answer, whose sequence number must be new. */
  add(answer: Answer): void {
    const index = this.#indexOf(answer.sequence);
    if (index === this.#answers.length) this.#answers.push(answer);
    else this.#answers.splice(index, 0, answer);
  }

  /** Removes and returns the answers with earlier sequence numbers. */
  takeBefore(sequence: number): readonly Answer[] {
    const [first] = this.#answers;
    if (first === undefined || first.sequence >= sequence) return none;
    return this.#answers.splice(0, this.#indexOf(sequence));
  }

  /** The index of the first answer with this sequence number or a later one. */
  #indexOf(sequence: number): number {
    let end = this.#answers.length;
    // Most writes arrive in their order.
    if (end === 0 || (this.#answers[end - 1] as Answer).sequence < sequence) return end;
    let start = 0;
    while (start < end) {
      const middle = (start + end) >>> 1;
      if ((this.#answers[middle] as Answer).sequence < sequence) start = middle + 1;
      else end = middle;
    }
    return start;
  }
}
