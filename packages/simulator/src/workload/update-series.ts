import assert from 'node:assert/strict';
import { QuorateError } from '@quorate/client';
import { outcomeOf, type Program } from './programs.ts';

const seriesEveryMs = 2_000;

/** Programs that add to one number in loops of `update`. They begin together, so that their commits reserve turns. */
export class UpdateSeries {
  /** The values of the updates that have resolved. */
  readonly #results = new Set<number>();
  #highest = 0;
  /** The number of updates that may have committed. */
  #possible = 0;

  /** Returns right after an update, so that its process may die with a reserved place. */
  async run(program: Program): Promise<void> {
    const { kernel, process, random } = program;
    do {
      await process.sleep(seriesEveryMs - (Math.floor(kernel.nowUs / 1000) % seriesEveryMs));
      for (let left = random.pick([2, 5, 8]); left > 0; left -= 1) await this.#update(program);
    } while (random.chance(0.8));
  }

  async #update({ name, client }: Program): Promise<void> {
    const before = this.#highest;
    let written = 0;
    this.#possible += 1;
    const outcome = await outcomeOf(
      client.values<number>('typed/').update('series', (old = 0) => {
        assert(old >= before, `an update of ${name} read ${old} after ${before} was acknowledged`);
        assert(old < this.#possible, `${this.#possible - 1} updates have counted to ${old}`);
        written = old + 1;
        return written;
      }),
    );
    if (outcome instanceof QuorateError) {
      if (outcome.outcome === 'none') this.#possible -= 1;
      return;
    }
    assert(!this.#results.has(written), `two updates have written ${written}`);
    this.#results.add(written);
    this.#highest = Math.max(this.#highest, written);
  }
}
