import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildCommand } from '../runner/built-command.ts';
import { stepsVariable } from '../system/harness/steps.ts';
import type { Mode, Scenario } from './scenarios.ts';
import type { Selection } from './selection.ts';
import { runTest } from './test-process.ts';

type Print = (line: string) => void;
type Run = { readonly environment: NodeJS.ProcessEnv; readonly signal: AbortSignal; readonly print: Print };

const cache = join(import.meta.dirname, '../../node_modules/.cache');

/**
 * Runs each scenario in each mode, prints its steps and a final table, and resolves to the exit code: 1 if one has
 * failed. Rejects if `signal` aborts. In any case its processes have ended, and its directories are removed.
 */
export async function runScenarios(selection: Selection, print: Print, signal: AbortSignal): Promise<0 | 1> {
  await using directories = new AsyncDisposableStack();
  const makeDirectory = async (prefix: string): Promise<string> =>
    directories.adopt(await mkdtemp(prefix), (path) =>
      rm(path, { recursive: true, force: true, maxRetries: 5 }),
    );
  const temporary = await makeDirectory(join(tmpdir(), 'quorate-scenarios-'));
  await mkdir(cache, { recursive: true });
  const command =
    process.env['QUORATE_TEST_COMMAND'] ??
    (await buildCommand(await makeDirectory(join(cache, 'scenarios-'))));
  // Members and clients would take options from the user's variables, and a test would report to an outer test runner.
  const inherited = Object.entries(process.env).filter(([name]) => !/^(QUORATE_|ETCD|NODE_TEST_)/.test(name));
  const environment = {
    ...Object.fromEntries(inherited),
    // The tests make their directories here, so those of a killed test are removed too.
    ...{ TMPDIR: temporary, TEMP: temporary, TMP: temporary },
    NODE_COMPILE_CACHE: join(cache, 'quorate'),
    QUORATE_TEST_COMMAND: command,
    [stepsVariable]: '1',
  };

  const rows = [['Scenario', ...selection.modes]];
  let runs = 0;
  let failures = 0;
  for (const scenario of selection.scenarios) {
    const row = [`${scenario.number} ${scenario.name}`];
    const { mode: onlyMode } = scenario;
    for (const selected of selection.modes) {
      if (onlyMode !== undefined && onlyMode !== selected && selection.modes.includes(onlyMode)) {
        row.push('-');
        continue;
      }
      const mode = onlyMode ?? selected;
      runs += 1;
      const startMs = performance.now();
      const hasPassed = await runScenario(scenario, mode, { environment, signal, print });
      if (!hasPassed) failures += 1;
      const seconds = Math.round((performance.now() - startMs) / 1000);
      row.push(`${hasPassed ? 'passed' : 'FAILED'} in ${seconds} s${mode === selected ? '' : ` (${mode})`}`);
    }
    rows.push(row);
  }
  for (const row of rows)
    print(
      row
        .map((cell) => cell.padEnd(19))
        .join('')
        .trimEnd(),
    );
  print(`\n${runs - failures} passed, ${failures} failed.`);
  return failures === 0 ? 0 : 1;
}

async function runScenario(
  scenario: Scenario,
  mode: Mode,
  { environment, signal, print }: Run,
): Promise<boolean> {
  print(`${scenario.number}. ${scenario.title} (${mode})`);
  let hasPassed = true;
  for (const [index, test] of scenario.tests.entries()) {
    signal.throwIfAborted();
    if (index > 0) print('   On a new cluster:');
    const failure = await runTest(test, {
      // Every member inherits the variable, also one that joins later.
      environment: { ...environment, QUORATE_REPLICATION: mode },
      signal,
      onStep: (text) => print(`     ${text}`),
    });
    signal.throwIfAborted();
    if (failure === null) continue;
    hasPassed = false;
    print(`   FAILED: "${test.name}" in ${test.file}\n${failure.replaceAll(/^/gm, '     ')}`);
  }
  print('');
  return hasPassed;
}
