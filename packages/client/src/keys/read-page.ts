import { kvService } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { KeyRange } from './key-range.ts';
import { type PageOptions, type RangePage, toRangePage, toRangeRequest } from './read-options.ts';

/** Reads a range with one request. */
export function readPage(
  caller: Caller,
  range: KeyRange,
  options: PageOptions & CallOptions,
): Promise<RangePage> {
  const request = toRangeRequest(range, options);
  const to = options.serializable === true ? 'any' : 'leader';
  const method = kvService.methods.range;
  return caller.callFor({ method, request, kind: 'read', to }, options, toRangePage);
}
