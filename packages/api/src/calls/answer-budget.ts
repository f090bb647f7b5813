import { type Clock, LoadShedder } from '@quorate/replica';
import { replicaFailure } from '../errors/error-table.ts';

/** After this many bytes of responses, further responses wait for the next iteration of the event loop. */
const iterationMaxBytes = 4 * 1024 * 1024;

/**
 * Limits the bytes of the responses that are built in one iteration of the event loop. One read index can wake
 * thousands of reads, and one write thousands of watch streams. Each makes its own copy of a large value, and without a
 * limit all copies would exist before a front has sent or refused the first. Each call and each stream waits for its
 * response, so their pools bound the queue.
 */
export class AnswerBudget {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  readonly #load: LoadShedder;
  #bytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#load = new LoadShedder(clock);
  }

  /**
   * Calls `make` at once if this iteration has budget left, and otherwise queues it. Throws `overloaded` if the wait in
   * the queue would miss the deadline.
   */
  run<Answer>(
    make: () => Answer,
    bytesOf: (answer: Answer) => number,
    deadlineMs = Infinity,
  ): Answer | Promise<Answer> {
    if (this.#bytes < iterationMaxBytes) return this.#make(make, bytesOf);
    if (this.#load.refuses(deadlineMs)) throw replicaFailure('overloaded');
    const ticket = this.#load.enter();
    return new Promise((resolve) => {
      const makeNow = async (): Promise<Answer> => this.#make(make, bytesOf);
      this.#waiting.push(() => {
        resolve(makeNow());
        this.#load.serve(ticket);
      });
    });
  }

  #make<Answer>(make: () => Answer, bytesOf: (answer: Answer) => number): Answer {
    const answer = make();
    this.#bytes += bytesOf(answer);
    if (this.#bytes >= iterationMaxBytes) this.#clock.defer(() => this.#beginIteration());
    return answer;
  }

  #beginIteration(): void {
    this.#bytes = 0;
    let count = 0;
    while (count < this.#waiting.length && this.#bytes < iterationMaxBytes) this.#waiting[count++]?.();
    this.#waiting.splice(0, count);
  }
}
