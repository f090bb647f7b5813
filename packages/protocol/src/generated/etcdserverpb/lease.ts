// Code generated from etcdserverpb/lease.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../wire/message-codec.ts';
import { ResponseHeader } from './header.ts';

/** A TTL (time to live) is in seconds everywhere. */
export type LeaseGrantRequest = {
  TTL: number;
  /** The client's choice; 0 lets the server choose. */
  ID: bigint;
  /**
   * Quorate's own. The lease is only a time to live that keys share: it counts the time in
   * which the cluster is stopped, and after its first minute it may be unlisted when it has no keys.
   * With an ID from 0x6c6f630000000000 to 0x6c6f63ffffffffff it is the lease of a lock or another owner that counts downtime.
   */
  forKeys?: boolean | undefined;
};

export const LeaseGrantRequest: MessageCodec<LeaseGrantRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.TTL !== 0) writer.uint32(8).int64(message.TTL);
    if (message.ID !== 0n) writer.uint32(16).int64(message.ID);
    if (message.forKeys !== undefined) writer.uint32(8000).bool(message.forKeys);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseGrantRequest = { TTL: 0, ID: 0n, forKeys: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.TTL = reader.int64Number();
          break;
        case 16:
          message.ID = reader.int64();
          break;
        case 8000:
          message.forKeys = reader.bool();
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
      TTL: base.TTL ?? 0,
      ID: ifPresent(base.ID, BigInt) ?? 0n,
      forKeys: base.forKeys ?? undefined,
    };
  },
};

export type LeaseGrantResponse = {
  header: ResponseHeader | undefined;
  ID: bigint;
  /** What was granted, which may be more than asked. */
  TTL: number;
  error: string;
};

export const LeaseGrantResponse: MessageCodec<LeaseGrantResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.ID !== 0n) writer.uint32(16).int64(message.ID);
    if (message.TTL !== 0) writer.uint32(24).int64(message.TTL);
    if (message.error !== '') writer.uint32(34).string(message.error);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseGrantResponse = { header: undefined, ID: 0n, TTL: 0, error: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.ID = reader.int64();
          break;
        case 24:
          message.TTL = reader.int64Number();
          break;
        case 34:
          message.error = reader.string();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
      TTL: base.TTL ?? 0,
      error: base.error ?? '',
    };
  },
};

export type LeaseRevokeRequest = {
  ID: bigint;
};

export const LeaseRevokeRequest: MessageCodec<LeaseRevokeRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).int64(message.ID);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseRevokeRequest = { ID: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.int64();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
    };
  },
};

export type LeaseRevokeResponse = {
  header: ResponseHeader | undefined;
};

export const LeaseRevokeResponse: MessageCodec<LeaseRevokeResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseRevokeResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
    };
  },
};

/** How much of a lease was left at some moment, so that a new leader need not start it anew. */
export type LeaseCheckpoint = {
  ID: bigint;
  remainingTTL: number;
};

export const LeaseCheckpoint: MessageCodec<LeaseCheckpoint> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).int64(message.ID);
    if (message.remainingTTL !== 0) writer.uint32(16).int64(message.remainingTTL);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseCheckpoint = { ID: 0n, remainingTTL: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.int64();
          break;
        case 16:
          message.remainingTTL = reader.int64Number();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
      remainingTTL: base.remainingTTL ?? 0,
    };
  },
};

export type LeaseCheckpointRequest = {
  checkpoints: LeaseCheckpoint[];
};

export const LeaseCheckpointRequest: MessageCodec<LeaseCheckpointRequest> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.checkpoints) LeaseCheckpoint.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseCheckpointRequest = { checkpoints: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.checkpoints.push(LeaseCheckpoint.decode(reader, reader.uint32()));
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
      checkpoints: base.checkpoints?.map(LeaseCheckpoint.create) ?? [],
    };
  },
};

export type LeaseCheckpointResponse = {
  header: ResponseHeader | undefined;
};

export const LeaseCheckpointResponse: MessageCodec<LeaseCheckpointResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseCheckpointResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
    };
  },
};

export type LeaseKeepAliveRequest = {
  ID: bigint;
};

export const LeaseKeepAliveRequest: MessageCodec<LeaseKeepAliveRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).int64(message.ID);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseKeepAliveRequest = { ID: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.int64();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
    };
  },
};

export type LeaseKeepAliveResponse = {
  header: ResponseHeader | undefined;
  ID: bigint;
  /** 0 if there is no such lease. */
  TTL: number;
};

