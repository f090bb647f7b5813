// Code generated from quorate/v1/leases.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../../wire/message-codec.ts';
import { ResponseHeader } from '../../etcdserverpb/header.ts';

export type ListLeasesRequest = {
  /** 0 means 100. At most 1,000. */
  limit: number;
};

export const ListLeasesRequest: MessageCodec<ListLeasesRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.limit !== 0) writer.uint32(8).uint32(message.limit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListLeasesRequest = { limit: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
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
      limit: base.limit ?? 0,
    };
  },
};

export type ListLeasesResponse = {
  header: ResponseHeader | undefined;
  /** How many leases the user may see. */
  total: number;
  /** The one that ends first comes first. */
  leases: LeaseSummary[];
};

export const ListLeasesResponse: MessageCodec<ListLeasesResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.total !== 0) writer.uint32(16).uint64(message.total);
    for (const each of message.leases) LeaseSummary.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListLeasesResponse = { header: undefined, total: 0, leases: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.total = reader.uint64Number();
          break;
        case 26:
          message.leases.push(LeaseSummary.decode(reader, reader.uint32()));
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
      total: base.total ?? 0,
      leases: base.leases?.map(LeaseSummary.create) ?? [],
    };
  },
};

export type LeaseSummary = {
  id: bigint;
  /** In seconds. */
  grantedTtl: number;
  /** 0 if the lease has expired and will end soon. */
  remainingMs: number;
  /** How many keys the user may read. */
  keyCount: number;
  /** Up to ten of them. */
  keys: Uint8Array[];
};

export const LeaseSummary: MessageCodec<LeaseSummary> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).int64(message.id);
    if (message.grantedTtl !== 0) writer.uint32(16).uint64(message.grantedTtl);
    if (message.remainingMs !== 0) writer.uint32(24).uint64(message.remainingMs);
    if (message.keyCount !== 0) writer.uint32(32).uint64(message.keyCount);
    for (const each of message.keys) writer.uint32(42).bytes(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseSummary = { id: 0n, grantedTtl: 0, remainingMs: 0, keyCount: 0, keys: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.int64();
          break;
        case 16:
          message.grantedTtl = reader.uint64Number();
          break;
        case 24:
          message.remainingMs = reader.uint64Number();
          break;
        case 32:
          message.keyCount = reader.uint64Number();
          break;
        case 42:
          message.keys.push(reader.bytes());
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
      id: ifPresent(base.id, BigInt) ?? 0n,
      grantedTtl: base.grantedTtl ?? 0,
      remainingMs: base.remainingMs ?? 0,
      keyCount: base.keyCount ?? 0,
      keys: base.keys?.slice() ?? [],
    };
  },
};

export type ListQueuesRequest = {
  /** 0 means 100. At most 1,000. */
  limit: number;
};

export const ListQueuesRequest: MessageCodec<ListQueuesRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.limit !== 0) writer.uint32(8).uint32(message.limit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListQueuesRequest = { limit: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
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
      limit: base.limit ?? 0,
    };
  },
};

export type ListQueuesResponse = {
  header: ResponseHeader | undefined;
  /** How many names have a queue whose keys the user may read. */
  total: number;
  /** By name. */
  queues: Queue[];
};

export const ListQueuesResponse: MessageCodec<ListQueuesResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.total !== 0) writer.uint32(16).uint64(message.total);
    for (const each of message.queues) Queue.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListQueuesResponse = { header: undefined, total: 0, queues: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.total = reader.uint64Number();
          break;
        case 26:
          message.queues.push(Queue.decode(reader, reader.uint32()));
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
      total: base.total ?? 0,
      queues: base.queues?.map(Queue.create) ?? [],
    };
  },
};

export type Queue = {
  /** Of the lock or the election. */
  name: Uint8Array;
  /** How many clients are in the queue, with the owner. */
  length: number;
  /** The first twenty. The first of them is the owner. */
  places: QueuePlace[];
};

export const Queue: MessageCodec<Queue> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name.length > 0) writer.uint32(10).bytes(message.name);
    if (message.length !== 0) writer.uint32(16).uint64(message.length);
    for (const each of message.places) QueuePlace.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Queue = { name: noBytes, length: 0, places: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.bytes();
          break;
        case 16:
          message.length = reader.uint64Number();
          break;
        case 26:
          message.places.push(QueuePlace.decode(reader, reader.uint32()));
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
      name: base.name ?? noBytes,
      length: base.length ?? 0,
      places: base.places?.map(QueuePlace.create) ?? [],
    };
  },
};

export type QueuePlace = {
  lease: bigint;
  /** The owner's is its fencing token. */
  createRevision: number;
  remainingMs: number;
  /** The beginning of the value, up to 200 bytes. `quorate lock` names its process there. */
  value: Uint8Array;
};

export const QueuePlace: MessageCodec<QueuePlace> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.lease !== 0n) writer.uint32(8).int64(message.lease);
    if (message.createRevision !== 0) writer.uint32(16).uint64(message.createRevision);
    if (message.remainingMs !== 0) writer.uint32(24).uint64(message.remainingMs);
    if (message.value.length > 0) writer.uint32(34).bytes(message.value);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: QueuePlace = { lease: 0n, createRevision: 0, remainingMs: 0, value: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.lease = reader.int64();
          break;
        case 16:
          message.createRevision = reader.uint64Number();
          break;
        case 24:
          message.remainingMs = reader.uint64Number();
          break;
        case 34:
          message.value = reader.bytes();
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
      lease: ifPresent(base.lease, BigInt) ?? 0n,
      createRevision: base.createRevision ?? 0,
      remainingMs: base.remainingMs ?? 0,
      value: base.value ?? noBytes,
    };
  },
};

export const leasesService = {
  serviceName: 'quorate.v1.Leases',
  methods: {
    /** Lists the leases that end soonest. */
    list: {
      path: '/quorate.v1.Leases/List',
      requestStream: false as const,
      responseStream: false as const,
      request: ListLeasesRequest,
      response: ListLeasesResponse,
    },
    /**
     * Lists locks and elections with the clients that wait for them. A client that wants the name `a` has a key `a/LEASE`
     * under its lease, so a key that ends with the id of its own lease counts as a place in a queue.
     */
    queues: {
      path: '/quorate.v1.Leases/Queues',
      requestStream: false as const,
      responseStream: false as const,
      request: ListQueuesRequest,
      response: ListQueuesResponse,
    },
  },
};
