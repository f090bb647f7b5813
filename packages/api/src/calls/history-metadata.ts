import type { ResponseHeader } from '@quorate/protocol';
import type { Member } from '../member.ts';

/** The metadata with the timeline that a call is for, in hexadecimal, or `0` for any. It also asks for the id in each header. */
export const historyIdKey = 'quorate-history';

type Caller = { metadata(name: string): string | null };

/** The id for the headers of this caller's responses. Undefined if it has not asked, or the member knows none. */
export function historyIdFor(member: Pick<Member, 'status'>, caller: Caller): bigint | undefined {
  return caller.metadata(historyIdKey) === null ? undefined : member.status().historyId;
}

/** Writes the history id into the header of a response, if the caller has asked for it. Returns the response. */
export function tellHistoryId<Response>(
  member: Pick<Member, 'status'>,
  caller: Caller,
  response: Response,
): Response {
  const { header } = response as { header?: ResponseHeader };
  // `headerAt` has made it for this caller. One without a cluster id is the state machine's, which may keep it.
  if (header === undefined || header.clusterId === 0n) return response;
  const historyId = historyIdFor(member, caller);
  if (historyId !== undefined) header.historyId = historyId;
  return response;
}
