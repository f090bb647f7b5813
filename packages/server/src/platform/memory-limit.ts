import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** The address space that an engine's threads reserve and never touch. The threads start after the limit is read. */
const threadsReserveBytes = 64 * 1024 * 1024;

/** The most memory that this process can get, in bytes: that of the host, or the limit of its container or of `ulimit`. */
export function memoryLimitBytes(): number {
  // Without a limit, Node.js reports 0 or a huge number.
  const constrained = process.constrainedMemory() || Infinity;
  return Math.min(totalmem(), constrained, ulimitBytes(readOwn('limits'), readOwn('status')));
}

/**
 * The memory that `ulimit -d` and `ulimit -v` leave, computed from the contents of /proc/self/limits and
 * /proc/self/status. These limits also count the hundreds of MiB that Node.js reserves and never touches. Infinity if
 * there is no such limit.
 */
export function ulimitBytes(limits: string, status: string): number {
  const used = (name: string): number =>
    1024 * Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0);
  const limit = (name: string): number =>
    Number(new RegExp(`^Max ${name} +(\\d+)`, 'm').exec(limits)?.[1] ?? Infinity);
  const left = Math.min(limit('data size') - used('VmData'), limit('address space') - used('VmSize'));
  return left + used('RssAnon') - threadsReserveBytes;
}

/** Reads a file in /proc/self. Empty if the file does not exist, as on systems other than Linux, or may not be read. */
export function readOwn(name: string): string {
  try {
    return readFileSync(`/proc/self/${name}`, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return '';
  }
}
