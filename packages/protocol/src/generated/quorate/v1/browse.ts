// Code generated from quorate/v1/browse.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../../wire/message-codec.ts';
import { ResponseHeader } from '../../etcdserverpb/header.ts';

export type ListRequest = {
  /** The range, as in etcd's RangeRequest. */
  key: Uint8Array;
  rangeEnd: Uint8Array;
  /** All keys with the same bytes up to the separator are in one folder. Without a separator there are no folders. */
  separator: Uint8Array;
  /** Separators count only after so many bytes of a key, and after those that follow immediately. */
  prefixLength: number;
  /** The most entries. 0 means 1,000. */
  limit: number;
  /** Unless this is 0, each key has a preview with at most so many bytes of its value. */
  previewBytes?: number | undefined;
  /**
   * Searches: lists only the keys that end with these bytes and that the caller may read, without folders. An answer covers at
   * most 100,000 keys, so it may have `next` and no entries.
   */
  suffix?: Uint8Array | undefined;
};

export const ListRequest: MessageCodec<ListRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.rangeEnd.length > 0) writer.uint32(18).bytes(message.rangeEnd);
    if (message.separator.length > 0) writer.uint32(26).bytes(message.separator);
    if (message.prefixLength !== 0) writer.uint32(32).uint32(message.prefixLength);
    if (message.limit !== 0) writer.uint32(40).uint32(message.limit);
    if (message.previewBytes !== undefined) writer.uint32(48).uint32(message.previewBytes);
    if (message.suffix !== undefined) writer.uint32(58).bytes(message.suffix);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListRequest = { key: noBytes, rangeEnd: noBytes, separator: noBytes, prefixLength: 0, limit: 0, previewBytes: undefined, suffix: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 18:
          message.rangeEnd = reader.bytes();
          break;
        case 26:
          message.separator = reader.bytes();
          break;
        case 32:
          message.prefixLength = reader.uint32();
          break;
        case 40:
          message.limit = reader.uint32();
          break;
        case 48:
          message.previewBytes = reader.uint32();
          break;
        case 58:
          message.suffix = reader.bytes();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      key: base.key ?? noBytes,
      rangeEnd: base.rangeEnd ?? noBytes,
      separator: base.separator ?? noBytes,
      prefixLength: base.prefixLength ?? 0,
      limit: base.limit ?? 0,
      previewBytes: base.previewBytes ?? undefined,
      suffix: base.suffix ?? undefined,
    };
  },
};

export type ListResponse = {
  header: ResponseHeader | undefined;
  /** In the order of the keys. */
  entries: ListEntry[];
  /** The first key that is not in the answer. Empty if there is none. */
  next: Uint8Array;
};

export const ListResponse: MessageCodec<ListResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.entries) ListEntry.encode(each, writer.uint32(18).fork()).join();
    if (message.next.length > 0) writer.uint32(26).bytes(message.next);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListResponse = { header: undefined, entries: [], next: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.entries.push(ListEntry.decode(reader, reader.uint32()));
          break;
        case 26:
          message.next = reader.bytes();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      header: ifPresent(base.header, ResponseHeader.create),
      entries: base.entries?.map(ListEntry.create) ?? [],
      next: base.next ?? noBytes,
    };
  },
};

export type ListEntry = {
  /** A key, or what the keys of a folder begin with, including the separator. */
  key: Uint8Array;
  isFolder: boolean;
  /** Those of a key. 0 for a folder. */
  modRevision: number;
  version: number;
  /** Only for a key, and only if the request has preview_bytes. */
  preview?: ValuePreview | undefined;
};

export const ListEntry: MessageCodec<ListEntry> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.isFolder) writer.uint32(16).bool(message.isFolder);
    if (message.modRevision !== 0) writer.uint32(24).uint64(message.modRevision);
    if (message.version !== 0) writer.uint32(32).uint64(message.version);
    if (message.preview !== undefined) ValuePreview.encode(message.preview, writer.uint32(42).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListEntry = { key: noBytes, isFolder: false, modRevision: 0, version: 0, preview: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 16:
          message.isFolder = reader.bool();
          break;
        case 24:
          message.modRevision = reader.uint64Number();
          break;
        case 32:
          message.version = reader.uint64Number();
          break;
        case 42:
          message.preview = ValuePreview.decode(reader, reader.uint32());
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      key: base.key ?? noBytes,
      isFolder: base.isFolder ?? false,
      modRevision: base.modRevision ?? 0,
      version: base.version ?? 0,
      preview: ifPresent(base.preview, ValuePreview.create),
    };
  },
};

export type ValuePreview = {
  /** The first bytes of the value. */
  beginning: Uint8Array;
  /** The size of the whole value, in bytes. */
  size: number;
  /** 0 if the key has none. */
  lease: bigint;
};

