import { BackupError, BucketError, chainStartMs, clusterPrefix } from '@quorate/backup';
import { createSealer, guardJoinedKey, keyIdOf, openBucket, readBackupKey } from '@quorate/backup/node';
import type { BackupMoment, BackupState } from '@quorate/protocol';
import type { BackupOptions, BackupStatus, Clock, Logger } from '@quorate/replica';
import type { StoreOwner } from '@quorate/storage/owner';
import type { ContinuousBackup } from '../../configuration/continuous-backup.ts';
import { formatDuration } from '../../configuration/duration.ts';
import { ServerError } from '../../server-error.ts';
import { BackupSizeMeter } from './backup-size-meter.ts';

export { loadBucketCode } from '@quorate/backup/node';

const keyCheckTimeoutMs = 5_000;

/** The continuous backup of a member. */
export type MemberBackup = {
  readonly options: BackupOptions;
  /** Converts the backup's status into the state that the member reports. Undefined if there is no status. */
  report(status: BackupStatus | null, isAgeExact: boolean): BackupState | undefined;
  /** Lists the bucket, and resolves with the name of this cluster's newest chain. Empty if there is none. */
  newestChain(clusterId: bigint, signal: AbortSignal): Promise<string>;
  /** The caller must stop the meter. */
  createSizeMeter(clock: Clock): BackupSizeMeter;
};

/**
 * Reads the key and the credentials. Contacts the bucket only for `guardJoinedKey`, because a bucket that is down must not
 * keep a member from starting. Rejects with a ServerError, `unusable-backup`.
 */
export async function openMemberBackup(
  configured: ContinuousBackup,
  logger: Logger,
  owner: StoreOwner | null = null,
): Promise<MemberBackup> {
  const { retentionMs, uploadIntervalMs } = configured;
  const limits = { segmentEveryMs: uploadIntervalMs };
  const { bucket, key } = await openParts(configured, owner);
  const { url } = bucket;
  const keyId = key === null ? '' : keyIdOf(key).toString('hex');
  const protection = key === null ? 'not encrypted' : `encrypted with the key ${keyId}`;
  const sharing = /^file:/i.test(url) ? '; the leader writes it, so all members must share this folder' : '';
  logger.info(
    { url },
    `continuous backup to ${url}, ${protection}, kept for ${formatDuration(retentionMs)}${sharing}`,
  );
  return {
    options: { bucket, sealer: createSealer(key), retentionMs, limits, logger },
    report: (status, isAgeExact) =>
      status === null ? undefined : { url, keyId, retentionMs, isAgeExact, ...progressOf(status) },
    newestChain: async (clusterId, signal) => {
      const prefix = clusterPrefix(clusterId);
      let newest = '';
      for await (const { name } of bucket.list(prefix, { folders: true }, signal)) {
        const chain = name.slice(prefix.length, -1);
        if (!Number.isNaN(chainStartMs(chain))) newest = chain;
      }
      return newest;
    },
    createSizeMeter: (clock) => new BackupSizeMeter(bucket, clock),
  };
}

/** Like `openMemberBackup`, for a process that only reads the backup. */
export async function openForReading(
  configured: ContinuousBackup,
): Promise<Pick<BackupOptions, 'bucket' | 'sealer'>> {
  const { bucket, key } = await openParts(configured, null);
  return { bucket, sealer: createSealer(key) };
}

async function openParts({ url, keyFile, bucket }: ContinuousBackup, owner: StoreOwner | null) {
  try {
    const key = keyFile === null ? null : await readBackupKey(keyFile);
    let opened = await openBucket(url, { ...bucket, environment: process.env }, owner);
    if (key?.isJoined) opened = await guardJoinedKey(key, opened, AbortSignal.timeout(keyCheckTimeoutMs));
    return { key: key?.bytes ?? null, bucket: opened };
  } catch (error) {
    if (!(error instanceof BucketError) && !(error instanceof BackupError)) throw error;
    throw new ServerError('unusable-backup', `the continuous backup cannot start: ${error.message}`, error);
  }
}

function progressOf({ state, ageMs, span, error }: BackupStatus) {
  const moments = span === null ? {} : { oldest: momentOf(span.from), newest: momentOf(span.to) };
  return { isWriter: state !== 'standby', ageMs: Math.round(ageMs), problem: error ?? '', ...moments };
}

function momentOf({ revision, wallMs }: NonNullable<BackupStatus['span']>['to']): BackupMoment {
  return { revision, timeMs: wallMs };
}
