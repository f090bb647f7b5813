// Code generated from mvccpb/kv.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../wire/message-codec.ts';

/** One key at one revision. */
export type KeyValue = {
  key: Uint8Array;
  /** The revision at which the key came into being; stays the same until it is deleted. */
  createRevision: number;
  /** The revision of the change that this message shows. */
  modRevision: number;
  /** Counts the changes since the key's creation, from 1. */
  version: number;
  value: Uint8Array;
  /** The lease that the key is attached to, or 0. */
  lease: bigint;
};

export const KeyValue: MessageCodec<KeyValue> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.createRevision !== 0) writer.uint32(16).int64(message.createRevision);
    if (message.modRevision !== 0) writer.uint32(24).int64(message.modRevision);
    if (message.version !== 0) writer.uint32(32).int64(message.version);
    if (message.value.length > 0) writer.uint32(42).bytes(message.value);
    if (message.lease !== 0n) writer.uint32(48).int64(message.lease);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: KeyValue = { key: noBytes, createRevision: 0, modRevision: 0, version: 0, value: noBytes, lease: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 16:
          message.createRevision = reader.int64Number();
          break;
        case 24:
          message.modRevision = reader.int64Number();
          break;
        case 32:
          message.version = reader.int64Number();
          break;
        case 42:
          message.value = reader.bytes();
          break;
        case 48:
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
      key: base.key ?? noBytes,
      createRevision: base.createRevision ?? 0,
      modRevision: base.modRevision ?? 0,
      version: base.version ?? 0,
      value: base.value ?? noBytes,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
    };
  },
};

export const Event_EventType = {
  PUT: 0,
  DELETE: 1,
} as const;
export type Event_EventType = (typeof Event_EventType)[keyof typeof Event_EventType];
export declare namespace Event_EventType {
  export type PUT = 0;
  export type DELETE = 1;
}

/** One change of one key, as a watcher sees it. */
export type Event = {
  type: Event_EventType;
  /** After a PUT the new state. After a DELETE only the key and the revision of the deletion. */
  kv: KeyValue | undefined;
  /** The state before the change, if the watcher asked for it and it is not compacted. */
  prevKv: KeyValue | undefined;
};

export const Event: MessageCodec<Event> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.type !== 0) writer.uint32(8).int32(message.type);
    if (message.kv !== undefined) KeyValue.encode(message.kv, writer.uint32(18).fork()).join();
    if (message.prevKv !== undefined) KeyValue.encode(message.prevKv, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Event = { type: 0, kv: undefined, prevKv: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.type = reader.int32() as Event_EventType;
          break;
        case 18:
          message.kv = KeyValue.decode(reader, reader.uint32());
          break;
        case 26:
          message.prevKv = KeyValue.decode(reader, reader.uint32());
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
      type: base.type ?? 0,
      kv: ifPresent(base.kv, KeyValue.create),
      prevKv: ifPresent(base.prevKv, KeyValue.create),
    };
  },
};
