import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const fileName = 'times.txt';

/** Linux counts in hundredths of a second, whatever the kernel's own tick is. */
const clockTickMs = 10;

/** The time that has passed, and the CPU time that was used, in milliseconds. */
export type Times = { readonly wallMs: number; readonly cpuMs: number };

/** Those of this process and its threads. On Linux the CPU time includes all processes below it that have ended and were waited for. */
export function timesSoFar(): Times {
  const { user, system } = process.cpuUsage();
  return { wallMs: performance.now(), cpuMs: (user + system) / 1000 + childrenCpuMs() };
}

function childrenCpuMs(): number {
  if (!existsSync('/proc/self/stat')) return 0;
  const stat = readFileSync('/proc/self/stat', 'latin1');
  // See proc(5): cutime and cstime are the fields 16 and 17. The second is the name, which may contain spaces.
  const [user, system] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(13);
  return (Number(user) + Number(system)) * clockTickMs;
}

/** Notes what a test file has taken since `start`. The processes of a run share `directory`. */
export function noteTime(directory: string, file: string, start: Times): void {
  const { cpuMs, wallMs } = timesSoFar();
  const seconds = (ms: number): string => (ms / 1000).toFixed(1).padStart(7);
  const line = `${seconds(cpuMs - start.cpuMs)} s of CPU ${seconds(wallMs - start.wallMs)} s  ${file}\n`;
  appendFileSync(join(directory, fileName), line);
}

/** A line for each file, the one with the most CPU time first. */
export function fileTimes(directory: string): string[] {
  const path = join(directory, fileName);
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  return lines.sort((one, other) => Number.parseFloat(other) - Number.parseFloat(one));
}
