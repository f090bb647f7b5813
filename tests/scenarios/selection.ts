import { parseArgs } from 'node:util';
import { type Mode, modes, type Scenario, scenarios } from './scenarios.ts';

export type Selection = { readonly scenarios: readonly Scenario[]; readonly modes: readonly Mode[] };

export const help = `Usage: npm run scenarios -- [SCENARIO...] [--replication MODE]

Runs the classic scenarios of Raft on real processes, and tells what happens. Give the names or
numbers of some scenarios to run only these.

${scenarios.map(({ number, name, title }) => `  ${String(number).padStart(2)}  ${name.padEnd(16)}${title}`).join('\n')}

Options:
  --replication MODE  ${modes.join(', ')} or all (default: ${modes[0]})
  -h, --help          prints this text

The exit code is 1 if a scenario fails, and 2 if an argument is wrong.`;

/** Reads the command line. Throws an error for the user if an argument is wrong. */
export function parseSelection(args: readonly string[]): Selection | 'help' {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { replication: { type: 'string', default: modes[0] }, help: { type: 'boolean', short: 'h' } },
  });
  if (values.help === true) return 'help';
  const chosenModes = modes.filter((mode) => values.replication === 'all' || values.replication === mode);
  if (chosenModes.length === 0)
    throw new Error(`there is no mode "${values.replication}": use ${modes.join(', ')} or all`);
  const chosen = positionals.length === 0 ? scenarios : [...new Set(positionals.map(scenarioNamed))];
  return { scenarios: chosen, modes: chosenModes };
}

function scenarioNamed(word: string): Scenario {
  const found = scenarios.find(({ number, name }) => word === name || word === String(number));
  if (found !== undefined) return found;
  const names = scenarios.map(({ name }) => name).join(', ');
  throw new Error(
    `there is no scenario "${word}": use a number from 1 to ${scenarios.length}, or one of ${names}`,
  );
}
