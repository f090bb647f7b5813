import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** What the threads of an engine reserve and never touch. They start after the limit is read. */
const threadsReserveBytes = 64 * 1024 * 1024;

/** The most memory that this process can get, in bytes: that of the host, or the limit of its container or of `ulimit`. */
export function memoryLimitBytes(): number {
  // Without a limit, Node.js reports 0 or a huge number.
  const constrained = process.constrainedMemory() || Infinity;
  return Math.min(totalmem(), constrained, ulimitBytes(readOwn('limits'), readOwn('status')));
}

/**
 * What `ulimit -d` and `ulimit -v` leave, by the texts of /proc/self/limits and /proc/self/status. They also count the
 * hundreds of MiB that Node.js reserves and never touches. Infinity if there is no such limit.
 */
export function ulimitBytes(limits: string, status: string): number {
  const used = (name: string): number =>
    1024 * Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0);
  const limit = (name: string): number =>
    Number(new RegExp(`^Max ${name} +(\\d+)`, 'm').exec(limits)?.[1] ?? Infinity);
  const left = Math.min(limit('data size') - used('VmData'), limit('address space') - used('VmSize'));
  return left + used('RssAnon') - threadsReserveBytes;
}

/** Empty where there is no such file, as on other systems than Linux, or where the process may not read it. */
export function readOwn(name: string): string {
  try {
    return readFileSync(`/proc/self/${name}`, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return '';
  }
}
