// Code generated from etcdserverpb/kv.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, createCase, ifPresent, noBytes } from '../../wire/message-codec.ts';
import { ResponseHeader } from './header.ts';
import { KeyValue } from '../mvccpb/kv.ts';

export const RangeRequest_SortOrder = {
  NONE: 0,
  ASCEND: 1,
  DESCEND: 2,
} as const;
export type RangeRequest_SortOrder = (typeof RangeRequest_SortOrder)[keyof typeof RangeRequest_SortOrder];
export declare namespace RangeRequest_SortOrder {
  export type NONE = 0;
  export type ASCEND = 1;
  export type DESCEND = 2;
}

export const RangeRequest_SortTarget = {
  KEY: 0,
  VERSION: 1,
  CREATE: 2,
  MOD: 3,
  VALUE: 4,
} as const;
export type RangeRequest_SortTarget = (typeof RangeRequest_SortTarget)[keyof typeof RangeRequest_SortTarget];
export declare namespace RangeRequest_SortTarget {
  export type KEY = 0;
  export type VERSION = 1;
  export type CREATE = 2;
  export type MOD = 3;
  export type VALUE = 4;
}

export type RangeRequest = {
  /** The first key, or the only one if range_end is empty. */
  key: Uint8Array;
  /** The key after the last one. A single zero byte stands for "no end". */
  rangeEnd: Uint8Array;
  /** The most keys to answer with; 0 means all. */
  limit: number;
  /** Read the store as it was at this revision; 0 or less means now. */
  revision: number;
  /** NONE means ascending if sort_target is not KEY. */
  sortOrder: RangeRequest_SortOrder;
  sortTarget: RangeRequest_SortTarget;
  /** Answer from the asked member's own state, which may be behind; else the read is linearizable. */
  serializable: boolean;
  /** Leave out the values. */
  keysOnly: boolean;
  /** Answer with the count alone. */
  countOnly: boolean;
  /** Keys outside of these bounds are left out, but counted; 0 means no bound. */
  minModRevision: number;
  maxModRevision: number;
  minCreateRevision: number;
  maxCreateRevision: number;
};

export const RangeRequest: MessageCodec<RangeRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.rangeEnd.length > 0) writer.uint32(18).bytes(message.rangeEnd);
    if (message.limit !== 0) writer.uint32(24).int64(message.limit);
    if (message.revision !== 0) writer.uint32(32).int64(message.revision);
    if (message.sortOrder !== 0) writer.uint32(40).int32(message.sortOrder);
    if (message.sortTarget !== 0) writer.uint32(48).int32(message.sortTarget);
    if (message.serializable) writer.uint32(56).bool(message.serializable);
    if (message.keysOnly) writer.uint32(64).bool(message.keysOnly);
    if (message.countOnly) writer.uint32(72).bool(message.countOnly);
    if (message.minModRevision !== 0) writer.uint32(80).int64(message.minModRevision);
    if (message.maxModRevision !== 0) writer.uint32(88).int64(message.maxModRevision);
    if (message.minCreateRevision !== 0) writer.uint32(96).int64(message.minCreateRevision);
    if (message.maxCreateRevision !== 0) writer.uint32(104).int64(message.maxCreateRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RangeRequest = { key: noBytes, rangeEnd: noBytes, limit: 0, revision: 0, sortOrder: 0, sortTarget: 0, serializable: false, keysOnly: false, countOnly: false, minModRevision: 0, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };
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
          message.limit = reader.int64Number();
          break;
        case 32:
          message.revision = reader.int64Number();
          break;
        case 40:
          message.sortOrder = reader.int32() as RangeRequest_SortOrder;
          break;
        case 48:
          message.sortTarget = reader.int32() as RangeRequest_SortTarget;
          break;
        case 56:
          message.serializable = reader.bool();
          break;
        case 64:
          message.keysOnly = reader.bool();
          break;
        case 72:
          message.countOnly = reader.bool();
          break;
        case 80:
          message.minModRevision = reader.int64Number();
          break;
        case 88:
          message.maxModRevision = reader.int64Number();
          break;
        case 96:
          message.minCreateRevision = reader.int64Number();
          break;
        case 104:
          message.maxCreateRevision = reader.int64Number();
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
      revision: base.revision ?? 0,
      sortOrder: base.sortOrder ?? 0,
      sortTarget: base.sortTarget ?? 0,
      serializable: base.serializable ?? false,
      keysOnly: base.keysOnly ?? false,
      countOnly: base.countOnly ?? false,
      minModRevision: base.minModRevision ?? 0,
      maxModRevision: base.maxModRevision ?? 0,
      minCreateRevision: base.minCreateRevision ?? 0,
      maxCreateRevision: base.maxCreateRevision ?? 0,
    };
  },
};

