import { ApiError } from '@quorate/api';
import { etcdDatabasePages, LockoutError } from '@quorate/backup/etcd-export';
import type { Logger } from '@quorate/replica';

/** Streams the content as an etcd database. Rejects with an ApiError if nobody could administer the restored etcd. */
export async function* streamEtcdDatabase(
  content: () => AsyncIterable<Uint8Array>,
  logger: Logger,
): AsyncGenerator<Uint8Array, void> {
  try {
    yield* etcdDatabasePages(content, logger);
  } catch (error) {
    if (!(error instanceof LockoutError)) throw error;
    throw new ApiError('failed-precondition', `quorate: ${error.message}`, 'none', error);
  }
}
