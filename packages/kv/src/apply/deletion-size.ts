import { tellEffects } from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';
import { isSingleKey, toKeyRange } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';

/**
 * How many keys of the index a command may visit to delete them, whatever the results of its comparisons. It stops
 * counting soon after `max`. Keys that the command itself puts are not counted: the size of a request limits them.
 */
export function deletionSize(map: VersionedMap, body: CommandBody, max: number): number {
  // A step of a quota's first count takes as long as a slice, so a slice has at most one.
  if (body.$case === 'quotaChange') return map.sliceKeys;
  let size = 0;
  tellEffects(body, {
    delete: ({ key, rangeEnd }) => {
      if (size <= max)
        size += isSingleKey(rangeEnd) ? 1 : map.index.sizeOf(toKeyRange(key, rangeEnd), max - size);
    },
    // Ending a lease counts as at least one key, even if the lease has none.
    endLease: (id) => {
      if (size <= max) size += Math.max(1, map.leases.get(id)?.keys.size ?? 0);
    },
  });
  return size;
}
