import type { SessionStamp } from '@quorate/protocol';
import type { DecodedCommand } from '../command.ts';

const none: readonly SessionStamp[] = [];

/** The places of a command's writes in the sessions of clients. */
export function sessionWritesOf({ body, session }: DecodedCommand): readonly SessionStamp[] {
  if (session !== null) return [session];
  if (body.$case !== 'writeBatch') return none;
  return body.writeBatch.writes.map((write) => write.session).filter((stamp) => stamp !== undefined);
}
