import {
  type Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
} from '@quorate/protocol';
import type { KeyVersion } from '../index/key-history.ts';
import { isSingleKey, type Key, toKey, toKeyRange } from '../key-range.ts';
import type { Reader } from './reader.ts';
import type { SlicedRead } from '../sliced-read.ts';

const absent: KeyVersion = { modRevision: 0, createRevision: 0, version: 0, position: 0 };
const noBytes = new Uint8Array(0);

/**
 * Whether a comparison holds for a key, or for every key of a range. If there is no key, its numbers count as zero, but
 * comparisons of its value never hold. If the comparison has a `count`, the number of keys must also equal it.
 */
export function* holds(reader: Reader, compare: Compare): SlicedRead<boolean> {
  if (isSingleKey(compare.rangeEnd)) {
    const key = toKey(compare.key);
    const version = reader.versionAt(key, reader.revision);
    if (!hasCount(compare, version === null ? 0 : 1)) return false;
    return version === null ? holdsForNothing(reader, compare) : holdsFor(reader, compare, key, version);
  }
  let count = 0;
  const range = toKeyRange(compare.key, compare.rangeEnd);
  const exception = yield* reader.walk(range, reader.revision, (key, version) => {
    count += 1;
    return holdsFor(reader, compare, key, version);
  });
  if (!hasCount(compare, count)) return false;
  return count > 0 ? exception === null : holdsForNothing(reader, compare);
}

function hasCount(compare: Compare, count: number): boolean {
  return (compare.count ?? count) === count;
}

function holdsForNothing(reader: Reader, compare: Compare): boolean {
  return compare.target !== Target.VALUE && holdsFor(reader, compare, '', absent);
}

function holdsFor(reader: Reader, compare: Compare, key: Key, version: KeyVersion): boolean {
  const order = orderOf(reader, compare, key, version);
  switch (compare.result) {
    case Result.EQUAL:
      return order === 0;
    case Result.GREATER:
      return order > 0;
    case Result.LESS:
      return order < 0;
    case Result.NOT_EQUAL:
      return order !== 0;
    default:
      // As in etcd, a comparison with an unknown result always holds.
      return true;
  }
}

/** Compares a property of the key with the target. Negative if it is less. A missing target means zero or no bytes. */
function orderOf(reader: Reader, { target, targetUnion }: Compare, key: Key, version: KeyVersion): number {
  switch (target) {
    case Target.VERSION:
      return version.version - (targetUnion?.$case === 'version' ? targetUnion.version : 0);
    case Target.CREATE:
      return (
        version.createRevision - (targetUnion?.$case === 'createRevision' ? targetUnion.createRevision : 0)
      );
    case Target.MOD:
      return version.modRevision - (targetUnion?.$case === 'modRevision' ? targetUnion.modRevision : 0);
    case Target.VALUE:
      return Buffer.compare(
        reader.load(key, version).value,
        targetUnion?.$case === 'value' ? targetUnion.value : noBytes,
      );
    case Target.LEASE: {
      const lease = version === absent ? 0n : reader.load(key, version).lease;
      const other = targetUnion?.$case === 'lease' ? targetUnion.lease : 0n;
      return lease < other ? -1 : lease > other ? 1 : 0;
    }
    default:
      // As in etcd, an unknown target is always equal.
      return 0;
  }
}
