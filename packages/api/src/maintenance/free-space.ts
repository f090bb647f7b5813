import { EngineError } from '@quorate/kv';
import type { CallContext } from '../calls/call-context.ts';
import { Pace } from '../calls/pace.ts';
import { ApiError } from '../errors/api-error.ts';
import { replicaFailure } from '../errors/error-table.ts';
import type { Member } from '../member.ts';

/** The number of records that a compaction removes before it pauses. */
const removalMaxRecords = 256;
/**
 * The shortest such pause in milliseconds. Removing records is quick, but the changed pages must be written to the
 * disk, and the log's writes would queue behind them. The pause allows 25,000 records a second, about as many as etcd
 * removes.
 */
const removalRestMs = 10;

/** Resolves when the member's engine has no compacted records. */
export async function removeCompacted(member: Member, context: CallContext): Promise<void> {
  const { clock, store } = member;
  const pace = new Pace(clock, { restMinMs: removalRestMs });
  const removeSome = (): boolean => store.prepareRemoval() && store.removeCompacted(removalMaxRecords);
  for (let startedMs = clock.monotonicMs(); !removeSome(); ) {
    // The compaction itself is complete, and only its space is not free yet. So the client's deadline applies.
    const isGivenUp = context.signal.aborted || clock.monotonicMs() >= context.clientDeadlineMs;
    if (isGivenUp) throw replicaFailure('unknown-outcome');
    await pace.restAfter(startedMs);
    startedMs = clock.monotonicMs();
  }
}

/**
 * Returns all free space of the member's engine to the file system. Once the copy has begun, it continues even if the
 * call is cancelled.
 */
export async function defragment(member: Member, context: CallContext): Promise<void> {
  await removeCompacted(member, context);
  const { signal } = context;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const giveUp = (): void => reject(replicaFailure('unknown-outcome'));
  signal.addEventListener('abort', giveUp);
  rewriteFiles(member).then(resolve, reject);
  await promise.finally(() => signal.removeEventListener('abort', giveUp));
}

async function rewriteFiles({ clock, store, logger }: Member): Promise<void> {
  const pace = new Pace(clock, { restMinMs: removalRestMs });
  const beforeBytes = store.sizeBytes;
  let startedMs = clock.monotonicMs();
  try {
    await store.defragment?.(async () => {
      await pace.restAfter(startedMs);
      startedMs = clock.monotonicMs();
    });
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const reason =
      error.code === 'disk-full' ? 'the disk has no room for a copy of the data in use' : error.message;
    logger.warn({ err: error }, `could not defragment: ${reason}`);
    throw new ApiError('failed-precondition', `quorate: could not defragment: ${reason}`, 'none', error);
  }
  const afterBytes = store.sizeBytes;
  logger.info(
    { beforeBytes, afterBytes },
    `defragmented the store from ${beforeBytes} to ${afterBytes} bytes`,
  );
}
