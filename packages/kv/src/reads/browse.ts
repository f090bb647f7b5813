import type {
  DeletedRequest,
  DeletedResponse,
  ListEntry,
  ListRequest,
  ListResponse,
  PastVersion,
  ValuePreview,
  VersionsRequest,
  VersionsResponse,
} from '@quorate/protocol';
import type { KeyVersion } from '../index/key-history.ts';
import { afterPrefix, type Key, type KeyRange, toBytes, toKey, toKeyRange } from '../key-range.ts';
import type { Reader } from './reader.ts';
import { responseHeader } from '../response-header.ts';
import type { SlicedRead } from '../sliced-read.ts';

const defaultLimit = 1_000;
const searchedKeysMax = 100_000;
const entryOverheadBytes = 256;
const noKey = new Uint8Array(0);

/** Lists keys and folders: see browse.proto. A folder is skipped as soon as its first key was found. */
export function* listFolders(reader: Reader, request: ListRequest): SlicedRead<ListResponse> {
  const limit = request.limit || defaultLimit;
  const separator = toKey(request.separator);
  const entries: ListEntry[] = [];
  let rest: KeyRange | null = toKeyRange(request.key, request.rangeEnd);
  while (rest !== null) {
    const found: { folder: Key | null } = { folder: null };
    const stoppedAt: Key | null = yield* reader.walk(rest, reader.revision, (key, stored) => {
      if (entries.length === limit) return false;
      found.folder = folderOf(key, separator, request.prefixLength);
      reader.hold(entryOverheadBytes + key.length);
      if (found.folder === null) {
        const { modRevision, version } = stored;
        const preview = previewOf(reader, key, stored, request.previewBytes);
        entries.push({ key: toBytes(key), isFolder: false, modRevision, version, preview });
        return true;
      }
      entries.push({
        key: toBytes(found.folder),
        isFolder: true,
        modRevision: 0,
        version: 0,
        preview: undefined,
      });
      return false;
    });
    if (stoppedAt !== null && found.folder === null) {
      return { header: responseHeader(reader.revision), entries, next: toBytes(stoppedAt) };
    }
    rest = found.folder === null ? null : after(found.folder, rest);
    yield* reader.pause();
  }
  return { header: responseHeader(reader.revision), entries, next: noKey };
}

/** Lists the keys with the request's suffix in some ranges, which are in order: see browse.proto. */
export function* searchKeys(
  reader: Reader,
  request: ListRequest,
  ranges: readonly KeyRange[],
): SlicedRead<ListResponse> {
  const limit = request.limit || defaultLimit;
  const suffix = toKey(request.suffix ?? noKey);
  const entries: ListEntry[] = [];
  let searched = 0;
  for (const range of ranges) {
    const stoppedAt = yield* reader.walk(range, reader.revision, (key, stored) => {
      if (entries.length === limit || searched === searchedKeysMax) return false;
      searched += 1;
      if (!key.endsWith(suffix)) return true;
      reader.hold(entryOverheadBytes + key.length);
      const { modRevision, version } = stored;
      const preview = previewOf(reader, key, stored, request.previewBytes);
      entries.push({ key: toBytes(key), isFolder: false, modRevision, version, preview });
      return true;
    });
    if (stoppedAt !== null)
      return { header: responseHeader(reader.revision), entries, next: toBytes(stoppedAt) };
    yield* reader.pause();
  }
  return { header: responseHeader(reader.revision), entries, next: noKey };
}

function previewOf(
  reader: Reader,
  key: Key,
  version: KeyVersion,
  bytesMax: number | undefined,
): ValuePreview | undefined {
  if (bytesMax === undefined || bytesMax === 0) return undefined;
  const { value, lease } = reader.load(key, version);
  // A copy, because a view would keep the whole value in memory.
  const beginning = new Uint8Array(value.subarray(0, bytesMax));
  reader.hold(beginning.length);
  return { beginning, size: value.length, lease };
}

/** The part of a key that names its folder, or null. Separators directly after the prefix are part of the name. */
export function folderOf(key: Key, separator: Key, prefixLength: number): Key | null {
  if (separator === '') return null;
  let start = prefixLength;
  while (key.startsWith(separator, start)) start += separator.length;
  const at = key.indexOf(separator, start);
  return at === -1 ? null : key.slice(0, at + separator.length);
}

/** The part of a range after all keys of a folder. */
function after(folder: Key, { end }: KeyRange): KeyRange | null {
  const start = afterPrefix(folder);
  return start === null || (end !== null && start >= end) ? null : { start, end };
}

/** Lists the versions of a key: see browse.proto. */
export function* listVersions(reader: Reader, request: VersionsRequest): SlicedRead<VersionsResponse> {
  const { compactedRevision } = reader.map;
  const limit = request.limit || defaultLimit;
  const key = toKey(request.key);
  const versions: PastVersion[] = [];
  let next = reader.versionBefore(key, Math.min(request.before || Infinity, reader.revision + 1));
  // A version is readable at the revision before the next one.
  let readableTo = request.before ? request.before - 1 : reader.revision;
  while (next !== null && readableTo >= compactedRevision && versions.length < limit) {
    const { modRevision, createRevision, version } = next;
    const readableRevision = version === 0 ? 0 : Math.max(modRevision, compactedRevision);
    reader.hold(entryOverheadBytes);
    versions.push({ modRevision, createRevision, version, readableRevision });
    readableTo = modRevision - 1;
    yield* reader.pause();
    next = reader.versionBefore(key, modRevision);
  }
  const more = next !== null && readableTo >= compactedRevision;
  return { header: responseHeader(reader.revision), versions, more, compactedRevision };
}

/** Lists deleted keys: see browse.proto. */
export function* listDeleted(reader: Reader, request: DeletedRequest): SlicedRead<DeletedResponse> {
  const { compactedRevision } = reader.map;
  const limit = request.limit || defaultLimit;
  const keys: DeletedResponse['keys'] = [];
  const range = toKeyRange(request.key, request.rangeEnd);
  const stoppedAt = yield* reader.walkHistories(range, compactedRevision, (key, history) => {
    if (keys.length === limit) return false;
    const { modRevision, isDeleted } = history;
    const isReadable = modRevision > compactedRevision && modRevision <= reader.revision;
    if (isDeleted && isReadable && history.at(modRevision - 1) !== null) {
      reader.hold(entryOverheadBytes + key.length);
      keys.push({ key: toBytes(key), deletedRevision: modRevision });
    }
    return true;
  });
  return {
    header: responseHeader(reader.revision),
    keys,
    next: stoppedAt === null ? noKey : toBytes(stoppedAt),
  };
}