export type RangeResponse = {
  /** Its revision is the current one, even if an older one was read. */
  header: ResponseHeader | undefined;
  kvs: KeyValue[];
  /** The limit cut the answer. */
  more: boolean;
  /** The number of keys in the range, whatever the limit and the bounds. */
  count: number;
};

export const RangeResponse: MessageCodec<RangeResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.kvs) KeyValue.encode(each, writer.uint32(18).fork()).join();
    if (message.more) writer.uint32(24).bool(message.more);
    if (message.count !== 0) writer.uint32(32).int64(message.count);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RangeResponse = { header: undefined, kvs: [], more: false, count: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.kvs.push(KeyValue.decode(reader, reader.uint32()));
          break;
        case 24:
          message.more = reader.bool();
          break;
        case 32:
          message.count = reader.int64Number();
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
      kvs: base.kvs?.map(KeyValue.create) ?? [],
      more: base.more ?? false,
      count: base.count ?? 0,
    };
  },
};

export type RangeStreamResponse = {
  /** One part of the answer. Only the last part has a header and a count. */
  rangeResponse: RangeResponse | undefined;
};

export const RangeStreamResponse: MessageCodec<RangeStreamResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.rangeResponse !== undefined) RangeResponse.encode(message.rangeResponse, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RangeStreamResponse = { rangeResponse: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.rangeResponse = RangeResponse.decode(reader, reader.uint32());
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
      rangeResponse: ifPresent(base.rangeResponse, RangeResponse.create),
    };
  },
};

export type PutRequest = {
  key: Uint8Array;
  value: Uint8Array;
  /** Attach the key to this lease; 0 means none. */
  lease: bigint;
  /** Answer with the state before the put. */
  prevKv: boolean;
  /** Keep the key's value, or its lease. The key must exist. */
  ignoreValue: boolean;
  ignoreLease: boolean;
};

export const PutRequest: MessageCodec<PutRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.value.length > 0) writer.uint32(18).bytes(message.value);
    if (message.lease !== 0n) writer.uint32(24).int64(message.lease);
    if (message.prevKv) writer.uint32(32).bool(message.prevKv);
    if (message.ignoreValue) writer.uint32(40).bool(message.ignoreValue);
    if (message.ignoreLease) writer.uint32(48).bool(message.ignoreLease);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PutRequest = { key: noBytes, value: noBytes, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 18:
          message.value = reader.bytes();
          break;
        case 24:
          message.lease = reader.int64();
          break;
        case 32:
          message.prevKv = reader.bool();
          break;
        case 40:
          message.ignoreValue = reader.bool();
          break;
        case 48:
          message.ignoreLease = reader.bool();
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
      value: base.value ?? noBytes,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
      prevKv: base.prevKv ?? false,
      ignoreValue: base.ignoreValue ?? false,
      ignoreLease: base.ignoreLease ?? false,
    };
  },
};

export type PutResponse = {
  header: ResponseHeader | undefined;
  prevKv: KeyValue | undefined;
};

export const PutResponse: MessageCodec<PutResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.prevKv !== undefined) KeyValue.encode(message.prevKv, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PutResponse = { header: undefined, prevKv: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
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
      header: ifPresent(base.header, ResponseHeader.create),
      prevKv: ifPresent(base.prevKv, KeyValue.create),
    };
  },
};

