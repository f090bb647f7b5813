import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** The address space that an engine's threads reserve and never touch. The threads start after the limit is read. */
const threadsReserveBytes = 64 * 1024 * 1024;

/** The most memory that this process can get, in bytes: that of the host, or the limit of a cgroup or of `ulimit`. */
export function memoryLimitBytes(): number {
  // Without a limit, Node.js reports 0 or a huge number.
  const constrained = process.constrainedMemory() || Infinity;
  const ulimit = ulimitBytes(readOwn('limits'), readOwn('status'));
  return Math.min(totalmem(), constrained, cgroupLimitBytes(readOwn('cgroup'), '/sys/fs/cgroup'), ulimit);
}

/**
 * The lowest memory limit of a cgroup and its parents, or Infinity. The kernel enforces all of them, but Node.js reports
 * only that of the process's own cgroup. `membership` is the content of /proc/self/cgroup.
 */
export function cgroupLimitBytes(membership: string, mount: string): number {
  const version1 = /^\d+:memory:(.*)$/m.exec(membership)?.[1];
  const names = (version1 ?? /^0::(.*)$/m.exec(membership)?.[1])?.split('/') ?? [];
  // The process is outside its cgroup namespace, so none of its parents is mounted.
  if (names.includes('..')) return Infinity;
  const limits = names.flatMap((_, depth) => {
    const group = names.slice(0, depth + 1).join('/');
    if (version1 === undefined)
      return ['max', 'high'].map((kind) => /^(\d+)$/m.exec(read(`${mount}${group}/memory.${kind}`)));
    // This line also covers the parents that a container cannot see.
    return [/^hierarchical_memory_limit (\d+)$/m.exec(read(`${mount}/memory${group}/memory.stat`))];
  });
  return Math.min(...limits.map((match) => Number(match?.[1] ?? Infinity)));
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
  return read(`/proc/self/${name}`);
}

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return '';
  }
}
