import { resolve } from 'node:path';
import { type Advice, advice } from '@quorate/text';
import type { OwnBackup } from '@quorate/replica';
import { options } from '../../configuration/options.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

/** Advice on how to restore a backup for this member. It may name files with secrets, but contains no secret. */
export function restoreStep(backup: OwnBackup, configuration: ServerConfiguration): Advice {
  const { name, dataDir, discovery, initialCluster, initialClusterToken: token } = configuration;
  const { keyFile, bucket } = (backup.kind === 'url' && configuration.continuousBackup) || {};
  const path = (file: string | null | undefined) =>
    file === null || file === undefined ? null : resolve(file);
  const given = [
    [options.name, name],
    [options.dataDir, resolve(dataDir)],
    [
      options.initialCluster,
      discovery === null ? initialCluster.map((one) => `${one.name}=${one.peerUrl}`).join() : null,
    ],
    [options.discoverySrv, discovery?.domain],
    [options.discoverySrvName, discovery?.suffix],
    [
      options.initialAdvertisePeerUrls,
      discovery === null ? null : configuration.initialAdvertisePeerUrls.join(),
    ],
    [options.initialClusterToken, token === options.initialClusterToken.default ? null : token],
    [options.backupKeyFile, path(keyFile)],
    [options.backupS3Endpoint, bucket?.endpoint],
    [options.backupS3Region, bucket?.region],
    [options.backupS3Addressing, bucket?.addressing],
    [options.backupCaFile, path(bucket?.caFile)],
    [options.backupCredentialsFile, path(bucket?.credentialsFile)],
  ] as const;
  const member = Object.fromEntries(
    given.flatMap(([option, value]) => (typeof value === 'string' ? [[option.name, value] as const] : [])),
  );
  const cluster = backup.isShared ? backup.clusterId.toString(16) : null;
  return advice`${{ kind: 'restore-backup', from: backup.kind, source: backup.source, cluster, member }}`;
}
