import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  KeyValue,
  PutRequest,
  PutResponse,
} from '@quorate/protocol';
import type { CommandAnswer } from './command-answer.ts';
import { toKey, toKeyRange } from '../key-range.ts';
import { responseHeader } from '../response-header.ts';
import type { SlicedRead } from '../sliced-read.ts';
import { StoreError } from '../store-error.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';

/** Checks that a valid put can be executed now. Throws `lease-not-found` or `key-not-found`. */
export function checkPut(map: VersionedMap, request: PutRequest): void {
  if (request.lease !== 0n && !map.leases.exists(request.lease)) {
    throw new StoreError('lease-not-found');
  }
  checkPutTo(map, request);
}

/** Throws `key-not-found` if the put sets `ignoreValue` or `ignoreLease`, but the key does not exist. */
export function checkPutTo(map: VersionedMap, request: PutRequest): void {
  if ((request.ignoreValue || request.ignoreLease) && map.current(toKey(request.key)) === null) {
    throw new StoreError('key-not-found');
  }
}

/** Executes a put. The caller must have checked the request with `checkPut`. */
export function executePut(map: VersionedMap, request: PutRequest, answer: CommandAnswer): PutResponse {
  map.operations.puts += 1;
  if (request.lease !== 0n) map.leases.revive(request.lease);
  if (!request.prevKv && !request.ignoreValue && !request.ignoreLease) {
    map.put(request.key, request.value, request.lease);
    return { header: responseHeader(map.revision), prevKv: undefined };
  }
  const key = toKey(request.key);
  const current = map.current(key);
  const prevKv =
    request.prevKv && current !== null
      ? answer.part(undefined, (reader) => reader.answer(key, current, false))
      : undefined;
  const kept =
    (request.ignoreValue || request.ignoreLease) && current !== null ? map.load(key, current) : undefined;
  const value = request.ignoreValue && kept !== undefined ? kept.value : request.value;
  const lease = request.ignoreLease && kept !== undefined ? kept.lease : request.lease;
  map.put(request.key, value, lease);
  return { header: responseHeader(map.revision), prevKv };
}

/** Executes a valid deletion. If there is nothing to delete, no new revision is created. */
export function* executeDeleteRange(
  map: VersionedMap,
  request: DeleteRangeRequest,
  answer: CommandAnswer,
): SlicedRead<DeleteRangeResponse> {
  map.operations.deletes += 1;
  let deleted = 0;
  const prevKvs: KeyValue[] = [];
  let isAnswered = request.prevKv;
  yield* map.delete(toKeyRange(request.key, request.rangeEnd), (keys) => {
    deleted += keys.length;
    if (!isAnswered) return;
    const part = answer.part(null, (reader) =>
      keys.map(({ key, version }) => reader.answer(key, version, false)),
    );
    isAnswered = part !== null;
    if (part === null) prevKvs.length = 0;
    else for (const previous of part) prevKvs.push(previous);
  });
  return { header: responseHeader(map.revision), deleted, prevKvs };
}
