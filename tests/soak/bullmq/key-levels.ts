import assert from 'node:assert/strict';
import type { QuorateClient } from 'quorate';
import { findTrend, type Observation } from '../samples/trend.ts';
import { Check } from '../shared/check.ts';
import { eventsKept, queueNames } from './workload.ts';

/** A queue trims its events by chance, once in 1,000. It goes this many without trimming once in three million times. */
const untrimmedEventsMax = 15_000;
/** Thousands of these keys stand still or come in bursts, and would hide a trend of the others. The check for leftovers finds their leaks. */
const largeLoadKey = /^bullmq\/bull:(?:busy|reports|backlog)\/(?!clients\/)/;

/** Samples the number of live keys. Those of events rise and fall slowly and at random, so they get a bound and no trend. */
export class KeyLevels {
  readonly #client: QuorateClient;
  readonly #life: Observation[] = [];
  readonly #events = new Check('the stored events of each queue are bounded', 'samples');

  constructor(client: QuorateClient) {
    this.#client = client;
  }

  async sample(): Promise<void> {
    // One page, because a compaction could come between two.
    const { items, more } = await this.#client.rangePage({ prefix: '' }, { keysOnly: true });
    assert.ok(!more, 'the keys do not fit into one page');
    const keys = items.map((entry) => entry.keyText());
    this.#life.push({
      seconds: process.uptime(),
      value: keys.filter((key) => !key.includes('/events/') && !largeLoadKey.test(key)).length,
    });
    for (const queue of queueNames) {
      // A key's name ends with the number of its events. A worker's commit without events counts as one.
      const count = keys
        .filter((key) => key.startsWith(`bullmq/bull:${queue}/events/`))
        .reduce((sum, key) => sum + Math.max(1, Number(key.split('-').at(-1))), 0);
      this.#events.observe(
        count > eventsKept[queue] + untrimmedEventsMax ? `${queue} has ${count} events` : null,
      );
    }
  }

  checks(): readonly Check[] {
    const trend = findTrend(this.#life, 0);
    const figures =
      trend === null
        ? ''
        : `, median ${trend.level}, trend ${(trend.growth * 100).toFixed(1)} % in the second half`;
    const check = new Check('the number of other live keys is level', `samples${figures}`);
    if (trend === null) return [this.#events, check.observe('there are too few samples', this.#life.length)];
    return [this.#events, check.observe(trend.isGrowing ? 'it keeps growing' : null, this.#life.length)];
  }
}