export type DeleteRangeRequest = {
  /** As in RangeRequest. */
  key: Uint8Array;
  rangeEnd: Uint8Array;
  /** Answer with what was deleted. */
  prevKv: boolean;
};

export const DeleteRangeRequest: MessageCodec<DeleteRangeRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.rangeEnd.length > 0) writer.uint32(18).bytes(message.rangeEnd);
    if (message.prevKv) writer.uint32(24).bool(message.prevKv);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DeleteRangeRequest = { key: noBytes, rangeEnd: noBytes, prevKv: false };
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
          message.prevKv = reader.bool();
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
      prevKv: base.prevKv ?? false,
    };
  },
};

export type DeleteRangeResponse = {
  header: ResponseHeader | undefined;
  deleted: number;
  prevKvs: KeyValue[];
};

export const DeleteRangeResponse: MessageCodec<DeleteRangeResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.deleted !== 0) writer.uint32(16).int64(message.deleted);
    for (const each of message.prevKvs) KeyValue.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DeleteRangeResponse = { header: undefined, deleted: 0, prevKvs: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.deleted = reader.int64Number();
          break;
        case 26:
          message.prevKvs.push(KeyValue.decode(reader, reader.uint32()));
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
      deleted: base.deleted ?? 0,
      prevKvs: base.prevKvs?.map(KeyValue.create) ?? [],
    };
  },
};

/** One operation of a transaction. */
export type RequestOp = {
  request:
    | { $case: 'requestRange'; requestRange: RangeRequest }
    | { $case: 'requestPut'; requestPut: PutRequest }
    | { $case: 'requestDeleteRange'; requestDeleteRange: DeleteRangeRequest }
    | { $case: 'requestTxn'; requestTxn: TxnRequest }
    /** Quorate's own. Servers without them answer "key not found", and change nothing. */
    | { $case: 'requestIncrement'; requestIncrement: IncrementRequest }
    /** Its result is a `response_put`. */
    | { $case: 'requestPutWithTtl'; requestPutWithTtl: PutWithTtlRequest }
    | undefined;
};

export const RequestOp: MessageCodec<RequestOp> = {
  encode(message, writer = new BinaryWriter()) {
    switch (message.request?.$case) {
      case 'requestRange':
        RangeRequest.encode(message.request.requestRange, writer.uint32(10).fork()).join();
        break;
      case 'requestPut':
        PutRequest.encode(message.request.requestPut, writer.uint32(18).fork()).join();
        break;
      case 'requestDeleteRange':
        DeleteRangeRequest.encode(message.request.requestDeleteRange, writer.uint32(26).fork()).join();
        break;
      case 'requestTxn':
        TxnRequest.encode(message.request.requestTxn, writer.uint32(34).fork()).join();
        break;
      case 'requestIncrement':
        IncrementRequest.encode(message.request.requestIncrement, writer.uint32(8002).fork()).join();
        break;
      case 'requestPutWithTtl':
        PutWithTtlRequest.encode(message.request.requestPutWithTtl, writer.uint32(8010).fork()).join();
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RequestOp = { request: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.request = { $case: 'requestRange', requestRange: RangeRequest.decode(reader, reader.uint32()) };
          break;
        case 18:
          message.request = { $case: 'requestPut', requestPut: PutRequest.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.request = { $case: 'requestDeleteRange', requestDeleteRange: DeleteRangeRequest.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.request = { $case: 'requestTxn', requestTxn: TxnRequest.decode(reader, reader.uint32()) };
          break;
        case 8002:
          message.request = { $case: 'requestIncrement', requestIncrement: IncrementRequest.decode(reader, reader.uint32()) };
          break;
        case 8010:
          message.request = { $case: 'requestPutWithTtl', requestPutWithTtl: PutWithTtlRequest.decode(reader, reader.uint32()) };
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
      request: createCase(base.request, { requestRange: RangeRequest.create, requestPut: PutRequest.create, requestDeleteRange: DeleteRangeRequest.create, requestTxn: TxnRequest.create, requestIncrement: IncrementRequest.create, requestPutWithTtl: PutWithTtlRequest.create }),
    };
  },
};

/**
 * Adds to the whole number that a key has as decimal text. A missing key counts as 0. An existing one keeps its lease.
 * The whole transaction is refused if the value is no such number, or the sum is beyond 2^53 - 1 or outside the bounds.
 */
export type IncrementRequest = {
  key: Uint8Array;
  by: number;
  /** The bounds of the sum, inclusive. */
  min?: number | undefined;
  max?: number | undefined;
  /** If positive, a key that this creates gets a new lease of so many seconds, raised to the server's minimum. */
  ttl: number;
  /** The id of that lease. The server sets it. */
  lease: bigint;
};

export const IncrementRequest: MessageCodec<IncrementRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.by !== 0) writer.uint32(16).int64(message.by);
    if (message.min !== undefined) writer.uint32(24).int64(message.min);
    if (message.max !== undefined) writer.uint32(32).int64(message.max);
    if (message.ttl !== 0) writer.uint32(40).int64(message.ttl);
    if (message.lease !== 0n) writer.uint32(48).int64(message.lease);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: IncrementRequest = { key: noBytes, by: 0, min: undefined, max: undefined, ttl: 0, lease: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 16:
          message.by = reader.int64Number();
          break;
        case 24:
          message.min = reader.int64Number();
          break;
        case 32:
          message.max = reader.int64Number();
          break;
        case 40:
          message.ttl = reader.int64Number();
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
      by: base.by ?? 0,
      min: base.min ?? undefined,
      max: base.max ?? undefined,
      ttl: base.ttl ?? 0,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
    };
  },
};

