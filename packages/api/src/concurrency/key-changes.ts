import { StoreError } from '@quorate/kv';
import { type Author, type Event, WatchCreateRequest } from '@quorate/protocol';
import { replicaFailure } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import { Wakeup } from '../calls/wakeup.ts';

/** The user who watches, and the signal that ends the watch. */
export type Watching = { readonly signal: AbortSignal; readonly author: Author | undefined };

/**
 * Yields the changes of some keys after a revision, as this member applies them. Ends when `signal` is aborted, or when
 * changes are missing because of a compaction. The caller must then read the keys again.
 */
export async function* keyChanges(
  member: Member,
  ranges: readonly { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }[],
  afterRevision: number,
  { signal, author }: Watching,
): AsyncGenerator<readonly Event[]> {
  const wakeup = new Wakeup();
  const wake = (): void => wakeup.wake();
  signal.addEventListener('abort', wake);
  const stream = member.store.watch(wake, author);
  try {
    for (const range of ranges) {
      stream.create(WatchCreateRequest.create({ ...range, startRevision: afterRevision + 1 }));
    }
    while (!signal.aborted) {
      const notice = stream.take();
      switch (notice?.type) {
        case undefined:
          await wakeup.wait();
          break;
        case 'events':
          yield notice.events;
          break;
        case 'refused':
          throw notice.reason === 'forbidden'
            ? new StoreError('permission-denied')
            : replicaFailure('overloaded');
        case 'forbidden':
          throw new StoreError('permission-denied');
        case 'login-ended':
          throw new StoreError('auth-revision-old');
        case 'compacted':
        case 'cancelled':
          return;
        case 'created':
        case 'progress':
          break;
      }
    }
  } finally {
    signal.removeEventListener('abort', wake);
    stream.close();
  }
}
