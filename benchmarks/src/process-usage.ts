import { readFileSync } from 'node:fs';

/** The CPU time and memory of a process. Only Linux has /proc: other systems give null. */
export type ProcessUsage = {
  /** User and system time of all threads since the start. The kernel counts in steps of 10 ms. */
  readonly cpuMs: number;
  readonly residentBytes: number;
  /** The highest `residentBytes` since the start. */
  readonly residentPeakBytes: number;
};

/** USER_HZ: the unit of times in /proc, 100 on every Linux architecture that Node.js runs on. */
const ticksPerSecond = 100;

/** Reads the usage of a running process. Null if it has ended or the system has no /proc. */
export function readProcessUsage(pid: number): ProcessUsage | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return {
      cpuMs: cpuMsOf(stat),
      residentBytes: bytesOf('VmRSS', status),
      residentPeakBytes: bytesOf('VmHWM', status),
    };
  } catch {
    return null; // Gone, or no Linux: the report says "unknown" then.
  }
}

/** The name in parentheses may contain anything, so the fields are counted from its end. */
export function cpuMsOf(stat: string): number {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const userTicks = Number(fields[11]);
  const systemTicks = Number(fields[12]);
  return ((userTicks + systemTicks) * 1000) / ticksPerSecond;
}

/** The value of a field of /proc/PID/status that has the unit kB. */
export function bytesOf(field: string, status: string): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]) * 1024;
}

/** The CPU time of several processes, or NaN if the operating system does not tell. */
export function totalCpuMs({ pids }: { readonly pids: readonly number[] }): number {
  return pids.reduce((sum, pid) => sum + (readProcessUsage(pid)?.cpuMs ?? Number.NaN), 0);
}
