import type { BatchedWrite, SessionStamp } from '@quorate/protocol';
import { batchedWritesOf } from '../commands/batched-writes.ts';
import type { DecodedCommand } from '../commands/command.ts';

/**
 * The client sessions and sequence numbers of a command's writes. Once the command is applied, duplicates of these
 * writes have no effect.
 */
export function sessionWritesOf({ body, session }: DecodedCommand): readonly SessionStamp[] {
  if (body.$case === 'putMany') return stampsOf(batchedWritesOf(body.putMany));
  if (body.$case === 'writeBatch') return stampsOf(body.writeBatch.writes);
  return session === null ? [] : [session];
}

function stampsOf(writes: readonly BatchedWrite[]): readonly SessionStamp[] {
  return writes.map((write) => write.session).filter((stamp) => stamp !== undefined);
}
