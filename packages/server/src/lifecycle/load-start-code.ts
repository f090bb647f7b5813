import { importOnce } from '@quorate/protocol/runtime';
import { importJwtTokens } from '../authentication/open-tokens.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { importCertificates } from '../network/tls/credentials.ts';
import { importSecretCredentials } from '../network/tls/current-credentials.ts';
import { importSegments, importSqlite } from './engine.ts';
import { importRecovery } from './recovery/restart-alone.ts';

export const importExportStream = importOnce(async () => import('./backup/export-stream.ts'));
export const importGuardBackups = importOnce(async () => import('./backup/guard-backups.ts'));
export const importMemberBackup = importOnce(async () => import('./backup/member-backup.ts'));

/**
 * Preloads the modules that a start with this configuration imports lazily. A process that may take over as host calls
 * this early, because a deployment can remove or replace the installed files while the process runs. Never rejects: a
 * missing module is reported by the start that needs it.
 */
export async function loadStartCode(configuration: ServerConfiguration): Promise<void> {
  const { continuousBackup, backupDir, clientSecurity, peerSecurity } = configuration;
  await Promise.allSettled([
    // A start also opens the engine that the previous host used, to migrate its data.
    importSqlite(),
    importSegments(),
    (clientSecurity !== null || peerSecurity !== null) && importCertificates(),
    configuration.forceNewCluster && importRecovery(),
    configuration.clusterSecret !== undefined && importSecretCredentials(),
    configuration.authToken.kind !== 'simple' && importJwtTokens(),
    configuration.clientSnapshotFormat === 'etcd' && importExportStream(),
    (continuousBackup !== undefined || backupDir !== null) && importGuardBackups(),
    continuousBackup !== undefined &&
      importMemberBackup().then(async ({ loadBucketCode }) => loadBucketCode(continuousBackup.url)),
  ]);
}
