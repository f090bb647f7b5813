// Code generated from v3lockpb/v3lock.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../wire/message-codec.ts';
import { ResponseHeader } from '../etcdserverpb/header.ts';

export type LockRequest = {
  name: Uint8Array;
  /** Whose end gives the lock back. */
  lease: bigint;
};

export const LockRequest: MessageCodec<LockRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name.length > 0) writer.uint32(10).bytes(message.name);
    if (message.lease !== 0n) writer.uint32(16).int64(message.lease);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LockRequest = { name: noBytes, lease: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.bytes();
          break;
        case 16:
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
      name: base.name ?? noBytes,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
    };
  },
};

export type LockResponse = {
  header: ResponseHeader | undefined;
  /** Exists as long as the lock is owned: the proof of ownership in transactions, and what Unlock wants. */
  key: Uint8Array;
};

export const LockResponse: MessageCodec<LockResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.key.length > 0) writer.uint32(18).bytes(message.key);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LockResponse = { header: undefined, key: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.key = reader.bytes();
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
      key: base.key ?? noBytes,
    };
  },
};

export type UnlockRequest = {
  key: Uint8Array;
};

export const UnlockRequest: MessageCodec<UnlockRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: UnlockRequest = { key: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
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
    };
  },
};

export type UnlockResponse = {
  header: ResponseHeader | undefined;
};

export const UnlockResponse: MessageCodec<UnlockResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: UnlockResponse = { header: undefined };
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

export const lockService = {
  serviceName: 'v3lockpb.Lock',
  methods: {
    /** Answers when the caller owns the lock. Whoever stops waiting leaves the queue. */
    lock: {
      path: '/v3lockpb.Lock/Lock',
      requestStream: false as const,
      responseStream: false as const,
      request: LockRequest,
      response: LockResponse,
    },
    unlock: {
      path: '/v3lockpb.Lock/Unlock',
      requestStream: false as const,
      responseStream: false as const,
      request: UnlockRequest,
      response: UnlockResponse,
    },
  },
};
