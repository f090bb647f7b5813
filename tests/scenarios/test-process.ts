import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { Report } from './reporter.ts';
import type { ScenarioTest } from './scenarios.ts';

/** So long that only a failing test reaches it. The suites have the same limit. */
const timeoutMs = 600_000;
const isWindows = process.platform === 'win32';

export type TestRun = {
  readonly environment: NodeJS.ProcessEnv;
  /** Kills the test and its members. */
  readonly signal: AbortSignal;
  readonly onStep: (text: string) => void;
};

/** Runs one test in a process of its own. Resolves to null if it ran and passed, and otherwise to the reason. */
export async function runTest({ file, name }: ScenarioTest, run: TestRun): Promise<string | null> {
  const args = [
    '--conditions=quorate-source',
    `--test-reporter=${new URL('./reporter.ts', import.meta.url).href}`,
    `--test-name-pattern=^${RegExp.escape(name)}$`,
    file,
  ];
  const child = spawn(process.execPath, args, {
    cwd: join(import.meta.dirname, '../..'),
    env: run.environment,
    stdio: ['ignore', 'pipe', 'pipe'],
    // The test and its members form a process group, so that one signal ends them all, even a paused member.
    detached: !isWindows,
  });
  const kill = (): void => killGroup(child);
  const deadline = AbortSignal.timeout(timeoutMs);
  const signal = AbortSignal.any([run.signal, deadline]);
  signal.addEventListener('abort', kill);
  // A test that crashes leaves its members running.
  child.once('exit', kill);
  const reports: Report[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (!line.startsWith('{"kind":') || !line.endsWith('}')) return;
    const report: Report = JSON.parse(line);
    if (report.kind === 'step') run.onStep(report.text);
    else reports.push(report);
  });
  const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')]);
  signal.removeEventListener('abort', kill);

  const failures = reports.flatMap((report) => (report.kind === 'failed' ? [report.text] : []));
  if (failures.length > 0) return failures.join('\n');
  if (deadline.aborted) return `the test has not ended within ${timeoutMs / 60_000} minutes`;
  if (child.exitCode !== 0)
    return `the test ended with ${child.exitCode ?? child.signalCode}\n${stderr}`.trim();
  const results = reports.filter((report) => 'name' in report && report.name === name);
  if (results.length === 0) return 'the test was not found';
  return results.every(({ kind }) => kind === 'passed') ? null : 'the test was skipped';
}

function killGroup({ pid, exitCode }: ChildProcess): void {
  if (pid === undefined) return;
  if (isWindows) {
    if (exitCode === null) spawnSync('taskkill', ['/pid', String(pid), '/t', '/f']);
    return;
  }
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // All processes of the group have ended.
  }
}
