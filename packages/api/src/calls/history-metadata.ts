import type { ResponseHeader } from '@quorate/protocol';
import type { Member } from '../member.ts';

/**
 * The metadata key for the history id of the timeline that a call expects: hexadecimal, or `0` for any timeline.
 * Sending the key also asks for the history id in each response header.
 */
export const historyIdKey = 'quorate-history';

type Caller = { metadata(name: string): string | null };

/**
 * The history id for this caller's response headers. Undefined if the caller has not asked for it, or the member knows
 * none.
 */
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
  // Only modify a header that `headerAt` made for this caller. A header without a cluster id belongs to the state
  // machine, which may keep it.
  if (header === undefined || header.clusterId === 0n) return response;
  const historyId = historyIdFor(member, caller);
  if (historyId !== undefined) header.historyId = historyId;
  return response;
}