export type IncrementResponse = {
  value: number;
  /** The lease of the key, or 0. */
  lease: bigint;
};

export const IncrementResponse: MessageCodec<IncrementResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.value !== 0) writer.uint32(8).int64(message.value);
    if (message.lease !== 0n) writer.uint32(16).int64(message.lease);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: IncrementResponse = { value: 0, lease: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.value = reader.int64Number();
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
      value: base.value ?? 0,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
    };
  },
};

/** Grants a lease, and puts a key with it. */
export type PutWithTtlRequest = {
  key: Uint8Array;
  value: Uint8Array;
  /** In seconds; raised to the server's minimum. */
  ttl: number;
  /** The id of the lease. The server sets it. */
  lease: bigint;
  prevKv: boolean;
  /** As in a PutRequest: the key must exist, and keeps its value. */
  ignoreValue?: boolean | undefined;
};

export const PutWithTtlRequest: MessageCodec<PutWithTtlRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.value.length > 0) writer.uint32(18).bytes(message.value);
    if (message.ttl !== 0) writer.uint32(24).int64(message.ttl);
    if (message.lease !== 0n) writer.uint32(32).int64(message.lease);
    if (message.prevKv) writer.uint32(40).bool(message.prevKv);
    if (message.ignoreValue !== undefined) writer.uint32(48).bool(message.ignoreValue);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PutWithTtlRequest = { key: noBytes, value: noBytes, ttl: 0, lease: 0n, prevKv: false, ignoreValue: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 18:
          message.value = reader.bytes();
          break;
        case 24:
          message.ttl = reader.int64Number();
          break;
        case 32:
          message.lease = reader.int64();
          break;
        case 40:
          message.prevKv = reader.bool();
          break;
        case 48:
          message.ignoreValue = reader.bool();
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
      value: base.value ?? noBytes,
      ttl: base.ttl ?? 0,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
      prevKv: base.prevKv ?? false,
      ignoreValue: base.ignoreValue ?? undefined,
    };
  },
};

/** Its result, of the same kind. */
export type ResponseOp = {
  response:
    | { $case: 'responseRange'; responseRange: RangeResponse }
    | { $case: 'responsePut'; responsePut: PutResponse }
    | { $case: 'responseDeleteRange'; responseDeleteRange: DeleteRangeResponse }
    | { $case: 'responseTxn'; responseTxn: TxnResponse }
    | { $case: 'responseIncrement'; responseIncrement: IncrementResponse }
    | undefined;
};

