// Code generated from v3electionpb/v3election.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../wire/message-codec.ts';
import { ResponseHeader } from '../etcdserverpb/header.ts';
import { KeyValue } from '../mvccpb/kv.ts';

export type CampaignRequest = {
  name: Uint8Array;
  /** Whose end gives leadership back. */
  lease: bigint;
  value: Uint8Array;
};

export const CampaignRequest: MessageCodec<CampaignRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name.length > 0) writer.uint32(10).bytes(message.name);
    if (message.lease !== 0n) writer.uint32(16).int64(message.lease);
    if (message.value.length > 0) writer.uint32(26).bytes(message.value);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CampaignRequest = { name: noBytes, lease: 0n, value: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.bytes();
          break;
        case 16:
          message.lease = reader.int64();
          break;
        case 26:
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
      name: base.name ?? noBytes,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
      value: base.value ?? noBytes,
    };
  },
};

export type CampaignResponse = {
  header: ResponseHeader | undefined;
  leader: LeaderKey | undefined;
};

export const CampaignResponse: MessageCodec<CampaignResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.leader !== undefined) LeaderKey.encode(message.leader, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CampaignResponse = { header: undefined, leader: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.leader = LeaderKey.decode(reader, reader.uint32());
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
      leader: ifPresent(base.leader, LeaderKey.create),
    };
  },
};

/** The proof of leadership. */
export type LeaderKey = {
  name: Uint8Array;
  /** Exists as long as its owner leads or waits to. */
  key: Uint8Array;
  /** The revision that created the key: who has the lowest leads. */
  rev: number;
  lease: bigint;
};

export const LeaderKey: MessageCodec<LeaderKey> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name.length > 0) writer.uint32(10).bytes(message.name);
    if (message.key.length > 0) writer.uint32(18).bytes(message.key);
    if (message.rev !== 0) writer.uint32(24).int64(message.rev);
    if (message.lease !== 0n) writer.uint32(32).int64(message.lease);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaderKey = { name: noBytes, key: noBytes, rev: 0, lease: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.bytes();
          break;
        case 18:
          message.key = reader.bytes();
          break;
        case 24:
          message.rev = reader.int64Number();
          break;
        case 32:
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
      key: base.key ?? noBytes,
      rev: base.rev ?? 0,
      lease: ifPresent(base.lease, BigInt) ?? 0n,
    };
  },
};

export type LeaderRequest = {
  name: Uint8Array;
};

export const LeaderRequest: MessageCodec<LeaderRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name.length > 0) writer.uint32(10).bytes(message.name);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaderRequest = { name: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.bytes();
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
    };
  },
};

export type LeaderResponse = {
  header: ResponseHeader | undefined;
  /** The leader's key with the value that it proclaims. */
  kv: KeyValue | undefined;
};

export const LeaderResponse: MessageCodec<LeaderResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.kv !== undefined) KeyValue.encode(message.kv, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaderResponse = { header: undefined, kv: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.kv = KeyValue.decode(reader, reader.uint32());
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
      kv: ifPresent(base.kv, KeyValue.create),
    };
  },
};

export type ResignRequest = {
  leader: LeaderKey | undefined;
};

export const ResignRequest: MessageCodec<ResignRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.leader !== undefined) LeaderKey.encode(message.leader, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ResignRequest = { leader: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.leader = LeaderKey.decode(reader, reader.uint32());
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
      leader: ifPresent(base.leader, LeaderKey.create),
    };
  },
};

export type ResignResponse = {
  header: ResponseHeader | undefined;
};

export const ResignResponse: MessageCodec<ResignResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ResignResponse = { header: undefined };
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

export type ProclaimRequest = {
  leader: LeaderKey | undefined;
  value: Uint8Array;
};

export const ProclaimRequest: MessageCodec<ProclaimRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.leader !== undefined) LeaderKey.encode(message.leader, writer.uint32(10).fork()).join();
    if (message.value.length > 0) writer.uint32(18).bytes(message.value);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ProclaimRequest = { leader: undefined, value: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.leader = LeaderKey.decode(reader, reader.uint32());
          break;
        case 18:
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
      leader: ifPresent(base.leader, LeaderKey.create),
      value: base.value ?? noBytes,
    };
  },
};

export type ProclaimResponse = {
  header: ResponseHeader | undefined;
};

export const ProclaimResponse: MessageCodec<ProclaimResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ProclaimResponse = { header: undefined };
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

export const electionService = {
  serviceName: 'v3electionpb.Election',
  methods: {
    /** Answers when the caller leads. Whoever stops waiting leaves the queue. */
    campaign: {
      path: '/v3electionpb.Election/Campaign',
      requestStream: false as const,
      responseStream: false as const,
      request: CampaignRequest,
      response: CampaignResponse,
    },
    /** Replaces the leader's value. */
    proclaim: {
      path: '/v3electionpb.Election/Proclaim',
      requestStream: false as const,
      responseStream: false as const,
      request: ProclaimRequest,
      response: ProclaimResponse,
    },
    /** Who leads now. */
    leader: {
      path: '/v3electionpb.Election/Leader',
      requestStream: false as const,
      responseStream: false as const,
      request: LeaderRequest,
      response: LeaderResponse,
    },
    /** Every leader and every value that is proclaimed, in order; some may be left out when they follow quickly. */
    observe: {
      path: '/v3electionpb.Election/Observe',
      requestStream: false as const,
      responseStream: true as const,
      request: LeaderRequest,
      response: LeaderResponse,
    },
    resign: {
      path: '/v3electionpb.Election/Resign',
      requestStream: false as const,
      responseStream: false as const,
      request: ResignRequest,
      response: ResignResponse,
    },
  },
};
