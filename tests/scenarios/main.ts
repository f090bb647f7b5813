// `npm run scenarios`: runs the system tests of Raft's classic scenarios, and prints their steps.
import { constants } from 'node:os';
import { runScenarios } from './run-scenarios.ts';
import { help, parseSelection, type Selection } from './selection.ts';

async function main(): Promise<number> {
  // Without "--" before it, npm takes the option for its own, and passes it on as a variable.
  if (process.env['npm_config_replication'] !== undefined) {
    console.error('scenarios: write "--" before the option, as in "npm run scenarios -- --replication all"');
    return 2;
  }
  let selection: Selection | 'help';
  try {
    selection = parseSelection(process.argv.slice(2));
  } catch (error) {
    // For an unknown option, Node.js adds advice on positional arguments that does not apply here.
    const [reason] = (error instanceof Error ? error.message : String(error)).split('. To specify');
    console.error(`scenarios: ${reason}\nSee "npm run scenarios -- --help".`);
    return 2;
  }
  if (selection === 'help') {
    console.log(help);
    return 0;
  }

  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(name, () => interruption.abort(128 + constants.signals[name]));
  // The reader of a pipe, such as `head`, has ended.
  process.stdout.on('error', () => interruption.abort(1));
  try {
    return await runScenarios(selection, console.log, interruption.signal);
  } catch (error) {
    if (error !== interruption.signal.reason) throw error;
    console.error('\nInterrupted. The members have been killed, and their data is removed.');
    return Number(error);
  }
}

process.exitCode = await main();
