import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runInThread } from '../run/testing/run-in-thread.ts';
import { scenarios } from './scenarios.ts';

const isShort = process.env['QUORATE_TEST_SHORT'] !== undefined;

describe('the scenarios violate nothing', () => {
  for (const [index, { name, plan, signs }] of scenarios.entries()) {
    // A seed selects the mode, so neighbours begin with different ones. The short form ends when it has seen every sign.
    const seeds = [0, 1, 2].map((step) => 1 + ((index + step) % 3));
    test(name, async () => {
      const seen = new Set<RegExp>();
      for (const seed of seeds) {
        const { violation, trace } = await runInThread(plan(seed), 'detail');
        const replay = `npm run simulate -- --scenario ${name} --start ${seed} --seeds 1 --trace`;
        assert.equal(violation, null, `${violation?.property}: ${violation?.explanation}\n${replay}`);
        for (const sign of signs) {
          if (trace.some((line) => sign.test(line))) {
            seen.add(sign);
          }
        }
        if (isShort && seen.size === signs.length) break;
      }
      assert.deepEqual(
        signs.filter((sign) => !seen.has(sign)),
        [],
        'the situation did not arise',
      );
    });
  }
});
