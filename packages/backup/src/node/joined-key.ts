import { shellWord } from '@quorate/text';
import { BackupError } from '../format/backup-error.ts';
import { type Bucket, BucketError } from '../format/bucket.ts';
import { chainStartMs } from '../format/object-name.ts';
import type { BackupKey } from './backup-key.ts';
import { createSealer } from './sealer.ts';

/**
 * Two keys in one file would become a third that nobody has saved. But releases up to 2.0.0 wrote backups with such a key.
 * So this rejects with a BackupError `key` unless the key opens a chain in the bucket. Also rejects with a BucketError.
 */
export async function checkJoinedKey(key: BackupKey, bucket: Bucket, signal?: AbortSignal): Promise<void> {
  for await (const cluster of bucket.list('', { folders: true }, signal)) {
    for await (const { name } of bucket.list(cluster.name, { folders: true }, signal)) {
      const isChain = !Number.isNaN(chainStartMs(name.slice(cluster.name.length, -1)));
      if (isChain && (await opensChain(key, bucket, name, signal))) return;
    }
  }
  // The command has no backslash, because a log in JSON would double it, and `tr` would then make another key.
  const join = `(umask 077; set -C; grep -av '#' ${shellWord(key.path)} | tr -cd 'A-Za-z0-9+/=_-' > joined.key)`;
  throw new BackupError(
    'key',
    `the key file ${key.path} holds several keys, and ${bucket.url} has no backup that they open when joined; keep one. If the lines are one key, as from openssl rand -base64 96, join them and use the new file: ${join}`,
  );
}

/** All objects of a chain have the same key, so the first sound one decides. */
async function opensChain(
  key: BackupKey,
  bucket: Bucket,
  folder: string,
  signal?: AbortSignal,
): Promise<boolean> {
  for await (const { name } of bucket.list(folder, {}, signal)) {
    try {
      for await (const _ of createSealer(key.bytes).open(name, bucket.read(name, signal))) return true;
    } catch (error) {
      // Other clusters in the bucket may have other keys, permissions and releases.
      if (!(error instanceof BackupError || error instanceof BucketError) || error.code === 'unavailable')
        throw error;
      if (error.code !== 'damaged' && error.code !== 'missing') return false;
    }
  }
  return false;
}

/**
 * Does `checkJoinedKey` for a writer. A bucket that is down must not keep a member from starting. So if the bucket fails,
 * or is silent until `timeout` aborts, this resolves with a bucket that creates nothing until the check has passed.
 */
export async function guardJoinedKey(key: BackupKey, bucket: Bucket, timeout: AbortSignal): Promise<Bucket> {
  try {
    await checkJoinedKey(key, bucket, timeout);
    return bucket;
  } catch (error) {
    if (!(error instanceof BucketError) && error !== timeout.reason) throw error;
  }
  let hasPassed = false;
  return {
    url: bucket.url,
    read: bucket.read.bind(bucket),
    list: bucket.list.bind(bucket),
    remove: bucket.remove.bind(bucket),
    create: async (name, content, signal, progressed) => {
      if (!hasPassed) await checkJoinedKey(key, bucket, signal);
      hasPassed = true;
      return bucket.create(name, content, signal, progressed);
    },
  };
}