export const ResponseOp: MessageCodec<ResponseOp> = {
  encode(message, writer = new BinaryWriter()) {
    switch (message.response?.$case) {
      case 'responseRange':
        RangeResponse.encode(message.response.responseRange, writer.uint32(10).fork()).join();
        break;
      case 'responsePut':
        PutResponse.encode(message.response.responsePut, writer.uint32(18).fork()).join();
        break;
      case 'responseDeleteRange':
        DeleteRangeResponse.encode(message.response.responseDeleteRange, writer.uint32(26).fork()).join();
        break;
      case 'responseTxn':
        TxnResponse.encode(message.response.responseTxn, writer.uint32(34).fork()).join();
        break;
      case 'responseIncrement':
        IncrementResponse.encode(message.response.responseIncrement, writer.uint32(8002).fork()).join();
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ResponseOp = { response: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.response = { $case: 'responseRange', responseRange: RangeResponse.decode(reader, reader.uint32()) };
          break;
        case 18:
          message.response = { $case: 'responsePut', responsePut: PutResponse.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.response = { $case: 'responseDeleteRange', responseDeleteRange: DeleteRangeResponse.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.response = { $case: 'responseTxn', responseTxn: TxnResponse.decode(reader, reader.uint32()) };
          break;
        case 8002:
          message.response = { $case: 'responseIncrement', responseIncrement: IncrementResponse.decode(reader, reader.uint32()) };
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
      response: createCase(base.response, { responseRange: RangeResponse.create, responsePut: PutResponse.create, responseDeleteRange: DeleteRangeResponse.create, responseTxn: TxnResponse.create, responseIncrement: IncrementResponse.create }),
    };
  },
};

/** The key's property stands on the left, the given one on the right. */
export const Compare_CompareResult = {
  EQUAL: 0,
  GREATER: 1,
  LESS: 2,
  NOT_EQUAL: 3,
} as const;
export type Compare_CompareResult = (typeof Compare_CompareResult)[keyof typeof Compare_CompareResult];
export declare namespace Compare_CompareResult {
  export type EQUAL = 0;
  export type GREATER = 1;
  export type LESS = 2;
  export type NOT_EQUAL = 3;
}

export const Compare_CompareTarget = {
  VERSION: 0,
  CREATE: 1,
  MOD: 2,
  VALUE: 3,
  LEASE: 4,
} as const;
export type Compare_CompareTarget = (typeof Compare_CompareTarget)[keyof typeof Compare_CompareTarget];
export declare namespace Compare_CompareTarget {
  export type VERSION = 0;
  export type CREATE = 1;
  export type MOD = 2;
  export type VALUE = 3;
  export type LEASE = 4;
}

/** A condition on a key, or on all keys of a range. */
export type Compare = {
  result: Compare_CompareResult;
  /** Says which property is compared; target_union holds the other side. */
  target: Compare_CompareTarget;
  key: Uint8Array;
  targetUnion:
    | { $case: 'version'; version: number }
    | { $case: 'createRevision'; createRevision: number }
    | { $case: 'modRevision'; modRevision: number }
    | { $case: 'value'; value: Uint8Array }
    | { $case: 'lease'; lease: bigint }
    | undefined;
  /** As in RangeRequest. */
  rangeEnd: Uint8Array;
  /**
   * Quorate's own: the comparison holds only if the range also has this many keys. So it can notice a deletion. Needs cluster
   * version 5.
   */
  count?: number | undefined;
};

export const Compare: MessageCodec<Compare> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.result !== 0) writer.uint32(8).int32(message.result);
    if (message.target !== 0) writer.uint32(16).int32(message.target);
    if (message.key.length > 0) writer.uint32(26).bytes(message.key);
    switch (message.targetUnion?.$case) {
      case 'version':
        writer.uint32(32).int64(message.targetUnion.version);
        break;
      case 'createRevision':
        writer.uint32(40).int64(message.targetUnion.createRevision);
        break;
      case 'modRevision':
        writer.uint32(48).int64(message.targetUnion.modRevision);
        break;
      case 'value':
        writer.uint32(58).bytes(message.targetUnion.value);
        break;
      case 'lease':
        writer.uint32(64).int64(message.targetUnion.lease);
        break;
    }
    if (message.rangeEnd.length > 0) writer.uint32(514).bytes(message.rangeEnd);
    if (message.count !== undefined) writer.uint32(8000).int64(message.count);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Compare = { result: 0, target: 0, key: noBytes, targetUnion: undefined, rangeEnd: noBytes, count: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.result = reader.int32() as Compare_CompareResult;
          break;
        case 16:
          message.target = reader.int32() as Compare_CompareTarget;
          break;
        case 26:
          message.key = reader.bytes();
          break;
        case 32:
          message.targetUnion = { $case: 'version', version: reader.int64Number() };
          break;
        case 40:
          message.targetUnion = { $case: 'createRevision', createRevision: reader.int64Number() };
          break;
        case 48:
          message.targetUnion = { $case: 'modRevision', modRevision: reader.int64Number() };
          break;
        case 58:
          message.targetUnion = { $case: 'value', value: reader.bytes() };
          break;
        case 64:
          message.targetUnion = { $case: 'lease', lease: reader.int64() };
          break;
        case 514:
          message.rangeEnd = reader.bytes();
          break;
        case 8000:
          message.count = reader.int64Number();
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
      result: base.result ?? 0,
      target: base.target ?? 0,
      key: base.key ?? noBytes,
      targetUnion: createCase(base.targetUnion, { lease: BigInt }),
      rangeEnd: base.rangeEnd ?? noBytes,
      count: base.count ?? undefined,
    };
  },
};

