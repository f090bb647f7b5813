import { covers, type Span } from '../../../api/permissions.ts';
import { shownKey } from '../../data/store/key.ts';
import { prefixOf } from '../../data/store/key-range.ts';

/** What is watched until the user chooses: all keys, or else the first readable prefix. */
export function defaultPrefix(readable: readonly Span[]): string {
  if (covers(readable, { start: '', end: null })) return '';
  return shownKey(readable.flatMap((span) => prefixOf(span) ?? []).toSorted()[0] ?? '');
}
