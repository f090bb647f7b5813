import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { arrivalRules } from './arrival-rules.ts';
import { arrivalBounds, boundsPresets } from './bounds.ts';
import type { OrderRules } from './order-rules.ts';
import { search } from './search.ts';
import { tellStory } from './story.ts';
import { timestampRules } from './timestamp-rules.ts';
import { namesOf } from './write.ts';

describe('the order of timestamps is safe', () => {
  for (const [name, bounds] of Object.entries(boundsPresets)) {
    test(name, () => {
      const { states, violation } = search(bounds, timestampRules);
      assert(violation === null, violation === null ? '' : tellStory(violation));
      assert(states > 500, 'fewer states than there must be');
    });
  }
});

describe('the order of arrival', () => {
  test('is enough with three voters', () => {
    assert.equal(search({ ...arrivalBounds, voters: 3 }, arrivalRules).violation, null);
  });

  test('is not enough with five voters, as the documentation tells', () => {
    const { violation } = search(arrivalBounds, arrivalRules);
    assert(violation !== null);
    const story = tellStory(violation);
    const page = readFileSync(join(import.meta.dirname, '../../../../docs/internals/nilext.md'), 'utf8');
    assert(page.includes(story), `the page must have this story: ${story}`);
  });

  // The messages arrive so that each member has the beginning of one of these logs. That keeps the search short.
  const logs = ['a c', 'b a', 'c b'];
  for (const order of ['a b c', 'a c b', 'b a c', 'b c a', 'c a b', 'c b a']) {
    test(`cannot be repaired: "${order}" is wrong for the logs "${logs.join('", "')}"`, () => {
      const rules: OrderRules = {
        treatsWritesAlike: false,
        accepts: (pending, write) => logs.some((log) => log.startsWith(namesOf([...pending, write]))),
        recover: (found) => {
          const writes = order
            .split(' ')
            .flatMap((name) => found.flat().find((write) => write.name === name) ?? []);
          const isKnown = logs.join() === found.map(namesOf).sort().join();
          return isKnown ? { type: 'ordered', writes } : { type: 'cycle', writes: [], reasons: [] };
        },
      };
      const { violation } = search(arrivalBounds, rules);
      assert.match(violation?.reason ?? '', /was complete before . started, but . comes first/);
    });
  }
});
