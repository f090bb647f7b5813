// Code generated from etcdserverpb/maintenance.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../wire/message-codec.ts';
import { ResponseHeader } from './header.ts';

export const AlarmType = {
  NONE: 0,
  /** A member's storage quota is used up. */
  NOSPACE: 1,
  /** A member's data differs from the others'. */
  CORRUPT: 2,
  /** Quorate's own: the cluster lacks writes that it has acknowledged, and a member or a backup has them. */
  STALE: 100,
} as const;
export type AlarmType = (typeof AlarmType)[keyof typeof AlarmType];
export declare namespace AlarmType {
  export type NONE = 0;
  export type NOSPACE = 1;
  export type CORRUPT = 2;
  export type STALE = 100;
}

export const AlarmRequest_AlarmAction = {
  GET: 0,
  ACTIVATE: 1,
  DEACTIVATE: 2,
} as const;
export type AlarmRequest_AlarmAction = (typeof AlarmRequest_AlarmAction)[keyof typeof AlarmRequest_AlarmAction];
export declare namespace AlarmRequest_AlarmAction {
  export type GET = 0;
  export type ACTIVATE = 1;
  export type DEACTIVATE = 2;
}

export type AlarmRequest = {
  action: AlarmRequest_AlarmAction;
  /** 0 means all members. */
  memberID: bigint;
  alarm: AlarmType;
};

export const AlarmRequest: MessageCodec<AlarmRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.action !== 0) writer.uint32(8).int32(message.action);
    if (message.memberID !== 0n) writer.uint32(16).uint64(message.memberID);
    if (message.alarm !== 0) writer.uint32(24).int32(message.alarm);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AlarmRequest = { action: 0, memberID: 0n, alarm: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.action = reader.int32() as AlarmRequest_AlarmAction;
          break;
        case 16:
          message.memberID = reader.uint64();
          break;
        case 24:
          message.alarm = reader.int32() as AlarmType;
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
      action: base.action ?? 0,
      memberID: ifPresent(base.memberID, BigInt) ?? 0n,
      alarm: base.alarm ?? 0,
    };
  },
};

export type AlarmMember = {
  memberID: bigint;
  alarm: AlarmType;
};

export const AlarmMember: MessageCodec<AlarmMember> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.memberID !== 0n) writer.uint32(8).uint64(message.memberID);
    if (message.alarm !== 0) writer.uint32(16).int32(message.alarm);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AlarmMember = { memberID: 0n, alarm: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.memberID = reader.uint64();
          break;
        case 16:
          message.alarm = reader.int32() as AlarmType;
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
      memberID: ifPresent(base.memberID, BigInt) ?? 0n,
      alarm: base.alarm ?? 0,
    };
  },
};

export type AlarmResponse = {
  header: ResponseHeader | undefined;
  alarms: AlarmMember[];
};

export const AlarmResponse: MessageCodec<AlarmResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.alarms) AlarmMember.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AlarmResponse = { header: undefined, alarms: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.alarms.push(AlarmMember.decode(reader, reader.uint32()));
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
      alarms: base.alarms?.map(AlarmMember.create) ?? [],
    };
  },
};

export type StatusRequest = {
};

export const StatusRequest: MessageCodec<StatusRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: StatusRequest = {  };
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

export type StatusResponse = {
  header: ResponseHeader | undefined;
  /** The server's version, as a semantic version without a prefix. */
  version: string;
  /** Bytes that the data takes on disk. */
  dbSize: number;
  /** 0 if the member knows no leader. */
  leader: bigint;
  /** The member's commit index. */
  raftIndex: number;
  raftTerm: number;
  raftAppliedIndex: number;
  /** Alarms and faults of the member, for people to read. */
  errors: string[];
  /** Bytes of `dbSize` that hold data; the rest is free. */
  dbSizeInUse: number;
  isLearner: boolean;
  storageVersion: string;
  dbSizeQuota: number;
  downgradeInfo: DowngradeInfo | undefined;
};