export type TxnRequest = {
  /** All must hold for `success` to be executed; otherwise `failure` is. */
  compare: Compare[];
  success: RequestOp[];
  failure: RequestOp[];
  /** Quorate's own. It has no meaning in a nested transaction. */
  turn?: Turn | undefined;
  /**
   * Quorate's own: the transaction may use half (1) or all (2 or more) of the reserve above a member's or a prefix's quota.
   * It is ignored in a nested transaction, and below cluster version 7.
   */
  reserveLevel?: number | undefined;
};

export const TxnRequest: MessageCodec<TxnRequest> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.compare) Compare.encode(each, writer.uint32(10).fork()).join();
    for (const each of message.success) RequestOp.encode(each, writer.uint32(18).fork()).join();
    for (const each of message.failure) RequestOp.encode(each, writer.uint32(26).fork()).join();
    if (message.turn !== undefined) Turn.encode(message.turn, writer.uint32(8002).fork()).join();
    if (message.reserveLevel !== undefined) writer.uint32(8008).uint32(message.reserveLevel);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TxnRequest = { compare: [], success: [], failure: [], turn: undefined, reserveLevel: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.compare.push(Compare.decode(reader, reader.uint32()));
          break;
        case 18:
          message.success.push(RequestOp.decode(reader, reader.uint32()));
          break;
        case 26:
          message.failure.push(RequestOp.decode(reader, reader.uint32()));
          break;
        case 8002:
          message.turn = Turn.decode(reader, reader.uint32());
          break;
        case 8008:
          message.reserveLevel = reader.uint32();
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
      compare: base.compare?.map(Compare.create) ?? [],
      success: base.success?.map(RequestOp.create) ?? [],
      failure: base.failure?.map(RequestOp.create) ?? [],
      turn: ifPresent(base.turn, Turn.create),
      reserveLevel: base.reserveLevel ?? undefined,
    };
  },
};

/**
 * Lets transactions that conflict take turns, so that none of them starves. Turns are advice: only the comparisons decide
 * whether a transaction is right.
 */
export type Turn = {
  /** A random number that all attempts of one transaction share. */
  id: number;
  /**
   * If it is positive, a transaction outside the queue fails while it conflicts with one inside. If it fails for any reason, it
   * enters the queue or keeps its place, and its turn lasts so many milliseconds, at most 5,000. With 0 it leaves the queue.
   */
  holdMs: number;
  /** The transaction fails, whatever its comparisons say. The server sets it. */
  yields: boolean;
  /**
   * If a transaction in the queue succeeds, the client's next one enters the queue with this id, the same keys and the same
   * `hold_ms`. That one also leaves when the client session is closed.
   */
  nextId?: number | undefined;
};