export const LeaseKeepAliveResponse: MessageCodec<LeaseKeepAliveResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.ID !== 0n) writer.uint32(16).int64(message.ID);
    if (message.TTL !== 0) writer.uint32(24).int64(message.TTL);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseKeepAliveResponse = { header: undefined, ID: 0n, TTL: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.ID = reader.int64();
          break;
        case 24:
          message.TTL = reader.int64Number();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
      TTL: base.TTL ?? 0,
    };
  },
};

export type LeaseTimeToLiveRequest = {
  ID: bigint;
  /** Also list the keys attached to the lease. */
  keys: boolean;
};

export const LeaseTimeToLiveRequest: MessageCodec<LeaseTimeToLiveRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).int64(message.ID);
    if (message.keys) writer.uint32(16).bool(message.keys);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseTimeToLiveRequest = { ID: 0n, keys: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.int64();
          break;
        case 16:
          message.keys = reader.bool();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
      keys: base.keys ?? false,
    };
  },
};

export type LeaseTimeToLiveResponse = {
  header: ResponseHeader | undefined;
  ID: bigint;
  /** What is left; -1 if there is no such lease. */
  TTL: number;
  grantedTTL: number;
  keys: Uint8Array[];
  /**
   * Quorate's own. True if the lease is only the time to live of keys: it came with a put, or was granted `for_keys`. Absent
   * for other leases, for the reserved IDs of locks, and for those from before cluster version 4.
   */
  forKeys?: boolean | undefined;
};

export const LeaseTimeToLiveResponse: MessageCodec<LeaseTimeToLiveResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.ID !== 0n) writer.uint32(16).int64(message.ID);
    if (message.TTL !== 0) writer.uint32(24).int64(message.TTL);
    if (message.grantedTTL !== 0) writer.uint32(32).int64(message.grantedTTL);
    for (const each of message.keys) writer.uint32(42).bytes(each);
    if (message.forKeys !== undefined) writer.uint32(8000).bool(message.forKeys);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseTimeToLiveResponse = { header: undefined, ID: 0n, TTL: 0, grantedTTL: 0, keys: [], forKeys: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.ID = reader.int64();
          break;
        case 24:
          message.TTL = reader.int64Number();
          break;
        case 32:
          message.grantedTTL = reader.int64Number();
          break;
        case 42:
          message.keys.push(reader.bytes());
          break;
        case 8000:
          message.forKeys = reader.bool();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
      TTL: base.TTL ?? 0,
      grantedTTL: base.grantedTTL ?? 0,
      keys: base.keys?.slice() ?? [],
      forKeys: base.forKeys ?? undefined,
    };
  },
};

export type LeaseLeasesRequest = {
};

export const LeaseLeasesRequest: MessageCodec<LeaseLeasesRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseLeasesRequest = {  };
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

export type LeaseStatus = {
  ID: bigint;
};

export const LeaseStatus: MessageCodec<LeaseStatus> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).int64(message.ID);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseStatus = { ID: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.int64();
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
      ID: ifPresent(base.ID, BigInt) ?? 0n,
    };
  },
};

export type LeaseLeasesResponse = {
  header: ResponseHeader | undefined;
  leases: LeaseStatus[];
};

export const LeaseLeasesResponse: MessageCodec<LeaseLeasesResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.leases) LeaseStatus.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseLeasesResponse = { header: undefined, leases: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.leases.push(LeaseStatus.decode(reader, reader.uint32()));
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
      leases: base.leases?.map(LeaseStatus.create) ?? [],
    };
  },
};

export const leaseService = {
  serviceName: 'etcdserverpb.Lease',
  methods: {
    leaseGrant: {
      path: '/etcdserverpb.Lease/LeaseGrant',
      requestStream: false as const,
      responseStream: false as const,
      request: LeaseGrantRequest,
      response: LeaseGrantResponse,
    },
    /** Ends a lease and deletes its keys, in one revision. */
    leaseRevoke: {
      path: '/etcdserverpb.Lease/LeaseRevoke',
      requestStream: false as const,
      responseStream: false as const,
      request: LeaseRevokeRequest,
      response: LeaseRevokeResponse,
    },
    leaseKeepAlive: {
      path: '/etcdserverpb.Lease/LeaseKeepAlive',
      requestStream: true as const,
      responseStream: true as const,
      request: LeaseKeepAliveRequest,
      response: LeaseKeepAliveResponse,
    },
    leaseTimeToLive: {
      path: '/etcdserverpb.Lease/LeaseTimeToLive',
      requestStream: false as const,
      responseStream: false as const,
      request: LeaseTimeToLiveRequest,
      response: LeaseTimeToLiveResponse,
    },
    leaseLeases: {
      path: '/etcdserverpb.Lease/LeaseLeases',
      requestStream: false as const,
      responseStream: false as const,
      request: LeaseLeasesRequest,
      response: LeaseLeasesResponse,
    },
  },
};
