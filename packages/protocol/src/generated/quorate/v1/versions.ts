// Code generated from quorate/v1/versions.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../../wire/message-codec.ts';

export type GetVersionsRequest = {
  /** The member catches up with the leader first. Otherwise it answers even without a leader. */
  linearizable: boolean;
};

export const GetVersionsRequest: MessageCodec<GetVersionsRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.linearizable) writer.uint32(8).bool(message.linearizable);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: GetVersionsRequest = { linearizable: false };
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

export type GetVersionsResponse = {
  clusterVersion: number;
  /** All members, by name. */
  members: MemberVersions[];
  /** The option cluster-version-delay of the called member. That of the leader counts. */
  delayMs: number;
  /** Whether the mode nilext is in force. */
  isNilext: boolean;
  /** The revision at which the cluster left version 4, if it has. It does not know the TTLs of keys that were deleted before. */
  version4EndRevision?: number | undefined;
};

export const GetVersionsResponse: MessageCodec<GetVersionsResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.clusterVersion !== 0) writer.uint32(8).uint32(message.clusterVersion);
    for (const each of message.members) MemberVersions.encode(each, writer.uint32(18).fork()).join();
    if (message.delayMs !== 0) writer.uint32(24).uint64(message.delayMs);
    if (message.isNilext) writer.uint32(32).bool(message.isNilext);
    if (message.version4EndRevision !== undefined) writer.uint32(40).uint64(message.version4EndRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: GetVersionsResponse = { clusterVersion: 0, members: [], delayMs: 0, isNilext: false, version4EndRevision: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.clusterVersion = reader.uint32();
          break;
        case 18:
          message.members.push(MemberVersions.decode(reader, reader.uint32()));
          break;
        case 24:
          message.delayMs = reader.uint64Number();
          break;
        case 32:
          message.isNilext = reader.bool();
          break;
        case 40:
          message.version4EndRevision = reader.uint64Number();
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
      clusterVersion: base.clusterVersion ?? 0,
      members: base.members?.map(MemberVersions.create) ?? [],
      delayMs: base.delayMs ?? 0,
      isNilext: base.isNilext ?? false,
      version4EndRevision: base.version4EndRevision ?? undefined,
    };
  },
};

export type MemberVersions = {
  id: bigint;
  /** Empty if the member was added and has never run. */
  name: string;
  /** The release that the member runs, such as 0.2.0. Empty if it did not answer. */
  release: string;
  /** The highest cluster version that it understands. 0 if it did not answer, or its release does not say. */
  versionMax: number;
  /** It has the option hold-cluster-version. */
  isHolding: boolean;
};

export const MemberVersions: MessageCodec<MemberVersions> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).uint64(message.id);
    if (message.name !== '') writer.uint32(18).string(message.name);
    if (message.release !== '') writer.uint32(26).string(message.release);
    if (message.versionMax !== 0) writer.uint32(32).uint32(message.versionMax);
    if (message.isHolding) writer.uint32(40).bool(message.isHolding);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberVersions = { id: 0n, name: '', release: '', versionMax: 0, isHolding: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64();
          break;
        case 18:
          message.name = reader.string();
          break;
        case 26:
          message.release = reader.string();
          break;
        case 32:
          message.versionMax = reader.uint32();
          break;
        case 40:
          message.isHolding = reader.bool();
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
      id: ifPresent(base.id, BigInt) ?? 0n,
      name: base.name ?? '',
      release: base.release ?? '',
      versionMax: base.versionMax ?? 0,
      isHolding: base.isHolding ?? false,
    };
  },
};

export type RaiseVersionRequest = {
};

export const RaiseVersionRequest: MessageCodec<RaiseVersionRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RaiseVersionRequest = {  };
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

export type RaiseVersionResponse = {
  clusterVersion: number;
};

export const RaiseVersionResponse: MessageCodec<RaiseVersionResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.clusterVersion !== 0) writer.uint32(8).uint32(message.clusterVersion);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RaiseVersionResponse = { clusterVersion: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.clusterVersion = reader.uint32();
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
      clusterVersion: base.clusterVersion ?? 0,
    };
  },
};

export const versionsService = {
  serviceName: 'quorate.v1.Versions',
  methods: {
    /**
     * Returns the cluster version, and what each member announces. The called member asks the others, and waits for at most
     * an election timeout.
     */
    get: {
      path: '/quorate.v1.Versions/Get',
      requestStream: false as const,
      responseStream: false as const,
      request: GetVersionsRequest,
      response: GetVersionsResponse,
    },
    /**
     * Raises the cluster version to the highest that all members understand, even if some hold it back. Earlier releases
     * cannot run afterwards. Fails with `FAILED_PRECONDITION` and the names of the members that are too old or do not answer.
     */
    raise: {
      path: '/quorate.v1.Versions/Raise',
      requestStream: false as const,
      responseStream: false as const,
      request: RaiseVersionRequest,
      response: RaiseVersionResponse,
    },
  },
};
