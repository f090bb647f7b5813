// Code generated from quorate/api/v1/expiring.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../../../wire/message-codec.ts';
import { ResponseHeader } from '../../../etcdserverpb/header.ts';
import { KeyValue } from '../../../mvccpb/kv.ts';

export type ExpiringPutRequest = {
  key: Uint8Array;
  value: Uint8Array;
  /** In seconds; raised to the server's minimum. */
  ttl: number;
  /**
   * The id of the new lease. If it exists, the request is refused with "lease already exists". 0 lets the server
   * choose.
   */
  lease: bigint;
  prevKv: boolean;
};

export const ExpiringPutRequest: MessageCodec<ExpiringPutRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.value.length > 0) writer.uint32(18).bytes(message.value);
    if (message.ttl !== 0) writer.uint32(24).int64(message.ttl);
    if (message.lease !== 0n) writer.uint32(32).int64(message.lease);
    if (message.prevKv) writer.uint32(40).bool(message.prevKv);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ExpiringPutRequest = { key: noBytes, value: noBytes, ttl: 0, lease: 0n, prevKv: false };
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
    };
  },
};

export type ExpiringPutResponse = {
  header: ResponseHeader | undefined;
  lease: bigint;
  /** The granted time to live. */
  ttl: number;
  prevKv: KeyValue | undefined;
};

export const ExpiringPutResponse: MessageCodec<ExpiringPutResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.lease !== 0n) writer.uint32(16).int64(message.lease);
    if (message.ttl !== 0) writer.uint32(24).int64(message.ttl);
    if (message.prevKv !== undefined) KeyValue.encode(message.prevKv, writer.uint32(34).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ExpiringPutResponse = { header: undefined, lease: 0n, ttl: 0, prevKv: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.lease = reader.int64();
          break;
        case 24:
          message.ttl = reader.int64Number();
          break;
        case 34:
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
      lease: ifPresent(base.lease, BigInt) ?? 0n,
      ttl: base.ttl ?? 0,
      prevKv: ifPresent(base.prevKv, KeyValue.create),
    };
  },
};

export const expiringService = {
  serviceName: 'quorate.api.v1.Expiring',
  methods: {
    /** Grants a lease and puts a key with it atomically. */
    put: {
      path: '/quorate.api.v1.Expiring/Put',
      requestStream: false as const,
      responseStream: false as const,
      request: ExpiringPutRequest,
      response: ExpiringPutResponse,
    },
  },
};
