import type { RandomStream } from '@quorate/raft/testing';

/** A factor between 0.5 and 1.5 for the latency of a link. It lasts for a while, so many messages in a row are slow or quick. */
export class Wander {
  readonly #everyUs: number;
  readonly #random: RandomStream;
  #factor = 1;
  #untilUs = 0;

  constructor(everyUs: number, random: RandomStream) {
    this.#everyUs = everyUs;
    this.#random = random;
  }

  factorAt(nowUs: number): number {
    if (nowUs >= this.#untilUs) {
      this.#factor = 0.5 + this.#random.fraction();
      this.#untilUs = nowUs + this.#everyUs;
    }
    return this.#factor;
  }
}