export const StatusResponse: MessageCodec<StatusResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.version !== '') writer.uint32(18).string(message.version);
    if (message.dbSize !== 0) writer.uint32(24).int64(message.dbSize);
    if (message.leader !== 0n) writer.uint32(32).uint64(message.leader);
    if (message.raftIndex !== 0) writer.uint32(40).uint64(message.raftIndex);
    if (message.raftTerm !== 0) writer.uint32(48).uint64(message.raftTerm);
    if (message.raftAppliedIndex !== 0) writer.uint32(56).uint64(message.raftAppliedIndex);
    for (const each of message.errors) writer.uint32(66).string(each);
    if (message.dbSizeInUse !== 0) writer.uint32(72).int64(message.dbSizeInUse);
    if (message.isLearner) writer.uint32(80).bool(message.isLearner);
    if (message.storageVersion !== '') writer.uint32(90).string(message.storageVersion);
    if (message.dbSizeQuota !== 0) writer.uint32(96).int64(message.dbSizeQuota);
    if (message.downgradeInfo !== undefined) DowngradeInfo.encode(message.downgradeInfo, writer.uint32(106).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: StatusResponse = { header: undefined, version: '', dbSize: 0, leader: 0n, raftIndex: 0, raftTerm: 0, raftAppliedIndex: 0, errors: [], dbSizeInUse: 0, isLearner: false, storageVersion: '', dbSizeQuota: 0, downgradeInfo: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.version = reader.string();
          break;
        case 24:
          message.dbSize = reader.int64Number();
          break;
        case 32:
          message.leader = reader.uint64();
          break;
        case 40:
          message.raftIndex = reader.uint64Number();
          break;
        case 48:
          message.raftTerm = reader.uint64Number();
          break;
        case 56:
          message.raftAppliedIndex = reader.uint64Number();
          break;
        case 66:
          message.errors.push(reader.string());
          break;
        case 72:
          message.dbSizeInUse = reader.int64Number();
          break;
        case 80:
          message.isLearner = reader.bool();
          break;
        case 90:
          message.storageVersion = reader.string();
          break;
        case 96:
          message.dbSizeQuota = reader.int64Number();
          break;
        case 106:
          message.downgradeInfo = DowngradeInfo.decode(reader, reader.uint32());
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
      version: base.version ?? '',
      dbSize: base.dbSize ?? 0,
      leader: ifPresent(base.leader, BigInt) ?? 0n,
      raftIndex: base.raftIndex ?? 0,
      raftTerm: base.raftTerm ?? 0,
      raftAppliedIndex: base.raftAppliedIndex ?? 0,
      errors: base.errors?.slice() ?? [],
      dbSizeInUse: base.dbSizeInUse ?? 0,
      isLearner: base.isLearner ?? false,
      storageVersion: base.storageVersion ?? '',
      dbSizeQuota: base.dbSizeQuota ?? 0,
      downgradeInfo: ifPresent(base.downgradeInfo, DowngradeInfo.create),
    };
  },
};

export type DowngradeInfo = {
  enabled: boolean;
  targetVersion: string;
};

export const DowngradeInfo: MessageCodec<DowngradeInfo> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.enabled) writer.uint32(8).bool(message.enabled);
    if (message.targetVersion !== '') writer.uint32(18).string(message.targetVersion);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DowngradeInfo = { enabled: false, targetVersion: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.enabled = reader.bool();
          break;
        case 18:
          message.targetVersion = reader.string();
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
      enabled: base.enabled ?? false,
      targetVersion: base.targetVersion ?? '',
    };
  },
};

export type DefragmentRequest = {
};

export const DefragmentRequest: MessageCodec<DefragmentRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DefragmentRequest = {  };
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

export type DefragmentResponse = {
  header: ResponseHeader | undefined;
};

export const DefragmentResponse: MessageCodec<DefragmentResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DefragmentResponse = { header: undefined };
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

export type HashRequest = {
};

export const HashRequest: MessageCodec<HashRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HashRequest = {  };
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

export type HashResponse = {
  header: ResponseHeader | undefined;
  hash: number;
};

export const HashResponse: MessageCodec<HashResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.hash !== 0) writer.uint32(16).uint32(message.hash);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HashResponse = { header: undefined, hash: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.hash = reader.uint32();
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
      hash: base.hash ?? 0,
    };
  },
};

export type HashKVRequest = {
  /** The last revision that counts; 0 means the current one. */
  revision: number;
};

export const HashKVRequest: MessageCodec<HashKVRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.revision !== 0) writer.uint32(8).int64(message.revision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HashKVRequest = { revision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.revision = reader.int64Number();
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
    };
  },
};

export type HashKVResponse = {
  header: ResponseHeader | undefined;
  hash: number;
  /** The revision up to which the member had compacted when it computed the hash. */
  compactRevision: number;
  /** The revision that the hash is of. */
  hashRevision: number;
};

export const HashKVResponse: MessageCodec<HashKVResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.hash !== 0) writer.uint32(16).uint32(message.hash);
    if (message.compactRevision !== 0) writer.uint32(24).int64(message.compactRevision);
    if (message.hashRevision !== 0) writer.uint32(32).int64(message.hashRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HashKVResponse = { header: undefined, hash: 0, compactRevision: 0, hashRevision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.hash = reader.uint32();
          break;
        case 24:
          message.compactRevision = reader.int64Number();
          break;
        case 32:
          message.hashRevision = reader.int64Number();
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
      hash: base.hash ?? 0,
      compactRevision: base.compactRevision ?? 0,
      hashRevision: base.hashRevision ?? 0,
    };
  },
};

export type SnapshotRequest = {
};

export const SnapshotRequest: MessageCodec<SnapshotRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotRequest = {  };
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

