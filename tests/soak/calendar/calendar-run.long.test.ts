import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorateArguments } from '../../system/harness/command.ts';
import { plotLife } from './age-plot.ts';
import { compareAges } from './age-verdict.ts';
import { runCalendar } from './calendar-run.ts';

test('under a fast calendar the service gets right answers, and its keys expire across a kill', async () => {
  const visitors = 50;
  // Starts from the sources take most of the time.
  const finalStarts = process.env['QUORATE_TEST_SHORT'] === undefined ? 1 : 0;
  const lives = await runCalendar(
    {
      members: 1,
      engine: 'sqlite',
      command: quorateArguments,
      weeks: 2,
      daysPerWeek: 2,
      visitors,
      finalStarts,
      keep: false,
    },
    () => undefined,
  );
  const [old, young] = [lives.old.steps.at(-1), lives.young.steps.at(-1)];
  assert(old !== undefined && young !== undefined);
  assert(old.revision > lives.old.steps.length * visitors * 55);
  // Without expiry there would be twice as many. The records of jobs have not reached their limit yet.
  assert(old.keys < young.keys * 1.5, `${old.keys} keys after four days, and ${young.keys} after two`);
  const costs = compareAges(lives).filter(({ measure }) => finalStarts > 0 || !measure.startsWith('Start'));
  for (const cost of costs) assert(cost.old > 0 && cost.young > 0, `${cost.measure} is measured`);
  assert.doesNotMatch(plotLife(lives.old), /NaN|Infinity/);
});
