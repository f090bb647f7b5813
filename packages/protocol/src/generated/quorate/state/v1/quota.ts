// Code generated from quorate/state/v1/quota.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec, noBytes } from '../../../../wire/message-codec.ts';

/** The metadata entry `quota/HEX`. */
export type QuotaState = {
  prefix: Uint8Array;
  maxBytes?: number | undefined;
  maxKeys?: number | undefined;
  /** The usage of the keys before `uncounted_from`. */
  bytes: number;
  keys: number;
  /** The first key that the first count has not reached. Empty when it has ended. */
  uncountedFrom: Uint8Array;
  /** How far the usage has stayed above the limits since they were changed and counted. The prefix's reserve lies above that. */
  excessBytes: number;
  excessKeys: number;
};

export const QuotaState: MessageCodec<QuotaState> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    if (message.maxBytes !== undefined) writer.uint32(16).uint64(message.maxBytes);
    if (message.maxKeys !== undefined) writer.uint32(24).uint64(message.maxKeys);
    if (message.bytes !== 0) writer.uint32(32).uint64(message.bytes);
    if (message.keys !== 0) writer.uint32(40).uint64(message.keys);
    if (message.uncountedFrom.length > 0) writer.uint32(50).bytes(message.uncountedFrom);
    if (message.excessBytes !== 0) writer.uint32(56).uint64(message.excessBytes);
    if (message.excessKeys !== 0) writer.uint32(64).uint64(message.excessKeys);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: QuotaState = { prefix: noBytes, maxBytes: undefined, maxKeys: undefined, bytes: 0, keys: 0, uncountedFrom: noBytes, excessBytes: 0, excessKeys: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.prefix = reader.bytes();
          break;
        case 16:
          message.maxBytes = reader.uint64Number();
          break;
        case 24:
          message.maxKeys = reader.uint64Number();
          break;
        case 32:
          message.bytes = reader.uint64Number();
          break;
        case 40:
          message.keys = reader.uint64Number();
          break;
        case 50:
          message.uncountedFrom = reader.bytes();
          break;
        case 56:
          message.excessBytes = reader.uint64Number();
          break;
        case 64:
          message.excessKeys = reader.uint64Number();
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
      maxBytes: base.maxBytes ?? undefined,
      maxKeys: base.maxKeys ?? undefined,
      bytes: base.bytes ?? 0,
      keys: base.keys ?? 0,
      uncountedFrom: base.uncountedFrom ?? noBytes,
      excessBytes: base.excessBytes ?? 0,
      excessKeys: base.excessKeys ?? 0,
    };
  },
};
