import {
  type RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from '@quorate/protocol';
import type { KeyVersion } from '../index/key-history.ts';
import type { Direction } from '../key-range.ts';

/** The most keys in the answer. */
export function limitOf(request: RangeRequest): number {
  return request.limit > 0 ? request.limit : Infinity;
}

/** Whether the keys of the answer are in the order of the index, or in its reverse. */
export function isSortedByKey(request: RangeRequest): boolean {
  return request.sortTarget === SortTarget.KEY;
}

/** The direction of the order, which is ascending by default. */
export function directionOf(request: RangeRequest): Direction {
  return request.sortOrder === SortOrder.DESCEND ? -1 : 1;
}

/** Whether the request has no revision filter, so that only its limit can exclude keys of the range. */
export function isUnbounded(request: RangeRequest): boolean {
  return (
    request.minModRevision === 0 &&
    request.maxModRevision === 0 &&
    request.minCreateRevision === 0 &&
    request.maxCreateRevision === 0
  );
}

export function isWithinBounds(request: RangeRequest, { modRevision, createRevision }: KeyVersion): boolean {
  return (
    (request.minModRevision === 0 || modRevision >= request.minModRevision) &&
    (request.maxModRevision === 0 || modRevision <= request.maxModRevision) &&
    (request.minCreateRevision === 0 || createRevision >= request.minCreateRevision) &&
    (request.maxCreateRevision === 0 || createRevision <= request.maxCreateRevision)
  );
}
