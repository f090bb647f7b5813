import type { KeyRange } from '@quorate/client';
import { refuseEmpty } from './cli-error.ts';

/** Throws a usage error if a bound is empty, so that an unset variable does not widen the range. `firstKey` says how to write that key. */
export function withoutEmptyBounds(range: KeyRange, firstKey: string): KeyRange {
  if ('key' in range) refuseEmpty('the key', range.key, 'Give a key of at least one byte.');
  else if ('prefix' in range)
    refuseEmpty('the prefix', range.prefix, `For every key, give a range from the first key on. ${firstKey}`);
  else {
    refuseEmpty('the start of the range', range.from, firstKey);
    refuseEmpty('the end of the range', range.to, 'Give the first key that is not in the range.');
  }
  return range;
}
