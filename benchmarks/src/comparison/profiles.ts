import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Deployment } from './deployment.ts';

/**
 * Runs in a member before its own code. At the start and at each SIGUSR2 it saves the current profile, and begins another
 * if the file `profile` of its cluster has a path. `--cpu-prof` would include the filling of the store.
 */
const preload = `
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { basename, join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
if (isMainThread) {
  const data = process.argv.find((flag) => flag.startsWith('--data-dir=')).slice('--data-dir='.length);
  const order = join(data, '../profile');
  const session = new Session();
  let path = '';
  const save = (error, result) => {
    if (error) throw error;
    writeFileSync(path + '-' + basename(data) + '.cpuprofile', JSON.stringify(result.profile));
  };
  const obey = () => {
    if (path !== '') session.post('Profiler.stop', save);
    path = existsSync(order) ? readFileSync(order, 'utf8') : '';
    if (path !== '') session.post('Profiler.start');
  };
  session.connect();
  session.post('Profiler.enable');
  process.on('SIGUSR2', obey);
  obey();
}`;

/** The flag of Node.js that prepares a member for `switchProfiles`. */
export const profilerFlag = `--import=data:text/javascript,${encodeURIComponent(preload)}`;

/** With `--profile`, the members of the first system begin the CPU profiles of a row, or save them for null. */
export async function switchProfiles([deployment]: readonly Deployment[], row: string | null): Promise<void> {
  const directory = deployment?.run.settings.profile;
  if (deployment === undefined || directory === undefined) return;
  await mkdir(directory, { recursive: true });
  await writeFile(join(deployment.directory, 'profile'), row === null ? '' : join(directory, row));
  for (const pid of deployment.cluster.pids) process.kill(pid, 'SIGUSR2');
  // A member that answers afterwards has handled the signal.
  for (const index of deployment.endpoints.keys()) await deployment.awaitServing(index);
}
