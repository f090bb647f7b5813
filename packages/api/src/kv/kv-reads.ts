import { type KeyRange, StoreError, toKeyRange } from '@quorate/kv';
import type { RangeRequest, RangeResponse, TxnRequest, TxnResponse } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { catchUpBeforeRefusal } from '../catch-up.ts';
import { completeHeader, type Member } from '../member.ts';

/** The keys for which a linearizable read must be confirmed. */
export function keysOf({ key, rangeEnd }: RangeRequest): readonly KeyRange[] {
  return [toKeyRange(key, rangeEnd)];
}

/** Reads from this member's data, which may be stale: call `linearize` first for a linearizable read. */
export async function readRange(member: Member, request: RangeRequest, call: Call): Promise<RangeResponse> {
  if (request.key.length === 0) throw new StoreError('key-not-provided');
  const response = await catchUpBeforeRefusal(member, call, () =>
    // A single key is read at once. A range takes turns with other reads.
    request.rangeEnd.length === 0
      ? member.store.range(request, call.author)
      : member.readTurns.run(member.store.reads.range(request, call.author), call),
  );
  return completeHeader(member, response);
}

/** The same for a transaction that only reads. */
export async function readTransaction(member: Member, request: TxnRequest, call: Call): Promise<TxnResponse> {
  const response = await catchUpBeforeRefusal(member, call, () =>
    member.readTurns.run(member.store.reads.transaction(request, call.author), call),
  );
  return completeHeader(member, response);
}
