import type { PutResponse } from '@quorate/protocol';
import { KeyValue } from '../key-value.ts';

export type PutResult = {
  /** The revision of the put. */
  readonly revision: number;
  /** The previous entry. Null if there was none, or `previous` was not set. */
  readonly previous: KeyValue | null;
  /** The lease that was granted for `ttlSeconds`. 0n without that option. */
  readonly lease: bigint;
};

export function toPutResult({ header, prevKv }: PutResponse): PutResult {
  const previous = prevKv === undefined ? null : new KeyValue(prevKv);
  return { revision: header?.revision ?? 0, previous, lease: 0n };
}
