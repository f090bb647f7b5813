import { options } from './options.ts';
import { tlsOptions } from './tls-options.ts';

/** The options whose default may expose the data, or start the member without its data or its cluster. */
const guarding: ReadonlySet<string> = new Set(
  [
    ...Object.values(tlsOptions),
    ...[options.listenClientUrls, options.listenPeerUrls, options.hostWhitelist],
    ...[options.authToken, options.authTokenTtl, options.auditLog, options.auditLogCalls],
    ...[options.name, options.dataDir, options.backupDir, options.discoverySrv, options.discoverySrvName],
    ...[options.backupUrl, options.backupKeyFile, options.backupRetention, options.backupS3Endpoint],
    ...[options.initialCluster, options.initialClusterState, options.initialClusterToken],
  ].map(({ name }) => name),
);

const securityWords = /tls|ssl|cert|auth|secur|cipher|crl|trust|allow|passw|(?<![a-z])(ca|key)(?![a-z])/i;
const placeWords = /data|cluster|discovery|^backup|^config(-path)?$/i;

/**
 * Whether ignoring an unknown key could leave the member less safe than its configuration file intends. `nearest` is
 * the known name that the key resembles. `words` are the key, its section and the keys below it.
 */
export function isUnsafeToIgnore(nearest: string | null, words: readonly string[]): boolean {
  if (nearest !== null && (guarding.has(nearest) || securityWords.test(nearest))) return true;
  // `<<` and `config-file` pull in other keys, which could be any option.
  const isGuarded = (word: string): boolean => guarding.has(word) || word === '<<' || word === 'config-file';
  return words.some((word) => isGuarded(word) || securityWords.test(word) || placeWords.test(word));
}
