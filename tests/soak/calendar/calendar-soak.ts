import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describeMachine } from '@quorate/bench';
import { checkoutCommit } from '@quorate/simulator';
import { table } from '../../../benchmarks/src/table.ts';
import { root } from '../../../release/root-package.ts';
import { buildCommand } from '../../runner/built-command.ts';
import { plotLife } from './age-plot.ts';
import { compareAges, ratioMax } from './age-verdict.ts';
import { type CalendarPlan, describeLife, runCalendar } from './calendar-run.ts';

export type CalendarOptions = { readonly plan: Omit<CalendarPlan, 'command'>; readonly svg: string };

/** Runs the fast calendar with the built command, prints the verdict, and returns the exit code. */
export async function soakByCalendar({ plan, svg }: CalendarOptions, isJson: boolean): Promise<0 | 1> {
  const tell = (line: string): void =>
    console.error(`${(performance.now() / 60_000).toFixed(1)} min: ${line}`);
  await writeFile(svg, '', { flag: 'a' }); // Find a wrong path before the run, which takes long.
  const commit = checkoutCommit();
  // From here, the built command finds its optional dependencies.
  const cache = join(root, 'node_modules/.cache');
  await mkdir(cache, { recursive: true });
  await using build = await mkdtempDisposable(join(cache, 'soak-'));
  const lives = await runCalendar({ ...plan, command: [await buildCommand(build.path)] }, tell);
  await writeFile(svg, plotLife(lives.old));
  tell(`The plot is in ${svg}.`);

  const comparisons = compareAges(lives);
  const aged = comparisons.filter(({ hasAged }) => hasAged);
  const { cores, cpu, node } = describeMachine();
  const text = [
    `Commit ${commit}, ${cores} x ${cpu} with Node.js ${node}: ${describeLife(lives.old)}.`,
    table(
      ['MEASURE', 'WEEK 1', `WEEK ${plan.weeks}`, 'RATIO'],
      comparisons.map(({ measure, young, old }) => [
        measure,
        young.toFixed(0),
        old.toFixed(0),
        (old / young).toFixed(2),
      ]),
    ),
    ...aged.map(({ measure }) => `VIOLATED: more than ${ratioMax} times the first week: ${measure}`),
  ];
  const output = isJson ? JSON.stringify({ commit, plan, comparisons, ...lives }) : text.join('\n');
  // The process exits next, which would cut off what a pipe has not taken yet.
  await new Promise((resolve) => process.stdout.write(`${output}\n`, resolve));
  return aged.length === 0 ? 0 : 1;
}
