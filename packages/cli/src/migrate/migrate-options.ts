import type { AccessOptions, ConnectionOptions } from '../connection/connection.ts';
import { loginName } from '../connection/login-name.ts';

export type MigrateOptions = AccessOptions & {
  readonly from: string;
  readonly timeout?: string;
  readonly json?: boolean;
  readonly dryRun?: boolean;
  readonly outputDir?: string;
  readonly initialCluster?: string;
  readonly clientUrls?: string;
  readonly portOffset?: string;
  readonly compare?: string;
  readonly revision?: string;
  readonly compareCacert?: string;
  readonly compareCert?: string;
  readonly compareKey?: string;
  readonly compareServerName?: string;
  readonly compareUser?: string;
  readonly comparePasswordFile?: string;
};

export function sourceConnection(options: MigrateOptions): ConnectionOptions {
  // A hash of a large database takes much longer than the requests of other commands.
  // A cluster secret is that of the new members.
  return { timeout: '1m', ...options, endpoints: options.from, clusterSecretFile: null };
}

/** The access to the source, with what is given for the other side in its place. Both have the same users. */
export function targetConnection(options: MigrateOptions, endpoints: string): ConnectionOptions {
  const { passwordFile, clusterSecretFile: _, ...source } = sourceConnection(options);
  const own = Object.entries({
    cacert: options.compareCacert,
    cert: options.compareCert,
    key: options.compareKey,
    serverName: options.compareServerName,
    user: options.compareUser ?? (options.comparePasswordFile === undefined ? undefined : loginName(options)),
    passwordFile:
      options.comparePasswordFile ?? (options.compareUser === undefined ? passwordFile : undefined),
  }).filter(([, value]) => value !== undefined);
  return { ...source, ...Object.fromEntries(own), endpoints };
}