export const Turn: MessageCodec<Turn> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    if (message.holdMs !== 0) writer.uint32(16).uint32(message.holdMs);
    if (message.yields) writer.uint32(24).bool(message.yields);
    if (message.nextId !== undefined) writer.uint32(32).uint64(message.nextId);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Turn = { id: 0, holdMs: 0, yields: false, nextId: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 16:
          message.holdMs = reader.uint32();
          break;
        case 24:
          message.yields = reader.bool();
          break;
        case 32:
          message.nextId = reader.uint64Number();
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
      id: base.id ?? 0,
      holdMs: base.holdMs ?? 0,
      yields: base.yields ?? false,
      nextId: base.nextId ?? undefined,
    };
  },
};

export type TxnResponse = {
  header: ResponseHeader | undefined;
  /** Which of the two lists was executed. */
  succeeded: boolean;
  /** One result for each operation of that list, in order. */
  responses: ResponseOp[];
};

export const TxnResponse: MessageCodec<TxnResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.succeeded) writer.uint32(16).bool(message.succeeded);
    for (const each of message.responses) ResponseOp.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TxnResponse = { header: undefined, succeeded: false, responses: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.succeeded = reader.bool();
          break;
        case 26:
          message.responses.push(ResponseOp.decode(reader, reader.uint32()));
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
      succeeded: base.succeeded ?? false,
      responses: base.responses?.map(ResponseOp.create) ?? [],
    };
  },
};

export type CompactionRequest = {
  /** The oldest revision that stays readable. */
  revision: number;
  /** Answer only when the space is freed on the asked member. */
  physical: boolean;
};

export const CompactionRequest: MessageCodec<CompactionRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.revision !== 0) writer.uint32(8).int64(message.revision);
    if (message.physical) writer.uint32(16).bool(message.physical);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CompactionRequest = { revision: 0, physical: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.revision = reader.int64Number();
          break;
        case 16:
          message.physical = reader.bool();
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
      revision: base.revision ?? 0,
      physical: base.physical ?? false,
    };
  },
};

export type CompactionResponse = {
  header: ResponseHeader | undefined;
};

export const CompactionResponse: MessageCodec<CompactionResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CompactionResponse = { header: undefined };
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

export const kvService = {
  serviceName: 'etcdserverpb.KV',
  methods: {
    range: {
      path: '/etcdserverpb.KV/Range',
      requestStream: false as const,
      responseStream: false as const,
      request: RangeRequest,
      response: RangeResponse,
    },
    /** The same answer in chunks that share one revision. */
    rangeStream: {
      path: '/etcdserverpb.KV/RangeStream',
      requestStream: false as const,
      responseStream: true as const,
      request: RangeRequest,
      response: RangeStreamResponse,
    },
    /** Every put makes a new revision. */
    put: {
      path: '/etcdserverpb.KV/Put',
      requestStream: false as const,
      responseStream: false as const,
      request: PutRequest,
      response: PutResponse,
    },
    /** Makes a new revision if a key was deleted. */
    deleteRange: {
      path: '/etcdserverpb.KV/DeleteRange',
      requestStream: false as const,
      responseStream: false as const,
      request: DeleteRangeRequest,
      response: DeleteRangeResponse,
    },
    /** Executes one of two lists of operations atomically. All changes share one revision. */
    txn: {
      path: '/etcdserverpb.KV/Txn',
      requestStream: false as const,
      responseStream: false as const,
      request: TxnRequest,
      response: TxnResponse,
    },
    /** Forgets what was overwritten or deleted up to a revision. */
    compact: {
      path: '/etcdserverpb.KV/Compact',
      requestStream: false as const,
      responseStream: false as const,
      request: CompactionRequest,
      response: CompactionResponse,
    },
  },
};
