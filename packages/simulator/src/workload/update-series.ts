import assert from 'node:assert/strict';
import { QuorateError } from '@quorate/client';
import { outcomeOf, type Program } from './programs.ts';

const seriesEveryMs = 2_000;
const key = 'typed/series';

/** Programs that add to one number in loops of `update`. They begin together, so that their commits reserve turns. */
export class UpdateSeries {
  /** The values of the updates and increments that have resolved. */
  readonly #results = new Set<number>();
  #highest = 0;
  /** The number of those that may have committed. */
  #possible = 0;

  /** Returns right after an update, so that its process may die with a reserved place. */
  async run(program: Program): Promise<void> {
    const { random } = program;
    do {
      await untilNextSeries(program);
      for (let left = random.pick([2, 5, 8]); left > 0; left -= 1) await this.#update(program);
    } while (random.chance(0.8));
  }

  /** An increment takes no turn, so it can come between a commit and the read for which that has reserved a place. */
  async runPlainWriter(program: Program): Promise<void> {
    const { client, process, random } = program;
    do {
      await untilNextSeries(program);
      for (let left = random.pick([0, 10, 30]); left > 0; left -= 1) {
        await process.sleep(random.integer(10));
        this.#possible += 1;
        this.#note(await outcomeOf(client.increment(key)));
      }
    } while (random.chance(0.8));
  }

  async #update({ name, client }: Program): Promise<void> {
    const before = this.#highest;
    let written = 0;
    this.#possible += 1;
    const outcome = await outcomeOf(
      client.values<number>('').update(key, (old = 0) => {
        assert(old >= before, `an update of ${name} read ${old} after ${before} was acknowledged`);
        assert(old < this.#possible, `${this.#possible - 1} calls have counted to ${old}`);
        written = old + 1;
        return written;
      }),
    );
    this.#note(outcome instanceof QuorateError ? outcome : written);
  }

  #note(written: number | QuorateError): void {
    if (written instanceof QuorateError) {
      if (written.outcome === 'none') this.#possible -= 1;
      return;
    }
    assert(!this.#results.has(written), `two calls have written ${written}`);
    this.#results.add(written);
    this.#highest = Math.max(this.#highest, written);
  }
}

async function untilNextSeries({ kernel, process }: Program): Promise<void> {
  await process.sleep(seriesEveryMs - (Math.floor(kernel.nowUs / 1000) % seriesEveryMs));
}
