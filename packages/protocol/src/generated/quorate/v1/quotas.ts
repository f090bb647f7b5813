// Code generated from quorate/v1/quotas.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../../wire/message-codec.ts';
import { ResponseHeader } from '../../etcdserverpb/header.ts';

/** A quota and its usage. Bytes are those of live keys and their values. */
export type Quota = {
  prefix: Uint8Array;
  /** Absent if there is no such limit. */
  maxBytes?: number | undefined;
  maxKeys?: number | undefined;
  bytes: number;
  keys: number;
  /** The first count has not ended, so the usage is a lower bound. */
  isCounting: boolean;
};

export const Quota: MessageCodec<Quota> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    if (message.maxBytes !== undefined) writer.uint32(16).uint64(message.maxBytes);
    if (message.maxKeys !== undefined) writer.uint32(24).uint64(message.maxKeys);
    if (message.bytes !== 0) writer.uint32(32).uint64(message.bytes);
    if (message.keys !== 0) writer.uint32(40).uint64(message.keys);
    if (message.isCounting) writer.uint32(48).bool(message.isCounting);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Quota = { prefix: noBytes, maxBytes: undefined, maxKeys: undefined, bytes: 0, keys: 0, isCounting: false };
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
        case 48:
          message.isCounting = reader.bool();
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
      isCounting: base.isCounting ?? false,
    };
  },
};

export type SetQuotaRequest = {
  /** 1 to 256 bytes. */
  prefix: Uint8Array;
  /** At least one limit must be present. With 0, the prefix cannot grow. */
  maxBytes?: number | undefined;
  maxKeys?: number | undefined;
};

export const SetQuotaRequest: MessageCodec<SetQuotaRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    if (message.maxBytes !== undefined) writer.uint32(16).uint64(message.maxBytes);
    if (message.maxKeys !== undefined) writer.uint32(24).uint64(message.maxKeys);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SetQuotaRequest = { prefix: noBytes, maxBytes: undefined, maxKeys: undefined };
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
    };
  },
};

export type SetQuotaResponse = {
  header: ResponseHeader | undefined;
};

export const SetQuotaResponse: MessageCodec<SetQuotaResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SetQuotaResponse = { header: undefined };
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

export type RemoveQuotaRequest = {
  prefix: Uint8Array;
};

export const RemoveQuotaRequest: MessageCodec<RemoveQuotaRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RemoveQuotaRequest = { prefix: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.prefix = reader.bytes();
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
    };
  },
};

export type RemoveQuotaResponse = {
  header: ResponseHeader | undefined;
  /** False if the prefix had no quota. */
  removed: boolean;
};

export const RemoveQuotaResponse: MessageCodec<RemoveQuotaResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.removed) writer.uint32(16).bool(message.removed);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RemoveQuotaResponse = { header: undefined, removed: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.removed = reader.bool();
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
      removed: base.removed ?? false,
    };
  },
};

export type ListQuotasRequest = {
  /** Lists only the quotas whose prefixes begin with this. Empty for all. */
  prefix: Uint8Array;
};

export const ListQuotasRequest: MessageCodec<ListQuotasRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListQuotasRequest = { prefix: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.prefix = reader.bytes();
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
    };
  },
};

export type ListQuotasResponse = {
  header: ResponseHeader | undefined;
  /** Sorted by prefix. */
  quotas: Quota[];
};

export const ListQuotasResponse: MessageCodec<ListQuotasResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.quotas) Quota.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListQuotasResponse = { header: undefined, quotas: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.quotas.push(Quota.decode(reader, reader.uint32()));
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
      quotas: base.quotas?.map(Quota.create) ?? [],
    };
  },
};

export const quotasService = {
  serviceName: 'quorate.v1.Quotas',
  methods: {
    /** Sets the limits of a prefix, and replaces its earlier ones. Only root may. The keys of a new quota are counted afterwards, in steps. */
    set: {
      path: '/quorate.v1.Quotas/Set',
      requestStream: false as const,
      responseStream: false as const,
      request: SetQuotaRequest,
      response: SetQuotaResponse,
    },
    /** Removes the quota of a prefix, and none of its keys. Only root may. */
    remove: {
      path: '/quorate.v1.Quotas/Remove',
      requestStream: false as const,
      responseStream: false as const,
      request: RemoveQuotaRequest,
      response: RemoveQuotaResponse,
    },
    /** Lists the quotas of the prefixes that the caller may read, with their usage. The answer is linearizable. */
    list: {
      path: '/quorate.v1.Quotas/List',
      requestStream: false as const,
      responseStream: false as const,
      request: ListQuotasRequest,
      response: ListQuotasResponse,
    },
  },
};
