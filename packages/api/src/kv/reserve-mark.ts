import { quotasVersion, reserveLevels, toReserveLevel, type TxnRequest } from '@quorate/protocol';
import type { Member } from '../member.ts';

/**
 * Makes a transaction's `reserve_level` fit for the log. Below the reserve's cluster version the field is dropped, as
 * earlier releases drop it, so a client can mark its transactions without knowing the version. A level that is too high
 * becomes the highest. Nested transactions lose the field, because only the outermost one has a level.
 */
export function normalizeReserveMark(member: Member, request: TxnRequest): void {
  if (request.reserveLevel !== undefined) {
    const level = toReserveLevel(request.reserveLevel);
    const isKept = level !== reserveLevels.none && member.clusterVersion.current >= quotasVersion;
    request.reserveLevel = isKept ? level : undefined;
  }
  unmarkNested(request);
}

function unmarkNested({ success, failure }: TxnRequest): void {
  for (const { request } of failure.length === 0 ? success : [...success, ...failure]) {
    if (request?.$case !== 'requestTxn') continue;
    request.requestTxn.reserveLevel = undefined;
    unmarkNested(request.requestTxn);
  }
}
