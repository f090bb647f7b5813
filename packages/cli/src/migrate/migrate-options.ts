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
  readonly allowOverwrites?: readonly string[];
  readonly compare?: string;
  readonly revision?: string;
  readonly compareCacert?: string;
  readonly compareCert?: string;
  readonly compareKey?: string;
  readonly compareServerName?: string;
  readonly compareInsecureSkipTlsVerify?: boolean;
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
  const { timeout = '1m', clusterSecretFile, passwordFile } = options;
  // The TLS options of the source would take precedence over the secret.
  const source: AccessOptions = clusterSecretFile === undefined ? options : {};
  const given = Object.entries({
    clusterSecretFile,
    cacert: options.compareCacert ?? source.cacert,
    cert: options.compareCert ?? source.cert,
    key: options.compareKey ?? source.key,
    serverName: options.compareServerName ?? source.serverName,
    insecureSkipTlsVerify: options.compareInsecureSkipTlsVerify ?? source.insecureSkipTlsVerify,
    user:
      options.compareUser ?? (options.comparePasswordFile === undefined ? options.user : loginName(options)),
    passwordFile:
      options.comparePasswordFile ?? (options.compareUser === undefined ? passwordFile : undefined),
  }).filter(([, value]) => value !== undefined);
  return { ...Object.fromEntries(given), timeout, endpoints };
}
