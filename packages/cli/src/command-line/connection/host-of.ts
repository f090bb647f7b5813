import { existsSync } from 'node:fs';
import { hostSocketOf } from '@quorate/server/internal/directory-sockets';
import type { Context } from '../context.ts';
import { type ConnectionOptions, sharedDirectoryOf } from './connection.ts';
import { describeHost, type HostReport } from './directory-host.ts';

/** The host to which these options lead. Null if they name no shared directory. Rejects like `describeHost`. */
export async function hostOf(
  options: ConnectionOptions,
  context: Context,
  timeoutMs: number,
): Promise<HostReport | null> {
  const dataDir = sharedDirectoryOf(options, context);
  if (dataDir === null) return null;
  // With `--endpoints`, a server may listen at such a path.
  if (options.dataDir === undefined && !existsSync(hostSocketOf(dataDir))) return null;
  return describeHost(dataDir, timeoutMs, context.signal);
}
