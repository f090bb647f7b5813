import { type KeyRange, StoreError, toKeyRange } from '@quorate/kv';
import type { RangeRequest, RangeResponse, TxnRequest, TxnResponse } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { catchUpBeforeRefusal } from '../catch-up.ts';
import { completeHeader, type Member } from '../member.ts';
import type { MemberParts } from '../method.ts';

/** The keys for which a linearizable read must be confirmed. */
export function keysOf({ key, rangeEnd }: RangeRequest): readonly KeyRange[] {
  return [toKeyRange(key, rangeEnd)];
}

/** Reads from this member's data, which may be stale: call `linearize` first for a linearizable read. */
export async function readRange(
  { member, answers }: MemberParts,
  request: RangeRequest,
  call: Call,
): Promise<RangeResponse> {
  if (request.key.length === 0) throw new StoreError('key-not-provided');
  const response = await catchUpBeforeRefusal(member, call, () =>
    // A single key is read at once, unless this iteration has made large answers. A range takes turns with other reads.
    request.rangeEnd.length === 0
      ? answers.run(() => member.store.range(request, call.author), valueBytes, call.deadlineMs)
      : readInTurns(member, request, call),
  );
  return completeHeader(member, response);
}

function readInTurns(member: Member, request: RangeRequest, call: Call): Promise<RangeResponse> {
  const wait = { until: null };
  return member.readTurns.run(member.store.reads.range(request, call.author, wait), call, wait);
}

function valueBytes({ kvs }: RangeResponse): number {
  return kvs[0]?.value.length ?? 0;
}

/** The same for a transaction that only reads. */
export async function readTransaction(member: Member, request: TxnRequest, call: Call): Promise<TxnResponse> {
  const response = await catchUpBeforeRefusal(member, call, () =>
    member.readTurns.run(member.store.reads.transaction(request, call.author), call),
  );
  return completeHeader(member, response);
}
