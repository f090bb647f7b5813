import type { DeleteRangeRequest, RequestOp } from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';
import { isSingleKey, toKeyRange } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';

/**
 * How many keys of the index a command may visit to delete them, whatever the results of its comparisons. It stops
 * counting soon after `max`. Keys that the command itself puts are not counted: the size of a request limits them.
 */
export function deletionSize(map: VersionedMap, body: CommandBody | undefined, max: number): number {
  if (body?.$case === 'deleteRange') return sizeOfRange(map, body.deleteRange, max);
  if (body?.$case === 'leaseRevoke') return map.leases.get(body.leaseRevoke.id)?.keys.size ?? 0;
  if (body?.$case === 'expireLeases') {
    // A lease without keys is work, too.
    return sum(body.expireLeases.ids, max, (id) => Math.max(1, map.leases.get(id)?.keys.size ?? 0));
  }
  if (body?.$case === 'txn') {
    const sizeOf = (operation: RequestOp, left: number): number => sizeOfOperation(map, operation, left);
    return Math.max(sum(body.txn.success, max, sizeOf), sum(body.txn.failure, max, sizeOf));
  }
  if (body?.$case !== 'writeBatch') return 0;
  return sum(body.writeBatch.writes, max, ({ operation }, left) => deletionSize(map, operation, left));
}

function sizeOfOperation(map: VersionedMap, { request }: RequestOp, max: number): number {
  if (request?.$case === 'requestDeleteRange') return sizeOfRange(map, request.requestDeleteRange, max);
  return request?.$case === 'requestTxn'
    ? deletionSize(map, { $case: 'txn', txn: request.requestTxn }, max)
    : 0;
}

function sizeOfRange(map: VersionedMap, { key, rangeEnd }: DeleteRangeRequest, max: number): number {
  return isSingleKey(rangeEnd) ? 1 : map.index.sizeOf(toKeyRange(key, rangeEnd), max);
}

function sum<Item>(items: readonly Item[], max: number, sizeOf: (item: Item, max: number) => number): number {
  let size = 0;
  for (const item of items) {
    size += sizeOf(item, max - size);
    if (size > max) break;
  }
  return size;
}
