import { advice, adviceOf, MalformedValue } from '@quorate/text';
import { importOnce } from '@quorate/protocol/runtime';
import type { StoreOwner } from '@quorate/storage/owner';
import { systemClock, systemRandom } from './clock.ts';
import { type Bucket, BucketError } from '../format/bucket.ts';
import { type BucketLocation, type BucketOptions, parseBucketUrl } from './bucket-url.ts';
import { FolderBucket } from './folder-bucket.ts';

const importS3 = importOnce(async () =>
  Promise.all([import('./s3-bucket.ts'), import('./s3-settings.ts'), import('./s3-role.ts')]),
);

/**
 * The bucket at `file:///FOLDER` or `s3://BUCKET/PREFIX`. This reads the files that the options name, and does not contact the
 * bucket. It fails with `denied` if the URL, an option or such a file is wrong. A setting without effect gives a process
 * warning. A bucket needs no closing. `owner` gets what is created in a folder.
 */
export async function openBucket(
  url: string,
  options: BucketOptions = {},
  owner: StoreOwner | null = null,
): Promise<Bucket> {
  const location = locate(url);
  if (location.kind === 'folder') return new FolderBucket(location.url, location.path, owner);
  const [{ S3Bucket }, { readS3Settings }] = await importS3();
  const settings = await readS3Settings(location, options);
  for (const warning of settings.warnings)
    process.emitWarning(warning, { type: 'QuorateWarning', code: 'QUORATE_SETTING' });
  return new S3Bucket(settings, systemClock, systemRandom);
}

/** Loads the modules that `openBucket` needs for this URL, so that it works after their files have been removed. */
export async function loadBucketCode(url: string): Promise<void> {
  if (locate(url).kind === 'folder') return;
  const [, , { loadRoleCode }] = await importS3();
  await loadRoleCode(process.env);
}

function locate(url: string): BucketLocation {
  try {
    return parseBucketUrl(url);
  } catch (error) {
    throw error instanceof MalformedValue
      ? new BucketError('denied', advice`the URL of the backup ${adviceOf(error)}`)
      : error;
  }
}
