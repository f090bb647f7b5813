import { type Page, type PageBounds, pageOf } from '@quorate/kv';
import type { RangeRequest, RangeResponse } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { passedOn } from '@quorate/storage';
import { catchUpBeforeRefusal } from '../catch-up.ts';
import { ApiError } from '../errors/api-error.ts';
import { completeHeader, type Member } from '../member.ts';

/**
 * A Range request for one page of a list, whose cost depends only on what it returns. The wire format has no field for
 * the page's bounds, so only an in-process caller can send it. Access control, the audit log and the metrics treat it
 * like any other Range.
 */
export type PageRequest = RangeRequest & { readonly page: PageBounds };

/** `count` covers only this page. */
export type PageResponse = RangeResponse & Page;

export const unknownPageMessage = 'page must be the "next" of an earlier answer for this prefix';

export function isPageRequest(request: RangeRequest): request is PageRequest {
  return 'page' in request;
}

/**
 * Reads from this member's data, like `readRange`. Adds the page's bytes to `traffic`, because the pipeline counts only
 * the bytes that it encodes.
 */
export async function readRangePage(
  member: Member,
  request: PageRequest,
  call: Call,
  traffic: { sentBytes: number } | undefined,
): Promise<PageResponse> {
  const page = await catchUpBeforeRefusal(member, call, () => {
    const wait = { until: null };
    return member.readTurns.run(
      pageOf(member.store.reads, request, request.page, call.author, wait),
      call,
      wait,
    );
  });
  if (page === null) throw new ApiError('invalid-argument', unknownPageMessage, 'none');
  const bytes = page.kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  if (traffic !== undefined) traffic.sentBytes += bytes;
  passedOn(bytes);
  return completeHeader(member, { ...page, count: page.kvs.length });
}