export type SnapshotResponse = {
  header: ResponseHeader | undefined;
  /** Bytes that follow after this message. */
  remainingBytes: number;
  blob: Uint8Array;
  version: string;
};

export const SnapshotResponse: MessageCodec<SnapshotResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.remainingBytes !== 0) writer.uint32(16).uint64(message.remainingBytes);
    if (message.blob.length > 0) writer.uint32(26).bytes(message.blob);
    if (message.version !== '') writer.uint32(34).string(message.version);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotResponse = { header: undefined, remainingBytes: 0, blob: noBytes, version: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.remainingBytes = reader.uint64Number();
          break;
        case 26:
          message.blob = reader.bytes();
          break;
        case 34:
          message.version = reader.string();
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
      remainingBytes: base.remainingBytes ?? 0,
      blob: base.blob ?? noBytes,
      version: base.version ?? '',
    };
  },
};

export type MoveLeaderRequest = {
  targetID: bigint;
};

export const MoveLeaderRequest: MessageCodec<MoveLeaderRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.targetID !== 0n) writer.uint32(8).uint64(message.targetID);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MoveLeaderRequest = { targetID: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.targetID = reader.uint64();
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
      targetID: ifPresent(base.targetID, BigInt) ?? 0n,
    };
  },
};

export type MoveLeaderResponse = {
  header: ResponseHeader | undefined;
};

export const MoveLeaderResponse: MessageCodec<MoveLeaderResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MoveLeaderResponse = { header: undefined };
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

export const DowngradeRequest_DowngradeAction = {
  VALIDATE: 0,
  ENABLE: 1,
  CANCEL: 2,
} as const;
export type DowngradeRequest_DowngradeAction = (typeof DowngradeRequest_DowngradeAction)[keyof typeof DowngradeRequest_DowngradeAction];
export declare namespace DowngradeRequest_DowngradeAction {
  export type VALIDATE = 0;
  export type ENABLE = 1;
  export type CANCEL = 2;
}

export type DowngradeRequest = {
  action: DowngradeRequest_DowngradeAction;
  version: string;
};

export const DowngradeRequest: MessageCodec<DowngradeRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.action !== 0) writer.uint32(8).int32(message.action);
    if (message.version !== '') writer.uint32(18).string(message.version);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DowngradeRequest = { action: 0, version: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.action = reader.int32() as DowngradeRequest_DowngradeAction;
          break;
        case 18:
          message.version = reader.string();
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
      action: base.action ?? 0,
      version: base.version ?? '',
    };
  },
};

export type DowngradeResponse = {
  header: ResponseHeader | undefined;
  version: string;
};

export const DowngradeResponse: MessageCodec<DowngradeResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.version !== '') writer.uint32(18).string(message.version);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DowngradeResponse = { header: undefined, version: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.version = reader.string();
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
      version: base.version ?? '',
    };
  },
};

export const maintenanceService = {
  serviceName: 'etcdserverpb.Maintenance',
  methods: {
    alarm: {
      path: '/etcdserverpb.Maintenance/Alarm',
      requestStream: false as const,
      responseStream: false as const,
      request: AlarmRequest,
      response: AlarmResponse,
    },
    status: {
      path: '/etcdserverpb.Maintenance/Status',
      requestStream: false as const,
      responseStream: false as const,
      request: StatusRequest,
      response: StatusResponse,
    },
    /** Gives free space of the member's data file back to the file system. */
    defragment: {
      path: '/etcdserverpb.Maintenance/Defragment',
      requestStream: false as const,
      responseStream: false as const,
      request: DefragmentRequest,
      response: DefragmentResponse,
    },
    /** A checksum over everything that the member stores. */
    hash: {
      path: '/etcdserverpb.Maintenance/Hash',
      requestStream: false as const,
      responseStream: false as const,
      request: HashRequest,
      response: HashResponse,
    },
    /** A checksum over all revisions up to one: equal on all members. */
    hashKV: {
      path: '/etcdserverpb.Maintenance/HashKV',
      requestStream: false as const,
      responseStream: false as const,
      request: HashKVRequest,
      response: HashKVResponse,
    },
    snapshot: {
      path: '/etcdserverpb.Maintenance/Snapshot',
      requestStream: false as const,
      responseStream: true as const,
      request: SnapshotRequest,
      response: SnapshotResponse,
    },
    /** Only the leader takes it. */
    moveLeader: {
      path: '/etcdserverpb.Maintenance/MoveLeader',
      requestStream: false as const,
      responseStream: false as const,
      request: MoveLeaderRequest,
      response: MoveLeaderResponse,
    },
    downgrade: {
      path: '/etcdserverpb.Maintenance/Downgrade',
      requestStream: false as const,
      responseStream: false as const,
      request: DowngradeRequest,
      response: DowngradeResponse,
    },
  },
};