export const ValuePreview: MessageCodec<ValuePreview> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.beginning.length > 0) writer.uint32(10).bytes(message.beginning);
    if (message.size !== 0) writer.uint32(16).uint32(message.size);
    if (message.lease !== 0n) writer.uint32(24).int64(message.lease);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ValuePreview = { beginning: noBytes, size: 0, lease: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.beginning = reader.bytes();
          break;
        case 16:
          message.size = reader.uint32();
          break;
        case 24:
          message.lease = reader.int64();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      beginning: base.beginning ?? noBytes,
      size: base.size ?? 0,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
    };
  },
};

export type VersionsRequest = {
  key: Uint8Array;
  /** Lists only versions that were made before this revision. 0 means all. */
  before: number;
  /** The most versions. 0 means 1,000. */
  limit: number;
};

export const VersionsRequest: MessageCodec<VersionsRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.before !== 0) writer.uint32(16).uint64(message.before);
    if (message.limit !== 0) writer.uint32(24).uint32(message.limit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: VersionsRequest = { key: noBytes, before: 0, limit: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 16:
          message.before = reader.uint64Number();
          break;
        case 24:
          message.limit = reader.uint32();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      key: base.key ?? noBytes,
      before: base.before ?? 0,
      limit: base.limit ?? 0,
    };
  },
};

export type VersionsResponse = {
  header: ResponseHeader | undefined;
  versions: PastVersion[];
  /** Whether there are older versions that can be read. */
  more: boolean;
  /** The oldest revision that can be read. */
  compactedRevision: number;
};

export const VersionsResponse: MessageCodec<VersionsResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.versions) PastVersion.encode(each, writer.uint32(18).fork()).join();
    if (message.more) writer.uint32(24).bool(message.more);
    if (message.compactedRevision !== 0) writer.uint32(32).uint64(message.compactedRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: VersionsResponse = { header: undefined, versions: [], more: false, compactedRevision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.versions.push(PastVersion.decode(reader, reader.uint32()));
          break;
        case 24:
          message.more = reader.bool();
          break;
        case 32:
          message.compactedRevision = reader.uint64Number();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      header: ifPresent(base.header, ResponseHeader.create),
      versions: base.versions?.map(PastVersion.create) ?? [],
      more: base.more ?? false,
      compactedRevision: base.compactedRevision ?? 0,
    };
  },
};

/** A version of a key, or its deletion. */
export type PastVersion = {
  modRevision: number;
  /** Both are 0 for a deletion. */
  createRevision: number;
  version: number;
  /** A Range at this revision has this version. 0 for a deletion. */
  readableRevision: number;
};

export const PastVersion: MessageCodec<PastVersion> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.modRevision !== 0) writer.uint32(8).uint64(message.modRevision);
    if (message.createRevision !== 0) writer.uint32(16).uint64(message.createRevision);
    if (message.version !== 0) writer.uint32(24).uint64(message.version);
    if (message.readableRevision !== 0) writer.uint32(32).uint64(message.readableRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PastVersion = { modRevision: 0, createRevision: 0, version: 0, readableRevision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.modRevision = reader.uint64Number();
          break;
        case 16:
          message.createRevision = reader.uint64Number();
          break;
        case 24:
          message.version = reader.uint64Number();
          break;
        case 32:
          message.readableRevision = reader.uint64Number();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      modRevision: base.modRevision ?? 0,
      createRevision: base.createRevision ?? 0,
      version: base.version ?? 0,
      readableRevision: base.readableRevision ?? 0,
    };
  },
};

export type DeletedRequest = {
  /** The range, as in etcd's RangeRequest. */
  key: Uint8Array;
  rangeEnd: Uint8Array;
  /** The most keys. 0 means 1,000. */
  limit: number;
};

export const DeletedRequest: MessageCodec<DeletedRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.rangeEnd.length > 0) writer.uint32(18).bytes(message.rangeEnd);
    if (message.limit !== 0) writer.uint32(24).uint32(message.limit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DeletedRequest = { key: noBytes, rangeEnd: noBytes, limit: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 18:
          message.rangeEnd = reader.bytes();
          break;
        case 24:
          message.limit = reader.uint32();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      key: base.key ?? noBytes,
      rangeEnd: base.rangeEnd ?? noBytes,
      limit: base.limit ?? 0,
    };
  },
};

export type DeletedResponse = {
  header: ResponseHeader | undefined;
  /** In the order of the keys. */
  keys: DeletedKey[];
  /** The first key that was not examined. Empty if there is none. */
  next: Uint8Array;
};

