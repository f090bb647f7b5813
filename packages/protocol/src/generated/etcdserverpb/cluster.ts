// Code generated from etcdserverpb/cluster.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../wire/message-codec.ts';
import { ResponseHeader } from './header.ts';

export type Member = {
  ID: bigint;
  /** Empty until the member has started for the first time. */
  name: string;
  peerURLs: string[];
  /** Empty until the member has started for the first time. */
  clientURLs: string[];
  /** A learner gets the log, but has no vote. */
  isLearner: boolean;
};

export const Member: MessageCodec<Member> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).uint64(message.ID);
    if (message.name !== '') writer.uint32(18).string(message.name);
    for (const each of message.peerURLs) writer.uint32(26).string(each);
    for (const each of message.clientURLs) writer.uint32(34).string(each);
    if (message.isLearner) writer.uint32(40).bool(message.isLearner);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Member = { ID: 0n, name: '', peerURLs: [], clientURLs: [], isLearner: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.uint64();
          break;
        case 18:
          message.name = reader.string();
          break;
        case 26:
          message.peerURLs.push(reader.string());
          break;
        case 34:
          message.clientURLs.push(reader.string());
          break;
        case 40:
          message.isLearner = reader.bool();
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
      name: base.name ?? '',
      peerURLs: base.peerURLs?.slice() ?? [],
      clientURLs: base.clientURLs?.slice() ?? [],
      isLearner: base.isLearner ?? false,
    };
  },
};

export type MemberAddRequest = {
  peerURLs: string[];
  isLearner: boolean;
};

export const MemberAddRequest: MessageCodec<MemberAddRequest> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.peerURLs) writer.uint32(10).string(each);
    if (message.isLearner) writer.uint32(16).bool(message.isLearner);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberAddRequest = { peerURLs: [], isLearner: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.peerURLs.push(reader.string());
          break;
        case 16:
          message.isLearner = reader.bool();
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
      peerURLs: base.peerURLs?.slice() ?? [],
      isLearner: base.isLearner ?? false,
    };
  },
};

export type MemberAddResponse = {
  header: ResponseHeader | undefined;
  member: Member | undefined;
  /** All members, the new one included. */
  members: Member[];
};

export const MemberAddResponse: MessageCodec<MemberAddResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.member !== undefined) Member.encode(message.member, writer.uint32(18).fork()).join();
    for (const each of message.members) Member.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberAddResponse = { header: undefined, member: undefined, members: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.member = Member.decode(reader, reader.uint32());
          break;
        case 26:
          message.members.push(Member.decode(reader, reader.uint32()));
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
      member: ifPresent(base.member, Member.create),
      members: base.members?.map(Member.create) ?? [],
    };
  },
};

export type MemberRemoveRequest = {
  ID: bigint;
};

export const MemberRemoveRequest: MessageCodec<MemberRemoveRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).uint64(message.ID);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberRemoveRequest = { ID: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.uint64();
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

export type MemberRemoveResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
};

export const MemberRemoveResponse: MessageCodec<MemberRemoveResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.members) Member.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberRemoveResponse = { header: undefined, members: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.members.push(Member.decode(reader, reader.uint32()));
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
      members: base.members?.map(Member.create) ?? [],
    };
  },
};

export type MemberUpdateRequest = {
  ID: bigint;
  peerURLs: string[];
};

export const MemberUpdateRequest: MessageCodec<MemberUpdateRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).uint64(message.ID);
    for (const each of message.peerURLs) writer.uint32(18).string(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberUpdateRequest = { ID: 0n, peerURLs: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.uint64();
          break;
        case 18:
          message.peerURLs.push(reader.string());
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
      peerURLs: base.peerURLs?.slice() ?? [],
    };
  },
};

export type MemberUpdateResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
};

export const MemberUpdateResponse: MessageCodec<MemberUpdateResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.members) Member.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberUpdateResponse = { header: undefined, members: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.members.push(Member.decode(reader, reader.uint32()));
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
      members: base.members?.map(Member.create) ?? [],
    };
  },
};

export type MemberListRequest = {
  /** False lets the asked member answer from what it knows. */
  linearizable: boolean;
};

export const MemberListRequest: MessageCodec<MemberListRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.linearizable) writer.uint32(8).bool(message.linearizable);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberListRequest = { linearizable: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.linearizable = reader.bool();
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
      linearizable: base.linearizable ?? false,
    };
  },
};

export type MemberListResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
};

export const MemberListResponse: MessageCodec<MemberListResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.members) Member.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberListResponse = { header: undefined, members: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.members.push(Member.decode(reader, reader.uint32()));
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
      members: base.members?.map(Member.create) ?? [],
    };
  },
};

export type MemberPromoteRequest = {
  ID: bigint;
};

export const MemberPromoteRequest: MessageCodec<MemberPromoteRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ID !== 0n) writer.uint32(8).uint64(message.ID);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberPromoteRequest = { ID: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ID = reader.uint64();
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

export type MemberPromoteResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
};

export const MemberPromoteResponse: MessageCodec<MemberPromoteResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.members) Member.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberPromoteResponse = { header: undefined, members: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.members.push(Member.decode(reader, reader.uint32()));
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
      members: base.members?.map(Member.create) ?? [],
    };
  },
};

export const clusterService = {
  serviceName: 'etcdserverpb.Cluster',
  methods: {
    memberAdd: {
      path: '/etcdserverpb.Cluster/MemberAdd',
      requestStream: false as const,
      responseStream: false as const,
      request: MemberAddRequest,
      response: MemberAddResponse,
    },
    memberRemove: {
      path: '/etcdserverpb.Cluster/MemberRemove',
      requestStream: false as const,
      responseStream: false as const,
      request: MemberRemoveRequest,
      response: MemberRemoveResponse,
    },
    memberUpdate: {
      path: '/etcdserverpb.Cluster/MemberUpdate',
      requestStream: false as const,
      responseStream: false as const,
      request: MemberUpdateRequest,
      response: MemberUpdateResponse,
    },
    memberList: {
      path: '/etcdserverpb.Cluster/MemberList',
      requestStream: false as const,
      responseStream: false as const,
      request: MemberListRequest,
      response: MemberListResponse,
    },
    /** Makes a learner a voter. */
    memberPromote: {
      path: '/etcdserverpb.Cluster/MemberPromote',
      requestStream: false as const,
      responseStream: false as const,
      request: MemberPromoteRequest,
      response: MemberPromoteResponse,
    },
  },
};
