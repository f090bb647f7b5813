import { execFile } from 'node:child_process';
import { mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { buildCheckout, checkoutOf, thisCheckout } from '../comparison/built-quorate.ts';
import type { Workspace } from '../comparison/deployment.ts';
import type { Measurement } from './counts.ts';

const program = join(thisCheckout, 'benchmarks/src/count/run/main.ts');
/** `StepCounter` needs the optimizing compilers off. */
const nodeFlags = ['--conditions=quorate-source', '--no-opt', '--no-maglev'];
/** `EventLoop` needs a pool of one thread. Nothing is inherited, so that no variable can configure a member or Node.js. */
const environment = { UV_THREADPOOL_SIZE: '1' };

/** Builds `version`, which is a checkout or a commit, and counts its rows in a new process. */
export async function measure(version: string, seed: number, workspace: Workspace): Promise<Measurement> {
  const command = await buildCheckout(await checkoutOf(version, workspace), workspace);
  const directory = await mkdtemp(join(workspace.directory, 'count-'));
  const resultFile = join(directory, 'result.json');
  const args = [join(command, '../../dist/index.js'), directory, resultFile, String(seed)];
  const { stderr } = await promisify(execFile)(process.execPath, [...nodeFlags, program, ...args], {
    env: environment,
    signal: workspace.signal,
  });
  process.stderr.write(stderr);
  return JSON.parse(await readFile(resultFile, 'utf8'));
}
