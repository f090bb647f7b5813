import { Command } from 'commander';
import { ProgressBar } from '../command/progress-bar.ts';
import { arrivalRules } from './arrival-rules.ts';
import { arrivalBounds, type Bounds, boundsPresets, longBoundsPresets } from './bounds.ts';
import type { OrderRules } from './order-rules.ts';
import { search, type SearchReport } from './search.ts';
import { tellStory } from './story.ts';
import { timestampRules } from './timestamp-rules.ts';

type Options = { readonly long?: true; readonly json?: true };

const command = new Command('model-check writes')
  .description(
    'Searches every order of events around one-round-trip writes, within bounds. First it shows why the order of ' +
      'arrival is not enough, then it looks for a violation of the rules that Quorate uses.',
  )
  .option('--long', 'search further, which takes minutes')
  .option('--json', 'print one JSON object for each search');
command.parse();
process.exitCode = run(command.opts<Options>());

function run({ long, json }: Options): 0 | 1 {
  const presets = { ...boundsPresets, ...(long === true ? longBoundsPresets : {}) };
  report('order of arrival', arrivalBounds, arrivalRules, json === true);
  for (const [name, bounds] of Object.entries(presets)) {
    const { violation } = report(name, bounds, timestampRules, json === true);
    if (violation !== null) return 1;
  }
  return 0;
}

function report(name: string, bounds: Bounds, rules: OrderRules, json: boolean): SearchReport {
  const startedMs = performance.now();
  const bar = new ProgressBar(process.stderr, () => 0);
  const result = search(bounds, rules, (states) => {
    bar.update([`${name}: ${states} states`], performance.now() - startedMs);
  });
  bar.clear();
  const { states, violation } = result;
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
  const story = violation === null ? null : tellStory(violation);
  const text = [
    `${name}: ${story === null ? 'no violation' : 'VIOLATION'}, ${states.toLocaleString('en-US')} states, ${seconds} s`,
    `  ${describeBounds(bounds)}`,
    ...(story === null ? [] : [story]),
  ].join('\n');
  process.stdout.write(json ? `${JSON.stringify({ name, bounds, states, story })}\n` : `${text}\n`);
  return result;
}

function describeBounds({ voters, timestamps, elections, ordering, events }: Bounds): string {
  const leaders = elections === 0 ? 'one change of leaders' : `${elections + 1} changes of leaders`;
  const log = ordering ? 'with the Raft log' : 'without the Raft log';
  const end = events === Infinity ? 'to the end' : `up to ${events} events`;
  return `${voters} voters, writes with the timestamps ${timestamps.join(' ')}, ${leaders}, ${log}, ${end}`;
}
