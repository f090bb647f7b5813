import { existsSync } from 'node:fs';
import { hostSocketOf } from '@quorate/server/directory-sockets';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { type ConnectionOptions, sharedDirectoryOf } from './connection.ts';
import { describeHost, type HostReport } from './directory-host.ts';

/** The host to which these options lead. Null if they name no shared directory. With `--data-dir`, it rejects like `describeHost`. */
export async function hostOf(options: ConnectionOptions, context: Context): Promise<HostReport | null> {
  const dataDir = sharedDirectoryOf(options, context);
  if (dataDir === null) return null;
  if (options.dataDir !== undefined) return describeHost(dataDir, options.timeout, context.signal);
  // With `--endpoints`, a server may listen at such a path, and the command's own calls report a host that does not answer.
  if (!existsSync(hostSocketOf(dataDir))) return null;
  return describeHost(dataDir, '1s', context.signal).catch((error: unknown) => {
    if (error instanceof CliError) return null;
    throw error;
  });
}
