import assert from 'node:assert/strict';
import { test } from 'node:test';
import { boundsPresets } from './bounds.ts';
import { search } from './search.ts';
import { tellStory } from './story.ts';
import { timestampRules } from './timestamp-rules.ts';

/** `.ci/run` has time only for a short version. */
const events = process.env['QUORATE_TEST_SHORT'] === undefined ? 9 : 8;

test('the order of timestamps is safe for longer under several leaders', () => {
  const { violation } = search({ ...boundsPresets.leaders, events }, timestampRules);
  assert(violation === null, violation === null ? '' : tellStory(violation));
});
