import { readOwn } from './memory-limit.ts';

/**
 * The maximum number of file descriptors that this process may have open. Infinity if there is no limit, or it is
 * unknown.
 */
export function descriptorLimit(): number {
  if (process.platform === 'win32') return Infinity;
  if (process.platform === 'linux')
    return Number(/^Max open files +(\d+)/m.exec(readOwn('limits'))?.[1] ?? Infinity);
  return (reportedLimit ??= readReportedLimit());
}

/** Cached, because a diagnostic report of Node.js takes some milliseconds. */
let reportedLimit: number | null = null;

function readReportedLimit(): number {
  const { report } = process;
  // Otherwise the report looks up the name of every open connection's address.
  const before: unknown = Reflect.get(report, 'excludeNetwork');
  Reflect.set(report, 'excludeNetwork', true);
  try {
    const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft?: unknown } } };
    const limit = userLimits?.open_files?.soft;
    return typeof limit === 'number' ? limit : Infinity;
  } finally {
    Reflect.set(report, 'excludeNetwork', before);
  }
}