export const DeletedResponse: MessageCodec<DeletedResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.keys) DeletedKey.encode(each, writer.uint32(18).fork()).join();
    if (message.next.length > 0) writer.uint32(26).bytes(message.next);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DeletedResponse = { header: undefined, keys: [], next: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.keys.push(DeletedKey.decode(reader, reader.uint32()));
          break;
        case 26:
          message.next = reader.bytes();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      header: ifPresent(base.header, ResponseHeader.create),
      keys: base.keys?.map(DeletedKey.create) ?? [],
      next: base.next ?? noBytes,
    };
  },
};

export type DeletedKey = {
  key: Uint8Array;
  /** The revision that deleted it. A Range at the revision before has its last version. */
  deletedRevision: number;
};

export const DeletedKey: MessageCodec<DeletedKey> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.deletedRevision !== 0) writer.uint32(16).uint64(message.deletedRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DeletedKey = { key: noBytes, deletedRevision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 16:
          message.deletedRevision = reader.uint64Number();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      key: base.key ?? noBytes,
      deletedRevision: base.deletedRevision ?? 0,
    };
  },
};

export type UsageRequest = {
  /** Only keys that begin with this. Empty means all. */
  prefix: Uint8Array;
  /** As in ListRequest. Empty means "/". */
  separator: Uint8Array;
  /** A row ends with so many separators after the prefix. A key with fewer is a row of its own. 0 means 1. */
  depth: number;
  /** The most rows. 0 means 20, and more than 1,000 means 1,000. */
  limit: number;
};

export const UsageRequest: MessageCodec<UsageRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    if (message.separator.length > 0) writer.uint32(18).bytes(message.separator);
    if (message.depth !== 0) writer.uint32(24).uint32(message.depth);
    if (message.limit !== 0) writer.uint32(32).uint32(message.limit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: UsageRequest = { prefix: noBytes, separator: noBytes, depth: 0, limit: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.prefix = reader.bytes();
          break;
        case 18:
          message.separator = reader.bytes();
          break;
        case 24:
          message.depth = reader.uint32();
          break;
        case 32:
          message.limit = reader.uint32();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      prefix: base.prefix ?? noBytes,
      separator: base.separator ?? noBytes,
      depth: base.depth ?? 0,
      limit: base.limit ?? 0,
    };
  },
};

export type LargestRequest = {
};

export const LargestRequest: MessageCodec<LargestRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LargestRequest = {  };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create() {
    return {
    };
  },
};

export type UsageResponse = {
  header: ResponseHeader | undefined;
  /** The largest first, by live and history bytes together. */
  rows: UsageRow[];
  /** The sum of the rows beyond the limit, and their number. */
  rest: UsageRow | undefined;
  restRows: number;
  total: UsageRow | undefined;
  /** The time in which writes were counted: the last minute, or less after a start or a compaction. 0 if they are unknown. */
  windowMs: number;
  /** The caller may read only a part of the prefix, and only that part was measured. */
  isPartial: boolean;
  /** Only if the whole store was measured. */
  store?: StoreUsage | undefined;
};

export const UsageResponse: MessageCodec<UsageResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.rows) UsageRow.encode(each, writer.uint32(18).fork()).join();
    if (message.rest !== undefined) UsageRow.encode(message.rest, writer.uint32(26).fork()).join();
    if (message.restRows !== 0) writer.uint32(32).uint64(message.restRows);
    if (message.total !== undefined) UsageRow.encode(message.total, writer.uint32(42).fork()).join();
    if (message.windowMs !== 0) writer.uint32(48).uint32(message.windowMs);
    if (message.isPartial) writer.uint32(56).bool(message.isPartial);
    if (message.store !== undefined) StoreUsage.encode(message.store, writer.uint32(66).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: UsageResponse = { header: undefined, rows: [], rest: undefined, restRows: 0, total: undefined, windowMs: 0, isPartial: false, store: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.rows.push(UsageRow.decode(reader, reader.uint32()));
          break;
        case 26:
          message.rest = UsageRow.decode(reader, reader.uint32());
          break;
        case 32:
          message.restRows = reader.uint64Number();
          break;
        case 42:
          message.total = UsageRow.decode(reader, reader.uint32());
          break;
        case 48:
          message.windowMs = reader.uint32();
          break;
        case 56:
          message.isPartial = reader.bool();
          break;
        case 66:
          message.store = StoreUsage.decode(reader, reader.uint32());
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      header: ifPresent(base.header, ResponseHeader.create),
      rows: base.rows?.map(UsageRow.create) ?? [],
      rest: ifPresent(base.rest, UsageRow.create),
      restRows: base.restRows ?? 0,
      total: ifPresent(base.total, UsageRow.create),
      windowMs: base.windowMs ?? 0,
      isPartial: base.isPartial ?? false,
      store: ifPresent(base.store, StoreUsage.create),
    };
  },
};

