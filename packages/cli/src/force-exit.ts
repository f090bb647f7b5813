import { existsSync } from 'node:fs';

const shell = '/bin/sh';
const hungAfterMs = 2000;

/**
 * Ends the process at once. `process.exit` waits for every thread, and a thread that waits for a dead mount never ends. Such a
 * process is replaced by a shell: unlike SIGKILL, that keeps the exit code, and works for the first process of a container.
 */
export function forceExit(code: number): void {
  if (!waitsForDisk()) process.exit(code);
  if (process.platform !== 'win32' && existsSync(shell))
    process.execve?.(shell, ['sh', '-c', `exit ${code}`], {});
  process.kill(process.pid, 'SIGKILL');
}

/** For a command that has ended. Lets the process end by itself, unless a call to the file system keeps it alive. */
export function exitIfHung(code: number): void {
  setInterval(() => {
    if (waitsForDisk() && process.stdout.writableLength === 0) forceExit(code);
  }, hungAfterMs).unref();
}

function waitsForDisk(): boolean {
  return process.getActiveResourcesInfo().some((kind) => /^FSReq|CloseReq$/.test(kind));
}
