import { ApiError } from '@quorate/api';
import { StoreError } from '@quorate/kv';
import {
  Compare,
  Compare_CompareResult as Comparison,
  Compare_CompareTarget as Target,
  IncrementRequest,
  TxnRequest,
  type TxnResponse,
} from '@quorate/protocol';
import type { Item } from './item.ts';

/** The largest delta. A thousand deltas of this size still add up to a safe integer. */
const deltaMax = 2n ** 40n;
const refusals: ReadonlySet<string> = new Set(['not-a-number', 'overflow', 'out-of-bounds']);

/**
 * Adds deltas to an item with one atomic increment of the store, which cannot conflict with other members' writes.
 * Returns the previous value. `found` may be stale, and only tells whether an increment is worth trying.
 *
 * Returns null, and changes nothing, where memcached differs from an increment: for an item that is missing, has flags
 * or spaces, has more than 53 bits, or would go below 0.
 */
export async function incrementItem(
  key: Uint8Array,
  found: Item | null,
  deltas: readonly bigint[],
  transact: (request: TxnRequest) => Promise<TxnResponse>,
): Promise<number | null> {
  if (found === null || found.flags !== 0 || found.isStale || found.isClaimed || found.data.length > 15)
    return null;
  let by = 0;
  let lowest = 0;
  for (const delta of deltas) {
    if (delta > deltaMax || delta < -deltaMax) return null;
    by += Number(delta);
    lowest = Math.min(lowest, by);
  }
  const text = Buffer.from(found.data).toString('latin1');
  if (!/^\d+$/.test(text) || Number(text) + lowest < 0) return null;
  const exists = Compare.create({ key, result: Comparison.GREATER, target: Target.VERSION });
  // This bound ensures that the number is never negative, before or after any of the deltas.
  const requestIncrement = IncrementRequest.create({ key, by, min: by - lowest });
  const success = [{ request: { $case: 'requestIncrement', requestIncrement } } as const];
  try {
    const response = (await transact(TxnRequest.create({ compare: [exists], success }))).responses[0]
      ?.response;
    return response?.$case === 'responseIncrement' ? response.responseIncrement.value - by : null;
  } catch (error) {
    if (error instanceof ApiError && error.cause instanceof StoreError && refusals.has(error.cause.code))
      return null;
    throw error;
  }
}