/** What fills the store besides keys and values. The bytes of leases and client sessions are estimates. */
export type StoreUsage = {
  leases: number;
  leaseBytes: number;
  clientSessions: number;
  /** With the answers that are kept for retries. */
  clientSessionBytes: number;
  /** The rest of the size in use: headers of versions, compacted versions that wait for removal, users, the engine's pages. */
  overheadBytes: number;
};

export const StoreUsage: MessageCodec<StoreUsage> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.leases !== 0) writer.uint32(8).uint64(message.leases);
    if (message.leaseBytes !== 0) writer.uint32(16).uint64(message.leaseBytes);
    if (message.clientSessions !== 0) writer.uint32(24).uint64(message.clientSessions);
    if (message.clientSessionBytes !== 0) writer.uint32(32).uint64(message.clientSessionBytes);
    if (message.overheadBytes !== 0) writer.uint32(40).uint64(message.overheadBytes);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: StoreUsage = { leases: 0, leaseBytes: 0, clientSessions: 0, clientSessionBytes: 0, overheadBytes: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.leases = reader.uint64Number();
          break;
        case 16:
          message.leaseBytes = reader.uint64Number();
          break;
        case 24:
          message.clientSessions = reader.uint64Number();
          break;
        case 32:
          message.clientSessionBytes = reader.uint64Number();
          break;
        case 40:
          message.overheadBytes = reader.uint64Number();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      leases: base.leases ?? 0,
      leaseBytes: base.leaseBytes ?? 0,
      clientSessions: base.clientSessions ?? 0,
      clientSessionBytes: base.clientSessionBytes ?? 0,
      overheadBytes: base.overheadBytes ?? 0,
    };
  },
};

/** Bytes are those of keys and values, without the overhead of the engine. */
export type UsageRow = {
  /** Empty in a sum. */
  prefix: Uint8Array;
  /** The row is one key, not all that begin with it. */
  isKey: boolean;
  keys: number;
  liveBytes: number;
  /** Replaced versions and deletions that are not compacted. */
  historyBytes: number;
  /** Puts and deletions of keys within window_ms. */
  writes: number;
};

export const UsageRow: MessageCodec<UsageRow> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    if (message.isKey) writer.uint32(16).bool(message.isKey);
    if (message.keys !== 0) writer.uint32(24).uint64(message.keys);
    if (message.liveBytes !== 0) writer.uint32(32).uint64(message.liveBytes);
    if (message.historyBytes !== 0) writer.uint32(40).uint64(message.historyBytes);
    if (message.writes !== 0) writer.uint32(48).uint64(message.writes);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: UsageRow = { prefix: noBytes, isKey: false, keys: 0, liveBytes: 0, historyBytes: 0, writes: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.prefix = reader.bytes();
          break;
        case 16:
          message.isKey = reader.bool();
          break;
        case 24:
          message.keys = reader.uint64Number();
          break;
        case 32:
          message.liveBytes = reader.uint64Number();
          break;
        case 40:
          message.historyBytes = reader.uint64Number();
          break;
        case 48:
          message.writes = reader.uint64Number();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      prefix: base.prefix ?? noBytes,
      isKey: base.isKey ?? false,
      keys: base.keys ?? 0,
      liveBytes: base.liveBytes ?? 0,
      historyBytes: base.historyBytes ?? 0,
      writes: base.writes ?? 0,
    };
  },
};

export const browseService = {
  serviceName: 'quorate.v1.Browse',
  methods: {
    /** Lists the keys of a range as if a separator made folders of them. A folder costs the same whatever is in it. */
    list: {
      path: '/quorate.v1.Browse/List',
      requestStream: false as const,
      responseStream: false as const,
      request: ListRequest,
      response: ListResponse,
    },
    /** Lists the versions of a key that can still be read, and its deletions, newest first. */
    versions: {
      path: '/quorate.v1.Browse/Versions',
      requestStream: false as const,
      responseStream: false as const,
      request: VersionsRequest,
      response: VersionsResponse,
    },
    /** Lists the keys of a range that do not exist any more, but whose last version can still be read. */
    deleted: {
      path: '/quorate.v1.Browse/Deleted',
      requestStream: false as const,
      responseStream: false as const,
      request: DeletedRequest,
      response: DeletedResponse,
    },
    /** Sums keys, bytes and writes by prefix, of the keys that the caller may read. It reads every version of them. */
    usage: {
      path: '/quorate.v1.Browse/Usage',
      requestStream: false as const,
      responseStream: false as const,
      request: UsageRequest,
      response: UsageResponse,
    },
    /** The three largest prefixes, from a measurement that callers share for up to a minute. The caller must be able to read all keys. */
    largest: {
      path: '/quorate.v1.Browse/Largest',
      requestStream: false as const,
      responseStream: false as const,
      request: LargestRequest,
      response: UsageResponse,
    },
  },
};
