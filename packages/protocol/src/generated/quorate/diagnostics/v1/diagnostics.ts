// Code generated from quorate/diagnostics/v1/diagnostics.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../../../wire/message-codec.ts';
import { BackupState, Settings } from '../../v1/reports.ts';

export type ReleaseRequest = {
};

export const ReleaseRequest: MessageCodec<ReleaseRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ReleaseRequest = {  };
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

export type ReleaseResponse = {
  /** The release that the member runs, such as 0.1.0. */
  version: string;
};

export const ReleaseResponse: MessageCodec<ReleaseResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.version !== '') writer.uint32(10).string(message.version);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ReleaseResponse = { version: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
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
      version: base.version ?? '',
    };
  },
};

export type DiagnoseRequest = {
};

export const DiagnoseRequest: MessageCodec<DiagnoseRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DiagnoseRequest = {  };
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

export type DiagnoseResponse = {
  memberId: bigint;
  /** The release that the member runs. */
  version: string;
  disk: Disk | undefined;
  peers: Peer[];
  /** The URLs at which other hosts reach the member without TLS. */
  plaintextUrls: string[];
  /** A leader hands over to a healthy member with a higher one. */
  leaderPriority?: number | undefined;
  /** Absent if the member has no backup-url. */
  backup?: BackupState | undefined;
  history?: History | undefined;
  settings?: Settings | undefined;
  concerns?: Concerns | undefined;
  /** The newest chain of this cluster that the member sees at its backup-url. Empty if there is none, absent if unknown. */
  backupChain?: string | undefined;
};

export const DiagnoseResponse: MessageCodec<DiagnoseResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.memberId !== 0n) writer.uint32(9).fixed64(message.memberId);
    if (message.version !== '') writer.uint32(18).string(message.version);
    if (message.disk !== undefined) Disk.encode(message.disk, writer.uint32(26).fork()).join();
    for (const each of message.peers) Peer.encode(each, writer.uint32(34).fork()).join();
    for (const each of message.plaintextUrls) writer.uint32(42).string(each);
    if (message.leaderPriority !== undefined) writer.uint32(48).int32(message.leaderPriority);
    if (message.backup !== undefined) BackupState.encode(message.backup, writer.uint32(58).fork()).join();
    if (message.history !== undefined) History.encode(message.history, writer.uint32(66).fork()).join();
    if (message.settings !== undefined) Settings.encode(message.settings, writer.uint32(74).fork()).join();
    if (message.concerns !== undefined) Concerns.encode(message.concerns, writer.uint32(82).fork()).join();
    if (message.backupChain !== undefined) writer.uint32(90).string(message.backupChain);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DiagnoseResponse = { memberId: 0n, version: '', disk: undefined, peers: [], plaintextUrls: [], leaderPriority: undefined, backup: undefined, history: undefined, settings: undefined, concerns: undefined, backupChain: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.memberId = reader.fixed64();
          break;
        case 18:
          message.version = reader.string();
          break;
        case 26:
          message.disk = Disk.decode(reader, reader.uint32());
          break;
        case 34:
          message.peers.push(Peer.decode(reader, reader.uint32()));
          break;
        case 42:
          message.plaintextUrls.push(reader.string());
          break;
        case 48:
          message.leaderPriority = reader.int32();
          break;
        case 58:
          message.backup = BackupState.decode(reader, reader.uint32());
          break;
        case 66:
          message.history = History.decode(reader, reader.uint32());
          break;
        case 74:
          message.settings = Settings.decode(reader, reader.uint32());
          break;
        case 82:
          message.concerns = Concerns.decode(reader, reader.uint32());
          break;
        case 90:
          message.backupChain = reader.string();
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
      memberId: ifPresent(base.memberId, BigInt) ?? 0n,
      version: base.version ?? '',
      disk: ifPresent(base.disk, Disk.create),
      peers: base.peers?.map(Peer.create) ?? [],
      plaintextUrls: base.plaintextUrls?.slice() ?? [],
      leaderPriority: base.leaderPriority ?? undefined,
      backup: ifPresent(base.backup, BackupState.create),
      history: ifPresent(base.history, History.create),
      settings: ifPresent(base.settings, Settings.create),
      concerns: ifPresent(base.concerns, Concerns.create),
      backupChain: base.backupChain ?? undefined,
    };
  },
};

/** What the member itself finds wrong. */
export type Concerns = {
  found: Concern[];
};

export const Concerns: MessageCodec<Concerns> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.found) Concern.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Concerns = { found: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.found.push(Concern.decode(reader, reader.uint32()));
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
      found: base.found?.map(Concern.create) ?? [],
    };
  },
};

export type Concern = {
  /** The name of the check, such as `certificate`. */
  check: string;
  /** Otherwise it is a warning. */
  isFailure: boolean;
  text: string;
  advice: string;
};

export const Concern: MessageCodec<Concern> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.check !== '') writer.uint32(10).string(message.check);
    if (message.isFailure) writer.uint32(16).bool(message.isFailure);
    if (message.text !== '') writer.uint32(26).string(message.text);
    if (message.advice !== '') writer.uint32(34).string(message.advice);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Concern = { check: '', isFailure: false, text: '', advice: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.check = reader.string();
          break;
        case 16:
          message.isFailure = reader.bool();
          break;
        case 26:
          message.text = reader.string();
          break;
        case 34:
          message.advice = reader.string();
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
      check: base.check ?? '',
      isFailure: base.isFailure ?? false,
      text: base.text ?? '',
      advice: base.advice ?? '',
    };
  },
};

/** The history of the store, and what the member keeps of it while it leads. */
export type History = {
  /** The puts and deletions since the compacted revision. */
  changes: number;
  /**
   * `periodic`, `revision` or `all`, if the options say so. Otherwise `default`, or `unset` for an upgraded or restored store,
   * which keeps all that the quota allows. With these two, the other fields have the default retention.
   */
  rule: string;
  retentionMs: number;
  /** The number of revisions to keep, or with the default retention the least number of replaced versions. */
  count: number;
  /** How long ago the oldest kept revision with a known time was written. The quota may have cut the history short of its rule. */
  reachMs?: number | undefined;
};

export const History: MessageCodec<History> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.changes !== 0) writer.uint32(8).uint64(message.changes);
    if (message.rule !== '') writer.uint32(18).string(message.rule);
    if (message.retentionMs !== 0) writer.uint32(24).uint64(message.retentionMs);
    if (message.count !== 0) writer.uint32(32).uint64(message.count);
    if (message.reachMs !== undefined) writer.uint32(40).uint64(message.reachMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: History = { changes: 0, rule: '', retentionMs: 0, count: 0, reachMs: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.changes = reader.uint64Number();
          break;
        case 18:
          message.rule = reader.string();
          break;
        case 24:
          message.retentionMs = reader.uint64Number();
          break;
        case 32:
          message.count = reader.uint64Number();
          break;
        case 40:
          message.reachMs = reader.uint64Number();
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
      changes: base.changes ?? 0,
      rule: base.rule ?? '',
      retentionMs: base.retentionMs ?? 0,
      count: base.count ?? 0,
      reachMs: base.reachMs ?? undefined,
    };
  },
};

/** The disk with the data directory. */
export type Disk = {
  dataDirectory: string;
  freeBytes: number;
  totalBytes: number;
  /** The times of several writes of a small file with a flush, in microseconds. */
  flushUs: number[];
  /** Why the disk could not be examined; empty if it could. */
  problem: string;
};

export const Disk: MessageCodec<Disk> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.dataDirectory !== '') writer.uint32(10).string(message.dataDirectory);
    if (message.freeBytes !== 0) writer.uint32(16).uint64(message.freeBytes);
    if (message.totalBytes !== 0) writer.uint32(24).uint64(message.totalBytes);
    if (message.flushUs.length > 0) {
      writer.uint32(34).fork();
      for (const each of message.flushUs) writer.uint64(each);
      writer.join();
    }
    if (message.problem !== '') writer.uint32(42).string(message.problem);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Disk = { dataDirectory: '', freeBytes: 0, totalBytes: 0, flushUs: [], problem: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.dataDirectory = reader.string();
          break;
        case 16:
          message.freeBytes = reader.uint64Number();
          break;
        case 24:
          message.totalBytes = reader.uint64Number();
          break;
        case 32:
          message.flushUs.push(reader.uint64Number());
          break;
        case 34:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.flushUs.push(reader.uint64Number());
          break;
        case 42:
          message.problem = reader.string();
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
      dataDirectory: base.dataDirectory ?? '',
      freeBytes: base.freeBytes ?? 0,
      totalBytes: base.totalBytes ?? 0,
      flushUs: base.flushUs?.slice() ?? [],
      problem: base.problem ?? '',
    };
  },
};

export type Peer = {
  memberId: bigint;
  /** Why the peer did not answer; empty if it did. */
  problem: string;
  /** In microseconds. */
  roundTripUs: number;
  /** By how many microseconds the peer's clock is ahead of the member's. The error is at most half a round trip. */
  clockOffsetUs: number;
  version: string;
};

export const Peer: MessageCodec<Peer> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.memberId !== 0n) writer.uint32(9).fixed64(message.memberId);
    if (message.problem !== '') writer.uint32(18).string(message.problem);
    if (message.roundTripUs !== 0) writer.uint32(24).uint64(message.roundTripUs);
    if (message.clockOffsetUs !== 0) writer.uint32(32).int64(message.clockOffsetUs);
    if (message.version !== '') writer.uint32(42).string(message.version);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Peer = { memberId: 0n, problem: '', roundTripUs: 0, clockOffsetUs: 0, version: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.memberId = reader.fixed64();
          break;
        case 18:
          message.problem = reader.string();
          break;
        case 24:
          message.roundTripUs = reader.uint64Number();
          break;
        case 32:
          message.clockOffsetUs = reader.int64Number();
          break;
        case 42:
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
      memberId: ifPresent(base.memberId, BigInt) ?? 0n,
      problem: base.problem ?? '',
      roundTripUs: base.roundTripUs ?? 0,
      clockOffsetUs: base.clockOffsetUs ?? 0,
      version: base.version ?? '',
    };
  },
};

export const diagnosticsService = {
  serviceName: 'quorate.diagnostics.v1.Diagnostics',
  methods: {
    /** Examines the member's disk and its peers. That takes a second or two, because it flushes several times. */
    diagnose: {
      path: '/quorate.diagnostics.v1.Diagnostics/Diagnose',
      requestStream: false as const,
      responseStream: false as const,
      request: DiagnoseRequest,
      response: DiagnoseResponse,
    },
    /** Returns the release at once. The version in etcd's Status is that of etcd's API. */
    release: {
      path: '/quorate.diagnostics.v1.Diagnostics/Release',
      requestStream: false as const,
      responseStream: false as const,
      request: ReleaseRequest,
      response: ReleaseResponse,
    },
  },
};
