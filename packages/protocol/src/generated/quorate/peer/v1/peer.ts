// Code generated from quorate/peer/v1/peer.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec, createCase, ifPresent, noBytes } from '../../../../wire/message-codec.ts';
import { DurableWrite, Lineage } from '../../command/v1/command.ts';
import { ClientsReport, ClientsRequest, MemberState } from '../../v1/reports.ts';

export const RefusalReason = {
  REFUSAL_REASON_UNSPECIFIED: 0,
  REFUSAL_REASON_NO_LEADER: 1,
  REFUSAL_REASON_NOT_LEADER: 2,
  REFUSAL_REASON_UNCOMMITTED_LIMIT: 3,
  REFUSAL_REASON_TRANSFERRING: 4,
  REFUSAL_REASON_CONFIGURATION_CHANGE: 5,
  REFUSAL_REASON_READ_LIMIT: 6,
} as const;
export type RefusalReason = (typeof RefusalReason)[keyof typeof RefusalReason];
export declare namespace RefusalReason {
  export type REFUSAL_REASON_UNSPECIFIED = 0;
  export type REFUSAL_REASON_NO_LEADER = 1;
  export type REFUSAL_REASON_NOT_LEADER = 2;
  export type REFUSAL_REASON_UNCOMMITTED_LIMIT = 3;
  export type REFUSAL_REASON_TRANSFERRING = 4;
  export type REFUSAL_REASON_CONFIGURATION_CHANGE = 5;
  export type REFUSAL_REASON_READ_LIMIT = 6;
}

/** The first message on a connection. */
export type Hello = {
  protocolVersion: number;
  clusterId: bigint;
  from: bigint;
  /** The member that the caller wants to reach. */
  to: bigint;
  /** The log index of the last configuration that the caller knows to be committed. */
  configurationIndex: number;
  /** The caller's peer URL, for a process without data, which does not know the caller yet. */
  peerUrl: string;
  /**
   * A random number for this connection. The receiver asks the member `from`, at its known address, whether it has sent
   * this greeting.
   */
  greeting?: bigint | undefined;
  /**
   * The highest cluster version that the caller understands. A caller that announces less than 7, or nothing, runs a
   * release before 2.0.0, and is refused.
   */
  clusterVersionMax?: number | undefined;
  history?: HistoryClaim | undefined;
};

export const Hello: MessageCodec<Hello> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.protocolVersion !== 0) writer.uint32(8).uint32(message.protocolVersion);
    if (message.clusterId !== 0n) writer.uint32(17).fixed64(message.clusterId);
    if (message.from !== 0n) writer.uint32(25).fixed64(message.from);
    if (message.to !== 0n) writer.uint32(33).fixed64(message.to);
    if (message.configurationIndex !== 0) writer.uint32(40).uint64(message.configurationIndex);
    if (message.peerUrl !== '') writer.uint32(50).string(message.peerUrl);
    if (message.greeting !== undefined) writer.uint32(65).fixed64(message.greeting);
    if (message.clusterVersionMax !== undefined) writer.uint32(72).uint32(message.clusterVersionMax);
    if (message.history !== undefined) HistoryClaim.encode(message.history, writer.uint32(82).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Hello = { protocolVersion: 0, clusterId: 0n, from: 0n, to: 0n, configurationIndex: 0, peerUrl: '', greeting: undefined, clusterVersionMax: undefined, history: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.protocolVersion = reader.uint32();
          break;
        case 17:
          message.clusterId = reader.fixed64();
          break;
        case 25:
          message.from = reader.fixed64();
          break;
        case 33:
          message.to = reader.fixed64();
          break;
        case 40:
          message.configurationIndex = reader.uint64Number();
          break;
        case 50:
          message.peerUrl = reader.string();
          break;
        case 65:
          message.greeting = reader.fixed64();
          break;
        case 72:
          message.clusterVersionMax = reader.uint32();
          break;
        case 82:
          message.history = HistoryClaim.decode(reader, reader.uint32());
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
      protocolVersion: base.protocolVersion ?? 0,
      clusterId: ifPresent(base.clusterId, BigInt) ?? 0n,
      from: ifPresent(base.from, BigInt) ?? 0n,
      to: ifPresent(base.to, BigInt) ?? 0n,
      configurationIndex: base.configurationIndex ?? 0,
      peerUrl: base.peerUrl ?? '',
      greeting: ifPresent(base.greeting, BigInt),
      clusterVersionMax: base.clusterVersionMax ?? undefined,
      history: ifPresent(base.history, HistoryClaim.create),
    };
  },
};

/** What a member knows of the id of its history. */
export type HistoryClaim = {
  /** 0 if its log has none. */
  id: bigint;
  /** The log index of the entry that has the id. */
  index: number;
  /** Whether that entry is known to be committed. */
  isCommitted: boolean;
  /** The last committed entry that the member has on its disk. */
  durableCommit: number;
  /** In a Message or a Call, it is absent if it equals the last one on this connection. */
  lineage?: Lineage | undefined;
  /** The revision of its state machine. Absent while that is restored. */
  revision?: number | undefined;
};

export const HistoryClaim: MessageCodec<HistoryClaim> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    if (message.index !== 0) writer.uint32(16).uint64(message.index);
    if (message.isCommitted) writer.uint32(24).bool(message.isCommitted);
    if (message.durableCommit !== 0) writer.uint32(32).uint64(message.durableCommit);
    if (message.lineage !== undefined) Lineage.encode(message.lineage, writer.uint32(42).fork()).join();
    if (message.revision !== undefined) writer.uint32(48).uint64(message.revision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HistoryClaim = { id: 0n, index: 0, isCommitted: false, durableCommit: 0, lineage: undefined, revision: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
          break;
        case 16:
          message.index = reader.uint64Number();
          break;
        case 24:
          message.isCommitted = reader.bool();
          break;
        case 32:
          message.durableCommit = reader.uint64Number();
          break;
        case 42:
          message.lineage = Lineage.decode(reader, reader.uint32());
          break;
        case 48:
          message.revision = reader.uint64Number();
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
      index: base.index ?? 0,
      isCommitted: base.isCommitted ?? false,
      durableCommit: base.durableCommit ?? 0,
      lineage: ifPresent(base.lineage, Lineage.create),
      revision: base.revision ?? undefined,
    };
  },
};

export const HelloReply_Status = {
  UNSPECIFIED: 0,
  OK: 1,
  WRONG_CLUSTER: 2,
  WRONG_MEMBER: 3,
  /**
   * The protocols differ, or the caller is too old for the cluster. Then `protocol_version` is the required version,
   * because releases that announce none print only that.
   */
  UNSUPPORTED_VERSION: 4,
  /** The caller is not a member of the cluster. */
  UNKNOWN_SENDER: 5,
  /** Another process with the caller's id is connected. */
  ALREADY_CONNECTED: 6,
  /** The receiver could not reach the member `from` to confirm the greeting. */
  UNCONFIRMED: 7,
  /**
   * The caller's certificate is for no member, or for another one than `from`. May come before the Hello, and instead
   * of the answer to an Inquiry.
   */
  FOREIGN_CERTIFICATE: 8,
  /** The caller has the same cluster id, and the data of another history. */
  OTHER_HISTORY: 9,
} as const;
export type HelloReply_Status = (typeof HelloReply_Status)[keyof typeof HelloReply_Status];
export declare namespace HelloReply_Status {
  export type UNSPECIFIED = 0;
  export type OK = 1;
  export type WRONG_CLUSTER = 2;
  export type WRONG_MEMBER = 3;
  export type UNSUPPORTED_VERSION = 4;
  export type UNKNOWN_SENDER = 5;
  export type ALREADY_CONNECTED = 6;
  export type UNCONFIRMED = 7;
  export type FOREIGN_CERTIFICATE = 8;
  export type OTHER_HISTORY = 9;
}

/** The answer to a Hello. Any status except OK ends the connection. */
export type HelloReply = {
  status: HelloReply_Status;
  protocolVersion: number;
  clusterId: bigint;
  memberId: bigint;
  /** The log index of the last configuration that the answering member knows to be committed. */
  configurationIndex: number;
  /** The caller has run before, because the cluster knows its name and its client URLs. */
  callerHasRun: boolean;
  /** As in the Hello. */
  clusterVersionMax?: number | undefined;
  /** The cluster version that a member must understand. */
  requiredVersion?: number | undefined;
  /** With OTHER_HISTORY: a sentence for people about the answering member's data. Absent while it reads its log. */
  dataSummary?: string | undefined;
  /** Absent if the caller is too old, or its certificate is foreign. */
  history?: HistoryClaim | undefined;
};

export const HelloReply: MessageCodec<HelloReply> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.status !== 0) writer.uint32(8).int32(message.status);
    if (message.protocolVersion !== 0) writer.uint32(16).uint32(message.protocolVersion);
    if (message.clusterId !== 0n) writer.uint32(25).fixed64(message.clusterId);
    if (message.memberId !== 0n) writer.uint32(33).fixed64(message.memberId);
    if (message.configurationIndex !== 0) writer.uint32(40).uint64(message.configurationIndex);
    if (message.callerHasRun) writer.uint32(48).bool(message.callerHasRun);
    if (message.clusterVersionMax !== undefined) writer.uint32(56).uint32(message.clusterVersionMax);
    if (message.requiredVersion !== undefined) writer.uint32(64).uint32(message.requiredVersion);
    if (message.dataSummary !== undefined) writer.uint32(74).string(message.dataSummary);
    if (message.history !== undefined) HistoryClaim.encode(message.history, writer.uint32(82).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HelloReply = { status: 0, protocolVersion: 0, clusterId: 0n, memberId: 0n, configurationIndex: 0, callerHasRun: false, clusterVersionMax: undefined, requiredVersion: undefined, dataSummary: undefined, history: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.status = reader.int32() as HelloReply_Status;
          break;
        case 16:
          message.protocolVersion = reader.uint32();
          break;
        case 25:
          message.clusterId = reader.fixed64();
          break;
        case 33:
          message.memberId = reader.fixed64();
          break;
        case 40:
          message.configurationIndex = reader.uint64Number();
          break;
        case 48:
          message.callerHasRun = reader.bool();
          break;
        case 56:
          message.clusterVersionMax = reader.uint32();
          break;
        case 64:
          message.requiredVersion = reader.uint32();
          break;
        case 74:
          message.dataSummary = reader.string();
          break;
        case 82:
          message.history = HistoryClaim.decode(reader, reader.uint32());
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
      status: base.status ?? 0,
      protocolVersion: base.protocolVersion ?? 0,
      clusterId: ifPresent(base.clusterId, BigInt) ?? 0n,
      memberId: ifPresent(base.memberId, BigInt) ?? 0n,
      configurationIndex: base.configurationIndex ?? 0,
      callerHasRun: base.callerHasRun ?? false,
      clusterVersionMax: base.clusterVersionMax ?? undefined,
      requiredVersion: base.requiredVersion ?? undefined,
      dataSummary: base.dataSummary ?? undefined,
      history: ifPresent(base.history, HistoryClaim.create),
    };
  },
};

/**
 * Sent instead of a Hello by a new member that does not know the ids yet, or by a member that confirms a greeting. The
 * answer ends the connection.
 */
export type Inquiry = {
  protocolVersion: number;
  /** The asking member and the greeting that it has received, if it confirms a greeting. Otherwise both are absent. */
  from?: bigint | undefined;
  greeting?: bigint | undefined;
  /** As in the Hello. */
  clusterVersionMax?: number | undefined;
  application?: Application | undefined;
};

export const Inquiry: MessageCodec<Inquiry> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.protocolVersion !== 0) writer.uint32(8).uint32(message.protocolVersion);
    if (message.from !== undefined) writer.uint32(25).fixed64(message.from);
    if (message.greeting !== undefined) writer.uint32(65).fixed64(message.greeting);
    if (message.clusterVersionMax !== undefined) writer.uint32(72).uint32(message.clusterVersionMax);
    if (message.application !== undefined) Application.encode(message.application, writer.uint32(82).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Inquiry = { protocolVersion: 0, from: undefined, greeting: undefined, clusterVersionMax: undefined, application: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.protocolVersion = reader.uint32();
          break;
        case 25:
          message.from = reader.fixed64();
          break;
        case 65:
          message.greeting = reader.fixed64();
          break;
        case 72:
          message.clusterVersionMax = reader.uint32();
          break;
        case 82:
          message.application = Application.decode(reader, reader.uint32());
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
      protocolVersion: base.protocolVersion ?? 0,
      from: ifPresent(base.from, BigInt),
      greeting: ifPresent(base.greeting, BigInt),
      clusterVersionMax: base.clusterVersionMax ?? undefined,
      application: ifPresent(base.application, Application.create),
    };
  },
};

/** A process that holds the cluster secret and has no usable data asks to become a new member. */
export type Application = {
  name: string;
  peerUrl: string;
  /** The member to remove in the same change. */
  replaces?: bigint | undefined;
  becomesVoter: boolean;
  /** The random member_id with which the process answers inquiries at peer_url. */
  applicant: bigint;
};

export const Application: MessageCodec<Application> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.peerUrl !== '') writer.uint32(18).string(message.peerUrl);
    if (message.replaces !== undefined) writer.uint32(25).fixed64(message.replaces);
    if (message.becomesVoter) writer.uint32(32).bool(message.becomesVoter);
    if (message.applicant !== 0n) writer.uint32(41).fixed64(message.applicant);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Application = { name: '', peerUrl: '', replaces: undefined, becomesVoter: false, applicant: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.peerUrl = reader.string();
          break;
        case 25:
          message.replaces = reader.fixed64();
          break;
        case 32:
          message.becomesVoter = reader.bool();
          break;
        case 41:
          message.applicant = reader.fixed64();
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
      name: base.name ?? '',
      peerUrl: base.peerUrl ?? '',
      replaces: ifPresent(base.replaces, BigInt),
      becomesVoter: base.becomesVoter ?? false,
      applicant: ifPresent(base.applicant, BigInt) ?? 0n,
    };
  },
};

export type InquiryReply = {
  /** The required version instead, if the asking member is too old for it: see HelloReply. */
  protocolVersion: number;
  clusterId: bigint;
  memberId: bigint;
  /** The last configuration that is known to be committed, and its log index; 0 if there is none yet. */
  configurationIndex: number;
  configuration: Configuration | undefined;
  /** The members of the configuration that have run, as far as the answering member knows. */
  started: bigint[];
  /** Whether the answering member has sent the greeting. Absent without such a question. */
  ownGreeting?: boolean | undefined;
  /**
   * Whether a cluster may know more than this reply says, because the answering member has not read all of its log yet,
   * or has none.
   */
  incomplete: boolean;
  /** The cluster version that a member must understand, if the asking one does not. The reply says nothing else then. */
  requiredVersion?: number | undefined;
  /** After an application: the id of the new member, or why none is known to have been added. */
  admittedAs?: bigint | undefined;
  refusal?: string | undefined;
  /** Present if the cluster was restored or recovered. */
  restored?: Restoration | undefined;
  /** Absent while the process has no data. */
  history?: HistoryClaim | undefined;
  /** A hash of the cluster's initial-cluster-token. Absent if the answering member does not know it. */
  tokenHash?: bigint | undefined;
};

export const InquiryReply: MessageCodec<InquiryReply> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.protocolVersion !== 0) writer.uint32(8).uint32(message.protocolVersion);
    if (message.clusterId !== 0n) writer.uint32(17).fixed64(message.clusterId);
    if (message.memberId !== 0n) writer.uint32(25).fixed64(message.memberId);
    if (message.configurationIndex !== 0) writer.uint32(32).uint64(message.configurationIndex);
    if (message.configuration !== undefined) Configuration.encode(message.configuration, writer.uint32(42).fork()).join();
    if (message.started.length > 0) {
      writer.uint32(50).fork();
      for (const each of message.started) writer.fixed64(each);
      writer.join();
    }
    if (message.ownGreeting !== undefined) writer.uint32(56).bool(message.ownGreeting);
    if (message.incomplete) writer.uint32(64).bool(message.incomplete);
    if (message.requiredVersion !== undefined) writer.uint32(72).uint32(message.requiredVersion);
    if (message.admittedAs !== undefined) writer.uint32(81).fixed64(message.admittedAs);
    if (message.refusal !== undefined) writer.uint32(90).string(message.refusal);
    if (message.restored !== undefined) Restoration.encode(message.restored, writer.uint32(98).fork()).join();
    if (message.history !== undefined) HistoryClaim.encode(message.history, writer.uint32(106).fork()).join();
    if (message.tokenHash !== undefined) writer.uint32(113).fixed64(message.tokenHash);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: InquiryReply = { protocolVersion: 0, clusterId: 0n, memberId: 0n, configurationIndex: 0, configuration: undefined, started: [], ownGreeting: undefined, incomplete: false, requiredVersion: undefined, admittedAs: undefined, refusal: undefined, restored: undefined, history: undefined, tokenHash: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.protocolVersion = reader.uint32();
          break;
        case 17:
          message.clusterId = reader.fixed64();
          break;
        case 25:
          message.memberId = reader.fixed64();
          break;
        case 32:
          message.configurationIndex = reader.uint64Number();
          break;
        case 42:
          message.configuration = Configuration.decode(reader, reader.uint32());
          break;
        case 49:
          message.started.push(reader.fixed64());
          break;
        case 50:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.started.push(reader.fixed64());
          break;
        case 56:
          message.ownGreeting = reader.bool();
          break;
        case 64:
          message.incomplete = reader.bool();
          break;
        case 72:
          message.requiredVersion = reader.uint32();
          break;
        case 81:
          message.admittedAs = reader.fixed64();
          break;
        case 90:
          message.refusal = reader.string();
          break;
        case 98:
          message.restored = Restoration.decode(reader, reader.uint32());
          break;
        case 106:
          message.history = HistoryClaim.decode(reader, reader.uint32());
          break;
        case 113:
          message.tokenHash = reader.fixed64();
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
      protocolVersion: base.protocolVersion ?? 0,
      clusterId: ifPresent(base.clusterId, BigInt) ?? 0n,
      memberId: ifPresent(base.memberId, BigInt) ?? 0n,
      configurationIndex: base.configurationIndex ?? 0,
      configuration: ifPresent(base.configuration, Configuration.create),
      started: base.started?.map(BigInt) ?? [],
      ownGreeting: base.ownGreeting ?? undefined,
      incomplete: base.incomplete ?? false,
      requiredVersion: base.requiredVersion ?? undefined,
      admittedAs: ifPresent(base.admittedAs, BigInt),
      refusal: base.refusal ?? undefined,
      restored: ifPresent(base.restored, Restoration.create),
      history: ifPresent(base.history, HistoryClaim.create),
      tokenHash: ifPresent(base.tokenHash, BigInt),
    };
  },
};

export type Restoration = {
  /** The clusters that the data came from, as far as they are known. */
  sources: bigint[];
  /** The revision of the restored state before and after the bump. Absent unless the answering member knows them. */
  sourceRevision?: number | undefined;
  startRevision?: number | undefined;
};

export const Restoration: MessageCodec<Restoration> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.sources.length > 0) {
      writer.uint32(10).fork();
      for (const each of message.sources) writer.fixed64(each);
      writer.join();
    }
    if (message.sourceRevision !== undefined) writer.uint32(16).uint64(message.sourceRevision);
    if (message.startRevision !== undefined) writer.uint32(24).uint64(message.startRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Restoration = { sources: [], sourceRevision: undefined, startRevision: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.sources.push(reader.fixed64());
          break;
        case 10:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.sources.push(reader.fixed64());
          break;
        case 16:
          message.sourceRevision = reader.uint64Number();
          break;
        case 24:
          message.startRevision = reader.uint64Number();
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
      sources: base.sources?.map(BigInt) ?? [],
      sourceRevision: base.sourceRevision ?? undefined,
      startRevision: base.startRevision ?? undefined,
    };
  },
};

/** A request to a peer. The answer to an unknown request is a Refusal. */
export type Call = {
  /** The answer has the same id. It is unique only on this connection. */
  id: number;
  request:
    | { $case: 'ping'; ping: PingRequest }
    | { $case: 'snapshotOpen'; snapshotOpen: SnapshotOpenRequest }
    | { $case: 'snapshotRead'; snapshotRead: SnapshotReadRequest }
    | { $case: 'digest'; digest: DigestRequest }
    | { $case: 'changeMembership'; changeMembership: ChangeMembershipRequest }
    | { $case: 'transferLeadership'; transferLeadership: TransferLeadershipRequest }
    | { $case: 'raiseVersion'; raiseVersion: RaiseVersionRequest }
    | { $case: 'condition'; condition: ConditionRequest }
    | { $case: 'renewLease'; renewLease: RenewLeaseRequest }
    | { $case: 'leaseRemaining'; leaseRemaining: LeaseRemainingRequest }
    | { $case: 'leaseTimes'; leaseTimes: LeaseTimesRequest }
    | { $case: 'durabilityLog'; durabilityLog: DurabilityLogRequest }
    | { $case: 'report'; report: ReportRequest }
    | { $case: 'clients'; clients: ClientsRequest }
    | undefined;
  /** As in a Message. */
  history?: HistoryClaim | undefined;
};

export const Call: MessageCodec<Call> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    switch (message.request?.$case) {
      case 'ping':
        PingRequest.encode(message.request.ping, writer.uint32(18).fork()).join();
        break;
      case 'snapshotOpen':
        SnapshotOpenRequest.encode(message.request.snapshotOpen, writer.uint32(26).fork()).join();
        break;
      case 'snapshotRead':
        SnapshotReadRequest.encode(message.request.snapshotRead, writer.uint32(34).fork()).join();
        break;
      case 'digest':
        DigestRequest.encode(message.request.digest, writer.uint32(82).fork()).join();
        break;
      case 'changeMembership':
        ChangeMembershipRequest.encode(message.request.changeMembership, writer.uint32(162).fork()).join();
        break;
      case 'transferLeadership':
        TransferLeadershipRequest.encode(message.request.transferLeadership, writer.uint32(170).fork()).join();
        break;
      case 'raiseVersion':
        RaiseVersionRequest.encode(message.request.raiseVersion, writer.uint32(178).fork()).join();
        break;
      case 'condition':
        ConditionRequest.encode(message.request.condition, writer.uint32(186).fork()).join();
        break;
      case 'renewLease':
        RenewLeaseRequest.encode(message.request.renewLease, writer.uint32(242).fork()).join();
        break;
      case 'leaseRemaining':
        LeaseRemainingRequest.encode(message.request.leaseRemaining, writer.uint32(250).fork()).join();
        break;
      case 'leaseTimes':
        LeaseTimesRequest.encode(message.request.leaseTimes, writer.uint32(258).fork()).join();
        break;
      case 'durabilityLog':
        DurabilityLogRequest.encode(message.request.durabilityLog, writer.uint32(322).fork()).join();
        break;
      case 'report':
        ReportRequest.encode(message.request.report, writer.uint32(402).fork()).join();
        break;
      case 'clients':
        ClientsRequest.encode(message.request.clients, writer.uint32(410).fork()).join();
        break;
    }
    if (message.history !== undefined) HistoryClaim.encode(message.history, writer.uint32(122).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Call = { id: 0, request: undefined, history: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 18:
          message.request = { $case: 'ping', ping: PingRequest.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.request = { $case: 'snapshotOpen', snapshotOpen: SnapshotOpenRequest.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.request = { $case: 'snapshotRead', snapshotRead: SnapshotReadRequest.decode(reader, reader.uint32()) };
          break;
        case 82:
          message.request = { $case: 'digest', digest: DigestRequest.decode(reader, reader.uint32()) };
          break;
        case 162:
          message.request = { $case: 'changeMembership', changeMembership: ChangeMembershipRequest.decode(reader, reader.uint32()) };
          break;
        case 170:
          message.request = { $case: 'transferLeadership', transferLeadership: TransferLeadershipRequest.decode(reader, reader.uint32()) };
          break;
        case 178:
          message.request = { $case: 'raiseVersion', raiseVersion: RaiseVersionRequest.decode(reader, reader.uint32()) };
          break;
        case 186:
          message.request = { $case: 'condition', condition: ConditionRequest.decode(reader, reader.uint32()) };
          break;
        case 242:
          message.request = { $case: 'renewLease', renewLease: RenewLeaseRequest.decode(reader, reader.uint32()) };
          break;
        case 250:
          message.request = { $case: 'leaseRemaining', leaseRemaining: LeaseRemainingRequest.decode(reader, reader.uint32()) };
          break;
        case 258:
          message.request = { $case: 'leaseTimes', leaseTimes: LeaseTimesRequest.decode(reader, reader.uint32()) };
          break;
        case 322:
          message.request = { $case: 'durabilityLog', durabilityLog: DurabilityLogRequest.decode(reader, reader.uint32()) };
          break;
        case 402:
          message.request = { $case: 'report', report: ReportRequest.decode(reader, reader.uint32()) };
          break;
        case 410:
          message.request = { $case: 'clients', clients: ClientsRequest.decode(reader, reader.uint32()) };
          break;
        case 122:
          message.history = HistoryClaim.decode(reader, reader.uint32());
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
      request: createCase(base.request, { ping: PingRequest.create, snapshotOpen: SnapshotOpenRequest.create, snapshotRead: SnapshotReadRequest.create, digest: DigestRequest.create, changeMembership: ChangeMembershipRequest.create, transferLeadership: TransferLeadershipRequest.create, raiseVersion: RaiseVersionRequest.create, condition: ConditionRequest.create, renewLease: RenewLeaseRequest.create, leaseRemaining: LeaseRemainingRequest.create, leaseTimes: LeaseTimesRequest.create, durabilityLog: DurabilityLogRequest.create, report: ReportRequest.create, clients: ClientsRequest.create }),
      history: ifPresent(base.history, HistoryClaim.create),
    };
  },
};

export type Answer = {
  id: number;
  response:
    | { $case: 'refusal'; refusal: Refusal }
    | { $case: 'ping'; ping: PingResponse }
    | { $case: 'snapshotOpen'; snapshotOpen: SnapshotOpenResponse }
    | { $case: 'snapshotRead'; snapshotRead: SnapshotReadResponse }
    | { $case: 'digest'; digest: DigestResponse }
    | { $case: 'changeMembership'; changeMembership: ChangeMembershipResponse }
    | { $case: 'transferLeadership'; transferLeadership: TransferLeadershipResponse }
    | { $case: 'raiseVersion'; raiseVersion: RaiseVersionResponse }
    | { $case: 'condition'; condition: ConditionResponse }
    | { $case: 'renewLease'; renewLease: RenewLeaseResponse }
    | { $case: 'leaseRemaining'; leaseRemaining: LeaseRemainingResponse }
    | { $case: 'leaseTimes'; leaseTimes: LeaseTimesResponse }
    | { $case: 'durabilityLog'; durabilityLog: DurabilityLogResponse }
    | { $case: 'report'; report: MemberState }
    | { $case: 'clients'; clients: ClientsReport }
    | undefined;
};

export const Answer: MessageCodec<Answer> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    switch (message.response?.$case) {
      case 'refusal':
        Refusal.encode(message.response.refusal, writer.uint32(18).fork()).join();
        break;
      case 'ping':
        PingResponse.encode(message.response.ping, writer.uint32(26).fork()).join();
        break;
      case 'snapshotOpen':
        SnapshotOpenResponse.encode(message.response.snapshotOpen, writer.uint32(34).fork()).join();
        break;
      case 'snapshotRead':
        SnapshotReadResponse.encode(message.response.snapshotRead, writer.uint32(42).fork()).join();
        break;
      case 'digest':
        DigestResponse.encode(message.response.digest, writer.uint32(82).fork()).join();
        break;
      case 'changeMembership':
        ChangeMembershipResponse.encode(message.response.changeMembership, writer.uint32(162).fork()).join();
        break;
      case 'transferLeadership':
        TransferLeadershipResponse.encode(message.response.transferLeadership, writer.uint32(170).fork()).join();
        break;
      case 'raiseVersion':
        RaiseVersionResponse.encode(message.response.raiseVersion, writer.uint32(178).fork()).join();
        break;
      case 'condition':
        ConditionResponse.encode(message.response.condition, writer.uint32(186).fork()).join();
        break;
      case 'renewLease':
        RenewLeaseResponse.encode(message.response.renewLease, writer.uint32(242).fork()).join();
        break;
      case 'leaseRemaining':
        LeaseRemainingResponse.encode(message.response.leaseRemaining, writer.uint32(250).fork()).join();
        break;
      case 'leaseTimes':
        LeaseTimesResponse.encode(message.response.leaseTimes, writer.uint32(258).fork()).join();
        break;
      case 'durabilityLog':
        DurabilityLogResponse.encode(message.response.durabilityLog, writer.uint32(322).fork()).join();
        break;
      case 'report':
        MemberState.encode(message.response.report, writer.uint32(402).fork()).join();
        break;
      case 'clients':
        ClientsReport.encode(message.response.clients, writer.uint32(410).fork()).join();
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Answer = { id: 0, response: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 18:
          message.response = { $case: 'refusal', refusal: Refusal.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.response = { $case: 'ping', ping: PingResponse.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.response = { $case: 'snapshotOpen', snapshotOpen: SnapshotOpenResponse.decode(reader, reader.uint32()) };
          break;
        case 42:
          message.response = { $case: 'snapshotRead', snapshotRead: SnapshotReadResponse.decode(reader, reader.uint32()) };
          break;
        case 82:
          message.response = { $case: 'digest', digest: DigestResponse.decode(reader, reader.uint32()) };
          break;
        case 162:
          message.response = { $case: 'changeMembership', changeMembership: ChangeMembershipResponse.decode(reader, reader.uint32()) };
          break;
        case 170:
          message.response = { $case: 'transferLeadership', transferLeadership: TransferLeadershipResponse.decode(reader, reader.uint32()) };
          break;
        case 178:
          message.response = { $case: 'raiseVersion', raiseVersion: RaiseVersionResponse.decode(reader, reader.uint32()) };
          break;
        case 186:
          message.response = { $case: 'condition', condition: ConditionResponse.decode(reader, reader.uint32()) };
          break;
        case 242:
          message.response = { $case: 'renewLease', renewLease: RenewLeaseResponse.decode(reader, reader.uint32()) };
          break;
        case 250:
          message.response = { $case: 'leaseRemaining', leaseRemaining: LeaseRemainingResponse.decode(reader, reader.uint32()) };
          break;
        case 258:
          message.response = { $case: 'leaseTimes', leaseTimes: LeaseTimesResponse.decode(reader, reader.uint32()) };
          break;
        case 322:
          message.response = { $case: 'durabilityLog', durabilityLog: DurabilityLogResponse.decode(reader, reader.uint32()) };
          break;
        case 402:
          message.response = { $case: 'report', report: MemberState.decode(reader, reader.uint32()) };
          break;
        case 410:
          message.response = { $case: 'clients', clients: ClientsReport.decode(reader, reader.uint32()) };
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
      response: createCase(base.response, { refusal: Refusal.create, ping: PingResponse.create, snapshotOpen: SnapshotOpenResponse.create, snapshotRead: SnapshotReadResponse.create, digest: DigestResponse.create, changeMembership: ChangeMembershipResponse.create, transferLeadership: TransferLeadershipResponse.create, raiseVersion: RaiseVersionResponse.create, condition: ConditionResponse.create, renewLease: RenewLeaseResponse.create, leaseRemaining: LeaseRemainingResponse.create, leaseTimes: LeaseTimesResponse.create, durabilityLog: DurabilityLogResponse.create, report: MemberState.create, clients: ClientsReport.create }),
    };
  },
};

/** The receiver has not executed the request. */
export type Refusal = {
  code: string;
  message: string;
};

export const Refusal: MessageCodec<Refusal> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.code !== '') writer.uint32(10).string(message.code);
    if (message.message !== '') writer.uint32(18).string(message.message);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Refusal = { code: '', message: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.code = reader.string();
          break;
        case 18:
          message.message = reader.string();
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
      code: base.code ?? '',
      message: base.message ?? '',
    };
  },
};

export type PingRequest = {
};

export const PingRequest: MessageCodec<PingRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PingRequest = {  };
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

/** Asks the leader to make all of the changes or none. */
export type ChangeMembershipRequest = {
  changes: MembershipChange[];
};

export const ChangeMembershipRequest: MessageCodec<ChangeMembershipRequest> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.changes) MembershipChange.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ChangeMembershipRequest = { changes: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.changes.push(MembershipChange.decode(reader, reader.uint32()));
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
      changes: base.changes?.map(MembershipChange.create) ?? [],
    };
  },
};

export type MembershipChange_Add = {
  name: string;
  peerUrls: string[];
  becomesVoter: boolean;
};

export const MembershipChange_Add: MessageCodec<MembershipChange_Add> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    for (const each of message.peerUrls) writer.uint32(18).string(each);
    if (message.becomesVoter) writer.uint32(24).bool(message.becomesVoter);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MembershipChange_Add = { name: '', peerUrls: [], becomesVoter: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.peerUrls.push(reader.string());
          break;
        case 24:
          message.becomesVoter = reader.bool();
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
      name: base.name ?? '',
      peerUrls: base.peerUrls?.slice() ?? [],
      becomesVoter: base.becomesVoter ?? false,
    };
  },
};

export type MembershipChange_UpdatePeerUrls = {
  id: bigint;
  peerUrls: string[];
};

export const MembershipChange_UpdatePeerUrls: MessageCodec<MembershipChange_UpdatePeerUrls> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    for (const each of message.peerUrls) writer.uint32(18).string(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MembershipChange_UpdatePeerUrls = { id: 0n, peerUrls: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
          break;
        case 18:
          message.peerUrls.push(reader.string());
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
      peerUrls: base.peerUrls?.slice() ?? [],
    };
  },
};

export type MembershipChange = {
  kind:
    | { $case: 'add'; add: MembershipChange_Add }
    | { $case: 'remove'; remove: bigint }
    | { $case: 'updatePeerUrls'; updatePeerUrls: MembershipChange_UpdatePeerUrls }
    | { $case: 'promote'; promote: bigint }
    | undefined;
};

export const MembershipChange: MessageCodec<MembershipChange> = {
  encode(message, writer = new BinaryWriter()) {
    switch (message.kind?.$case) {
      case 'add':
        MembershipChange_Add.encode(message.kind.add, writer.uint32(10).fork()).join();
        break;
      case 'remove':
        writer.uint32(17).fixed64(message.kind.remove);
        break;
      case 'updatePeerUrls':
        MembershipChange_UpdatePeerUrls.encode(message.kind.updatePeerUrls, writer.uint32(26).fork()).join();
        break;
      case 'promote':
        writer.uint32(33).fixed64(message.kind.promote);
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MembershipChange = { kind: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.kind = { $case: 'add', add: MembershipChange_Add.decode(reader, reader.uint32()) };
          break;
        case 17:
          message.kind = { $case: 'remove', remove: reader.fixed64() };
          break;
        case 26:
          message.kind = { $case: 'updatePeerUrls', updatePeerUrls: MembershipChange_UpdatePeerUrls.decode(reader, reader.uint32()) };
          break;
        case 33:
          message.kind = { $case: 'promote', promote: reader.fixed64() };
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
      kind: createCase(base.kind, { add: MembershipChange_Add.create, remove: BigInt, updatePeerUrls: MembershipChange_UpdatePeerUrls.create, promote: BigInt }),
    };
  },
};

export type ChangeMembershipResponse = {
  /** The ids of the added members, in order. */
  added: bigint[];
  configuration: Configuration | undefined;
};

export const ChangeMembershipResponse: MessageCodec<ChangeMembershipResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.added.length > 0) {
      writer.uint32(10).fork();
      for (const each of message.added) writer.fixed64(each);
      writer.join();
    }
    if (message.configuration !== undefined) Configuration.encode(message.configuration, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ChangeMembershipResponse = { added: [], configuration: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.added.push(reader.fixed64());
          break;
        case 10:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.added.push(reader.fixed64());
          break;
        case 18:
          message.configuration = Configuration.decode(reader, reader.uint32());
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
      added: base.added?.map(BigInt) ?? [],
      configuration: ifPresent(base.configuration, Configuration.create),
    };
  },
};

/** Asks the leader to hand leadership over to a voter. It answers when that member leads. */
export type TransferLeadershipRequest = {
  to: bigint;
};

export const TransferLeadershipRequest: MessageCodec<TransferLeadershipRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.to !== 0n) writer.uint32(9).fixed64(message.to);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TransferLeadershipRequest = { to: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.to = reader.fixed64();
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
      to: ifPresent(base.to, BigInt) ?? 0n,
    };
  },
};

export type TransferLeadershipResponse = {
};

export const TransferLeadershipResponse: MessageCodec<TransferLeadershipResponse> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TransferLeadershipResponse = {  };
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

/** Asks the leader to raise the cluster version. It answers when it has applied that. */
export type RaiseVersionRequest = {
  /**
   * The sender is about to serve. The leader raises a version below 6 to 6, and that of a new cluster to the highest
   * unless a member holds it back.
   */
  onlyIfNew: boolean;
};

export const RaiseVersionRequest: MessageCodec<RaiseVersionRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.onlyIfNew) writer.uint32(8).bool(message.onlyIfNew);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RaiseVersionRequest = { onlyIfNew: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.onlyIfNew = reader.bool();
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
      onlyIfNew: base.onlyIfNew ?? false,
    };
  },
};

export type RaiseVersionResponse = {
};

export const RaiseVersionResponse: MessageCodec<RaiseVersionResponse> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RaiseVersionResponse = {  };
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

/** Asks how well the peer could lead. */
export type ConditionRequest = {
};

export const ConditionRequest: MessageCodec<ConditionRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ConditionRequest = {  };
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

export type ConditionResponse = {
  /** By how long its disk or its event loop has delayed requests lately. */
  delayMs: number;
  /** A leader hands over to a healthy voter with a higher one. */
  priority: number;
  /** It has just started or handed over, or its data is in doubt. */
  declines: boolean;
};

export const ConditionResponse: MessageCodec<ConditionResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.delayMs !== 0) writer.uint32(8).uint64(message.delayMs);
    if (message.priority !== 0) writer.uint32(16).int32(message.priority);
    if (message.declines) writer.uint32(24).bool(message.declines);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ConditionResponse = { delayMs: 0, priority: 0, declines: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.delayMs = reader.uint64Number();
          break;
        case 16:
          message.priority = reader.int32();
          break;
        case 24:
          message.declines = reader.bool();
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
      delayMs: base.delayMs ?? 0,
      priority: base.priority ?? 0,
      declines: base.declines ?? false,
    };
  },
};

export type PingResponse = {
  /** Milliseconds since 1970. */
  wallMs: number;
  version: string;
  /** As in the Hello. */
  clusterVersionMax?: number | undefined;
  /** Whether the member's configuration forbids the leader to raise the cluster version by itself. */
  holdsClusterVersion?: boolean | undefined;
};

export const PingResponse: MessageCodec<PingResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.wallMs !== 0) writer.uint32(8).uint64(message.wallMs);
    if (message.version !== '') writer.uint32(18).string(message.version);
    if (message.clusterVersionMax !== undefined) writer.uint32(24).uint32(message.clusterVersionMax);
    if (message.holdsClusterVersion !== undefined) writer.uint32(32).bool(message.holdsClusterVersion);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PingResponse = { wallMs: 0, version: '', clusterVersionMax: undefined, holdsClusterVersion: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.wallMs = reader.uint64Number();
          break;
        case 18:
          message.version = reader.string();
          break;
        case 24:
          message.clusterVersionMax = reader.uint32();
          break;
        case 32:
          message.holdsClusterVersion = reader.bool();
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
      wallMs: base.wallMs ?? 0,
      version: base.version ?? '',
      clusterVersionMax: base.clusterVersionMax ?? undefined,
      holdsClusterVersion: base.holdsClusterVersion ?? undefined,
    };
  },
};

/** Asks for the checksum of the records between two positions, in a store that is compacted at a revision. */
export type DigestRequest = {
  firstPosition: number;
  lastPosition: number;
  compactedRevision: number;
  /** The caller had these records at this log index. A member that has applied it answers even if it has fewer. */
  appliedIndex?: number | undefined;
};

export const DigestRequest: MessageCodec<DigestRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.firstPosition !== 0) writer.uint32(8).uint64(message.firstPosition);
    if (message.lastPosition !== 0) writer.uint32(16).uint64(message.lastPosition);
    if (message.compactedRevision !== 0) writer.uint32(24).uint64(message.compactedRevision);
    if (message.appliedIndex !== undefined) writer.uint32(40).uint64(message.appliedIndex);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DigestRequest = { firstPosition: 0, lastPosition: 0, compactedRevision: 0, appliedIndex: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.firstPosition = reader.uint64Number();
          break;
        case 16:
          message.lastPosition = reader.uint64Number();
          break;
        case 24:
          message.compactedRevision = reader.uint64Number();
          break;
        case 40:
          message.appliedIndex = reader.uint64Number();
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
      firstPosition: base.firstPosition ?? 0,
      lastPosition: base.lastPosition ?? 0,
      compactedRevision: base.compactedRevision ?? 0,
      appliedIndex: base.appliedIndex ?? undefined,
    };
  },
};

export type DigestResponse_Digest = {
  crc: number;
  records: number;
};

export const DigestResponse_Digest: MessageCodec<DigestResponse_Digest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.crc !== 0) writer.uint32(8).uint32(message.crc);
    if (message.records !== 0) writer.uint32(16).uint64(message.records);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DigestResponse_Digest = { crc: 0, records: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.crc = reader.uint32();
          break;
        case 16:
          message.records = reader.uint64Number();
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
      crc: base.crc ?? 0,
      records: base.records ?? 0,
    };
  },
};

export type DigestResponse_Counters = {
  appliedIndex: number;
  revision: number;
  compactedRevision: number;
  nextPosition: number;
};

export const DigestResponse_Counters: MessageCodec<DigestResponse_Counters> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.appliedIndex !== 0) writer.uint32(8).uint64(message.appliedIndex);
    if (message.revision !== 0) writer.uint32(16).uint64(message.revision);
    if (message.compactedRevision !== 0) writer.uint32(24).uint64(message.compactedRevision);
    if (message.nextPosition !== 0) writer.uint32(32).uint64(message.nextPosition);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DigestResponse_Counters = { appliedIndex: 0, revision: 0, compactedRevision: 0, nextPosition: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.appliedIndex = reader.uint64Number();
          break;
        case 16:
          message.revision = reader.uint64Number();
          break;
        case 24:
          message.compactedRevision = reader.uint64Number();
          break;
        case 32:
          message.nextPosition = reader.uint64Number();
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
      appliedIndex: base.appliedIndex ?? 0,
      revision: base.revision ?? 0,
      compactedRevision: base.compactedRevision ?? 0,
      nextPosition: base.nextPosition ?? 0,
    };
  },
};

export type DigestResponse = {
  /** Absent if the answering member cannot compute it. */
  digest: DigestResponse_Digest | undefined;
  /** Absent within an entry and during the installation of a snapshot. */
  counters?: DigestResponse_Counters | undefined;
};

export const DigestResponse: MessageCodec<DigestResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.digest !== undefined) DigestResponse_Digest.encode(message.digest, writer.uint32(10).fork()).join();
    if (message.counters !== undefined) DigestResponse_Counters.encode(message.counters, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DigestResponse = { digest: undefined, counters: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.digest = DigestResponse_Digest.decode(reader, reader.uint32());
          break;
        case 18:
          message.counters = DigestResponse_Counters.decode(reader, reader.uint32());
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
      digest: ifPresent(base.digest, DigestResponse_Digest.create),
      counters: ifPresent(base.counters, DigestResponse_Counters.create),
    };
  },
};

export type RenewLeaseRequest = {
  id: bigint;
};

export const RenewLeaseRequest: MessageCodec<RenewLeaseRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).int64(message.id);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RenewLeaseRequest = { id: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.int64();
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
    };
  },
};

export type RenewLeaseResponse = {
  /** In seconds; 0 if there is no such lease. */
  ttl: number;
};

export const RenewLeaseResponse: MessageCodec<RenewLeaseResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ttl !== 0) writer.uint32(8).uint64(message.ttl);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RenewLeaseResponse = { ttl: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ttl = reader.uint64Number();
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
      ttl: base.ttl ?? 0,
    };
  },
};

export type LeaseRemainingRequest = {
  id: bigint;
};

export const LeaseRemainingRequest: MessageCodec<LeaseRemainingRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).int64(message.id);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseRemainingRequest = { id: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.int64();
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
    };
  },
};

export type LeaseRemainingResponse = {
  exists: boolean;
  /** 0 if the lease should have ended already. */
  remainingMs: number;
};

export const LeaseRemainingResponse: MessageCodec<LeaseRemainingResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.exists) writer.uint32(8).bool(message.exists);
    if (message.remainingMs !== 0) writer.uint32(16).uint64(message.remainingMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseRemainingResponse = { exists: false, remainingMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.exists = reader.bool();
          break;
        case 16:
          message.remainingMs = reader.uint64Number();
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
      exists: base.exists ?? false,
      remainingMs: base.remainingMs ?? 0,
    };
  },
};

/** Asks for the remaining times of these leases, and of so many of those that end soonest. */
export type LeaseTimesRequest = {
  ids: bigint[];
  soonest: number;
};

export const LeaseTimesRequest: MessageCodec<LeaseTimesRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ids.length > 0) {
      writer.uint32(10).fork();
      for (const each of message.ids) writer.int64(each);
      writer.join();
    }
    if (message.soonest !== 0) writer.uint32(16).uint32(message.soonest);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseTimesRequest = { ids: [], soonest: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ids.push(reader.int64());
          break;
        case 10:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.ids.push(reader.int64());
          break;
        case 16:
          message.soonest = reader.uint32();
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
      ids: base.ids?.map(BigInt) ?? [],
      soonest: base.soonest ?? 0,
    };
  },
};

export type LeaseTimesResponse_LeaseTime = {
  id: bigint;
  remainingMs: number;
};

export const LeaseTimesResponse_LeaseTime: MessageCodec<LeaseTimesResponse_LeaseTime> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).int64(message.id);
    if (message.remainingMs !== 0) writer.uint32(16).uint64(message.remainingMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseTimesResponse_LeaseTime = { id: 0n, remainingMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.int64();
          break;
        case 16:
          message.remainingMs = reader.uint64Number();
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
      remainingMs: base.remainingMs ?? 0,
    };
  },
};

/** Leases that do not exist are missing. */
export type LeaseTimesResponse = {
  times: LeaseTimesResponse_LeaseTime[];
};

export const LeaseTimesResponse: MessageCodec<LeaseTimesResponse> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.times) LeaseTimesResponse_LeaseTime.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: LeaseTimesResponse = { times: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.times.push(LeaseTimesResponse_LeaseTime.decode(reader, reader.uint32()));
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
      times: base.times?.map(LeaseTimesResponse_LeaseTime.create) ?? [],
    };
  },
};

/**
 * A new leader asks for the writes that are durable and have no place in the log yet. Only a member in the same term
 * answers. From then on it acknowledges none in an earlier term.
 *
 * The answer has those that come after the given one in the order of timestamp, session and sequence. This order stays
 * the same when the member restarts, or has applied some of the writes meanwhile.
 */
export type DurabilityLogRequest = {
  term: number;
  afterTimestamp: number;
  afterSession: bigint;
  afterSequence: number;
};

export const DurabilityLogRequest: MessageCodec<DurabilityLogRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.term !== 0) writer.uint32(8).uint64(message.term);
    if (message.afterTimestamp !== 0) writer.uint32(16).uint64(message.afterTimestamp);
    if (message.afterSession !== 0n) writer.uint32(25).fixed64(message.afterSession);
    if (message.afterSequence !== 0) writer.uint32(32).uint64(message.afterSequence);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DurabilityLogRequest = { term: 0, afterTimestamp: 0, afterSession: 0n, afterSequence: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.term = reader.uint64Number();
          break;
        case 16:
          message.afterTimestamp = reader.uint64Number();
          break;
        case 25:
          message.afterSession = reader.fixed64();
          break;
        case 32:
          message.afterSequence = reader.uint64Number();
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
      term: base.term ?? 0,
      afterTimestamp: base.afterTimestamp ?? 0,
      afterSession: ifPresent(base.afterSession, BigInt) ?? 0n,
      afterSequence: base.afterSequence ?? 0,
    };
  },
};

export type DurabilityLogResponse = {
  writes: DurableWrite[];
  /** Whether there are more, for which the leader must ask. */
  hasMore: boolean;
};

export const DurabilityLogResponse: MessageCodec<DurabilityLogResponse> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.writes) DurableWrite.encode(each, writer.uint32(10).fork()).join();
    if (message.hasMore) writer.uint32(16).bool(message.hasMore);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DurabilityLogResponse = { writes: [], hasMore: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.writes.push(DurableWrite.decode(reader, reader.uint32()));
          break;
        case 16:
          message.hasMore = reader.bool();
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
      writes: base.writes?.map(DurableWrite.create) ?? [],
      hasMore: base.hasMore ?? false,
    };
  },
};

/** Asks a member what it says about itself, with so many of its latest samples. */
export type ReportRequest = {
  samples: number;
};

export const ReportRequest: MessageCodec<ReportRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.samples !== 0) writer.uint32(8).uint32(message.samples);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ReportRequest = { samples: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.samples = reader.uint32();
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
      samples: base.samples ?? 0,
    };
  },
};

export type SnapshotOpenRequest = {
  /** The snapshot must include this entry. */
  index: number;
  /** Always true: the caller can fetch a file that is still being written. Without it, a member of 2.0.0 waits for the whole file. */
  takesDraft: boolean;
};

export const SnapshotOpenRequest: MessageCodec<SnapshotOpenRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.index !== 0) writer.uint32(8).uint64(message.index);
    if (message.takesDraft) writer.uint32(16).bool(message.takesDraft);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotOpenRequest = { index: 0, takesDraft: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.index = reader.uint64Number();
          break;
        case 16:
          message.takesDraft = reader.bool();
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
      index: base.index ?? 0,
      takesDraft: base.takesDraft ?? false,
    };
  },
};

export type SnapshotOpenResponse = {
  /** The index of the last entry in the snapshot. */
  index: number;
  term: number;
  sizeBytes: number;
  /**
   * The SHA-256 digest of the file in hexadecimal, which identifies it. Empty while the file is written: the caller then
   * fetches `size_bytes`, and asks again.
   */
  digest: string;
  /** Identifies a file that was on offer before it was complete. */
  draft?: number | undefined;
};

export const SnapshotOpenResponse: MessageCodec<SnapshotOpenResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.index !== 0) writer.uint32(8).uint64(message.index);
    if (message.term !== 0) writer.uint32(16).uint64(message.term);
    if (message.sizeBytes !== 0) writer.uint32(24).uint64(message.sizeBytes);
    if (message.digest !== '') writer.uint32(34).string(message.digest);
    if (message.draft !== undefined) writer.uint32(40).uint64(message.draft);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotOpenResponse = { index: 0, term: 0, sizeBytes: 0, digest: '', draft: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.index = reader.uint64Number();
          break;
        case 16:
          message.term = reader.uint64Number();
          break;
        case 24:
          message.sizeBytes = reader.uint64Number();
          break;
        case 34:
          message.digest = reader.string();
          break;
        case 40:
          message.draft = reader.uint64Number();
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
      index: base.index ?? 0,
      term: base.term ?? 0,
      sizeBytes: base.sizeBytes ?? 0,
      digest: base.digest ?? '',
      draft: base.draft ?? undefined,
    };
  },
};

export type SnapshotReadRequest = {
  digest: string;
  offset: number;
  maxBytes: number;
  /** Identifies the file instead of the digest. */
  draft?: number | undefined;
};

export const SnapshotReadRequest: MessageCodec<SnapshotReadRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.digest !== '') writer.uint32(10).string(message.digest);
    if (message.offset !== 0) writer.uint32(16).uint64(message.offset);
    if (message.maxBytes !== 0) writer.uint32(24).uint32(message.maxBytes);
    if (message.draft !== undefined) writer.uint32(32).uint64(message.draft);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotReadRequest = { digest: '', offset: 0, maxBytes: 0, draft: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.digest = reader.string();
          break;
        case 16:
          message.offset = reader.uint64Number();
          break;
        case 24:
          message.maxBytes = reader.uint32();
          break;
        case 32:
          message.draft = reader.uint64Number();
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
      digest: base.digest ?? '',
      offset: base.offset ?? 0,
      maxBytes: base.maxBytes ?? 0,
      draft: base.draft ?? undefined,
    };
  },
};

export type SnapshotReadResponse = {
  data: Uint8Array;
};

export const SnapshotReadResponse: MessageCodec<SnapshotReadResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.data.length > 0) writer.uint32(10).bytes(message.data);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotReadResponse = { data: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.data = reader.bytes();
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
      data: base.data ?? noBytes,
    };
  },
};

export type Batch = {
  messages: Message[];
};

export const Batch: MessageCodec<Batch> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.messages) Message.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Batch = { messages: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.messages.push(Message.decode(reader, reader.uint32()));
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
      messages: base.messages?.map(Message.create) ?? [],
    };
  },
};

/** One message of the consensus protocol. */
export type Message = {
  /** The sender's term, or the term of the planned election in a pre-vote. */
  term: number;
  body:
    | { $case: 'preVoteRequest'; preVoteRequest: CampaignRequest }
    | { $case: 'preVoteResponse'; preVoteResponse: CampaignResponse }
    | { $case: 'voteRequest'; voteRequest: CampaignRequest }
    | { $case: 'voteResponse'; voteResponse: CampaignResponse }
    | { $case: 'appendRequest'; appendRequest: AppendRequest }
    | { $case: 'appendResponse'; appendResponse: AppendResponse }
    | { $case: 'heartbeatRequest'; heartbeatRequest: HeartbeatRequest }
    | { $case: 'heartbeatResponse'; heartbeatResponse: HeartbeatResponse }
    | { $case: 'snapshotRequest'; snapshotRequest: SnapshotRequest }
    | { $case: 'snapshotResponse'; snapshotResponse: SnapshotResponse }
    | { $case: 'timeoutNow'; timeoutNow: TimeoutNow }
    | { $case: 'forwardedProposals'; forwardedProposals: ForwardedProposals }
    | { $case: 'proposalsRefused'; proposalsRefused: ProposalsRefused }
    | { $case: 'forwardedRead'; forwardedRead: ForwardedRead }
    | { $case: 'forwardedReadResponse'; forwardedReadResponse: ForwardedReadResponse }
    | { $case: 'forwardedReadRefused'; forwardedReadRefused: ForwardedReadRefused }
    | undefined;
  /** The sender's claim when it made the message. Absent if it equals the last one on this connection. */
  history?: HistoryClaim | undefined;
  /** The last committed entry that the sender knows the receiver to have had on its disk. Absent where the message implies it. */
  receiverCommit?: number | undefined;
};

export const Message: MessageCodec<Message> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.term !== 0) writer.uint32(8).uint64(message.term);
    switch (message.body?.$case) {
      case 'preVoteRequest':
        CampaignRequest.encode(message.body.preVoteRequest, writer.uint32(18).fork()).join();
        break;
      case 'preVoteResponse':
        CampaignResponse.encode(message.body.preVoteResponse, writer.uint32(26).fork()).join();
        break;
      case 'voteRequest':
        CampaignRequest.encode(message.body.voteRequest, writer.uint32(34).fork()).join();
        break;
      case 'voteResponse':
        CampaignResponse.encode(message.body.voteResponse, writer.uint32(42).fork()).join();
        break;
      case 'appendRequest':
        AppendRequest.encode(message.body.appendRequest, writer.uint32(50).fork()).join();
        break;
      case 'appendResponse':
        AppendResponse.encode(message.body.appendResponse, writer.uint32(58).fork()).join();
        break;
      case 'heartbeatRequest':
        HeartbeatRequest.encode(message.body.heartbeatRequest, writer.uint32(66).fork()).join();
        break;
      case 'heartbeatResponse':
        HeartbeatResponse.encode(message.body.heartbeatResponse, writer.uint32(74).fork()).join();
        break;
      case 'snapshotRequest':
        SnapshotRequest.encode(message.body.snapshotRequest, writer.uint32(82).fork()).join();
        break;
      case 'snapshotResponse':
        SnapshotResponse.encode(message.body.snapshotResponse, writer.uint32(90).fork()).join();
        break;
      case 'timeoutNow':
        TimeoutNow.encode(message.body.timeoutNow, writer.uint32(98).fork()).join();
        break;
      case 'forwardedProposals':
        ForwardedProposals.encode(message.body.forwardedProposals, writer.uint32(106).fork()).join();
        break;
      case 'proposalsRefused':
        ProposalsRefused.encode(message.body.proposalsRefused, writer.uint32(114).fork()).join();
        break;
      case 'forwardedRead':
        ForwardedRead.encode(message.body.forwardedRead, writer.uint32(122).fork()).join();
        break;
      case 'forwardedReadResponse':
        ForwardedReadResponse.encode(message.body.forwardedReadResponse, writer.uint32(130).fork()).join();
        break;
      case 'forwardedReadRefused':
        ForwardedReadRefused.encode(message.body.forwardedReadRefused, writer.uint32(138).fork()).join();
        break;
    }
    if (message.history !== undefined) HistoryClaim.encode(message.history, writer.uint32(146).fork()).join();
    if (message.receiverCommit !== undefined) writer.uint32(152).uint64(message.receiverCommit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Message = { term: 0, body: undefined, history: undefined, receiverCommit: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.term = reader.uint64Number();
          break;
        case 18:
          message.body = { $case: 'preVoteRequest', preVoteRequest: CampaignRequest.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.body = { $case: 'preVoteResponse', preVoteResponse: CampaignResponse.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.body = { $case: 'voteRequest', voteRequest: CampaignRequest.decode(reader, reader.uint32()) };
          break;
        case 42:
          message.body = { $case: 'voteResponse', voteResponse: CampaignResponse.decode(reader, reader.uint32()) };
          break;
        case 50:
          message.body = { $case: 'appendRequest', appendRequest: AppendRequest.decode(reader, reader.uint32()) };
          break;
        case 58:
          message.body = { $case: 'appendResponse', appendResponse: AppendResponse.decode(reader, reader.uint32()) };
          break;
        case 66:
          message.body = { $case: 'heartbeatRequest', heartbeatRequest: HeartbeatRequest.decode(reader, reader.uint32()) };
          break;
        case 74:
          message.body = { $case: 'heartbeatResponse', heartbeatResponse: HeartbeatResponse.decode(reader, reader.uint32()) };
          break;
        case 82:
          message.body = { $case: 'snapshotRequest', snapshotRequest: SnapshotRequest.decode(reader, reader.uint32()) };
          break;
        case 90:
          message.body = { $case: 'snapshotResponse', snapshotResponse: SnapshotResponse.decode(reader, reader.uint32()) };
          break;
        case 98:
          message.body = { $case: 'timeoutNow', timeoutNow: TimeoutNow.decode(reader, reader.uint32()) };
          break;
        case 106:
          message.body = { $case: 'forwardedProposals', forwardedProposals: ForwardedProposals.decode(reader, reader.uint32()) };
          break;
        case 114:
          message.body = { $case: 'proposalsRefused', proposalsRefused: ProposalsRefused.decode(reader, reader.uint32()) };
          break;
        case 122:
          message.body = { $case: 'forwardedRead', forwardedRead: ForwardedRead.decode(reader, reader.uint32()) };
          break;
        case 130:
          message.body = { $case: 'forwardedReadResponse', forwardedReadResponse: ForwardedReadResponse.decode(reader, reader.uint32()) };
          break;
        case 138:
          message.body = { $case: 'forwardedReadRefused', forwardedReadRefused: ForwardedReadRefused.decode(reader, reader.uint32()) };
          break;
        case 146:
          message.history = HistoryClaim.decode(reader, reader.uint32());
          break;
        case 152:
          message.receiverCommit = reader.uint64Number();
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
      term: base.term ?? 0,
      body: createCase(base.body, { preVoteRequest: CampaignRequest.create, preVoteResponse: CampaignResponse.create, voteRequest: CampaignRequest.create, voteResponse: CampaignResponse.create, appendRequest: AppendRequest.create, appendResponse: AppendResponse.create, heartbeatRequest: HeartbeatRequest.create, heartbeatResponse: HeartbeatResponse.create, snapshotRequest: SnapshotRequest.create, snapshotResponse: SnapshotResponse.create, timeoutNow: TimeoutNow.create, forwardedProposals: ForwardedProposals.create, proposalsRefused: ProposalsRefused.create, forwardedRead: ForwardedRead.create, forwardedReadResponse: ForwardedReadResponse.create, forwardedReadRefused: ForwardedReadRefused.create }),
      history: ifPresent(base.history, HistoryClaim.create),
      receiverCommit: base.receiverCommit ?? undefined,
    };
  },
};

/** A request for a vote or a pre-vote. */
export type CampaignRequest = {
  lastIndex: number;
  lastTerm: number;
  /** Whether the leader invited the candidate. Always false in a pre-vote. */
  leadershipTransfer: boolean;
};

export const CampaignRequest: MessageCodec<CampaignRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.lastIndex !== 0) writer.uint32(8).uint64(message.lastIndex);
    if (message.lastTerm !== 0) writer.uint32(16).uint64(message.lastTerm);
    if (message.leadershipTransfer) writer.uint32(24).bool(message.leadershipTransfer);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CampaignRequest = { lastIndex: 0, lastTerm: 0, leadershipTransfer: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.lastIndex = reader.uint64Number();
          break;
        case 16:
          message.lastTerm = reader.uint64Number();
          break;
        case 24:
          message.leadershipTransfer = reader.bool();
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
      lastIndex: base.lastIndex ?? 0,
      lastTerm: base.lastTerm ?? 0,
      leadershipTransfer: base.leadershipTransfer ?? false,
    };
  },
};

export type CampaignResponse = {
  granted: boolean;
};

export const CampaignResponse: MessageCodec<CampaignResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.granted) writer.uint32(8).bool(message.granted);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CampaignResponse = { granted: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.granted = reader.bool();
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
      granted: base.granted ?? false,
    };
  },
};

export type AppendRequest = {
  previousIndex: number;
  previousTerm: number;
  /** Consecutive entries, the first of which has the index previous_index + 1. */
  entries: Entry[];
  commit: number;
};

export const AppendRequest: MessageCodec<AppendRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.previousIndex !== 0) writer.uint32(8).uint64(message.previousIndex);
    if (message.previousTerm !== 0) writer.uint32(16).uint64(message.previousTerm);
    for (const each of message.entries) Entry.encode(each, writer.uint32(26).fork()).join();
    if (message.commit !== 0) writer.uint32(32).uint64(message.commit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AppendRequest = { previousIndex: 0, previousTerm: 0, entries: [], commit: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.previousIndex = reader.uint64Number();
          break;
        case 16:
          message.previousTerm = reader.uint64Number();
          break;
        case 26:
          message.entries.push(Entry.decode(reader, reader.uint32()));
          break;
        case 32:
          message.commit = reader.uint64Number();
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
      previousIndex: base.previousIndex ?? 0,
      previousTerm: base.previousTerm ?? 0,
      entries: base.entries?.map(Entry.create) ?? [],
      commit: base.commit ?? 0,
    };
  },
};

export type AppendResponse_Matched = {
  matchIndex: number;
};

export const AppendResponse_Matched: MessageCodec<AppendResponse_Matched> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.matchIndex !== 0) writer.uint32(8).uint64(message.matchIndex);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AppendResponse_Matched = { matchIndex: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.matchIndex = reader.uint64Number();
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
      matchIndex: base.matchIndex ?? 0,
    };
  },
};

export type AppendResponse_Rejected = {
  previousIndex: number;
  hintIndex: number;
  hintTerm: number;
};

export const AppendResponse_Rejected: MessageCodec<AppendResponse_Rejected> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.previousIndex !== 0) writer.uint32(8).uint64(message.previousIndex);
    if (message.hintIndex !== 0) writer.uint32(16).uint64(message.hintIndex);
    if (message.hintTerm !== 0) writer.uint32(24).uint64(message.hintTerm);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AppendResponse_Rejected = { previousIndex: 0, hintIndex: 0, hintTerm: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.previousIndex = reader.uint64Number();
          break;
        case 16:
          message.hintIndex = reader.uint64Number();
          break;
        case 24:
          message.hintTerm = reader.uint64Number();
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
      previousIndex: base.previousIndex ?? 0,
      hintIndex: base.hintIndex ?? 0,
      hintTerm: base.hintTerm ?? 0,
    };
  },
};

export type AppendResponse = {
  result:
    | { $case: 'matched'; matched: AppendResponse_Matched }
    | { $case: 'rejected'; rejected: AppendResponse_Rejected }
    | undefined;
  /** No client waits at the sender, so the leader may delay an append that carries only the commit index. */
  commitMayWait: boolean;
};

export const AppendResponse: MessageCodec<AppendResponse> = {
  encode(message, writer = new BinaryWriter()) {
    switch (message.result?.$case) {
      case 'matched':
        AppendResponse_Matched.encode(message.result.matched, writer.uint32(10).fork()).join();
        break;
      case 'rejected':
        AppendResponse_Rejected.encode(message.result.rejected, writer.uint32(18).fork()).join();
        break;
    }
    if (message.commitMayWait) writer.uint32(24).bool(message.commitMayWait);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AppendResponse = { result: undefined, commitMayWait: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.result = { $case: 'matched', matched: AppendResponse_Matched.decode(reader, reader.uint32()) };
          break;
        case 18:
          message.result = { $case: 'rejected', rejected: AppendResponse_Rejected.decode(reader, reader.uint32()) };
          break;
        case 24:
          message.commitMayWait = reader.bool();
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
      result: createCase(base.result, { matched: AppendResponse_Matched.create, rejected: AppendResponse_Rejected.create }),
      commitMayWait: base.commitMayWait ?? false,
    };
  },
};

export type HeartbeatRequest = {
  commit: number;
  round: number;
};

export const HeartbeatRequest: MessageCodec<HeartbeatRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.commit !== 0) writer.uint32(8).uint64(message.commit);
    if (message.round !== 0) writer.uint32(16).uint64(message.round);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HeartbeatRequest = { commit: 0, round: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.commit = reader.uint64Number();
          break;
        case 16:
          message.round = reader.uint64Number();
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
      commit: base.commit ?? 0,
      round: base.round ?? 0,
    };
  },
};

export type HeartbeatResponse = {
  round: number;
  /** For how long after the heartbeat the sender helps to elect no other leader; 0 without a promise. */
  promiseMs: number;
};

export const HeartbeatResponse: MessageCodec<HeartbeatResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.round !== 0) writer.uint32(8).uint64(message.round);
    if (message.promiseMs !== 0) writer.uint32(16).uint32(message.promiseMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HeartbeatResponse = { round: 0, promiseMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.round = reader.uint64Number();
          break;
        case 16:
          message.promiseMs = reader.uint32();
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
      round: base.round ?? 0,
      promiseMs: base.promiseMs ?? 0,
    };
  },
};

export type SnapshotRequest = {
  snapshot: SnapshotDescription | undefined;
};

export const SnapshotRequest: MessageCodec<SnapshotRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.snapshot !== undefined) SnapshotDescription.encode(message.snapshot, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotRequest = { snapshot: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.snapshot = SnapshotDescription.decode(reader, reader.uint32());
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
      snapshot: ifPresent(base.snapshot, SnapshotDescription.create),
    };
  },
};

export type SnapshotResponse = {
  matchIndex: number;
};

export const SnapshotResponse: MessageCodec<SnapshotResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.matchIndex !== 0) writer.uint32(8).uint64(message.matchIndex);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotResponse = { matchIndex: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.matchIndex = reader.uint64Number();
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
      matchIndex: base.matchIndex ?? 0,
    };
  },
};

export type TimeoutNow = {
};

export const TimeoutNow: MessageCodec<TimeoutNow> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TimeoutNow = {  };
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

export type ForwardedProposals = {
  proposals: Proposal[];
};

export const ForwardedProposals: MessageCodec<ForwardedProposals> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.proposals) Proposal.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ForwardedProposals = { proposals: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.proposals.push(Proposal.decode(reader, reader.uint32()));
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
      proposals: base.proposals?.map(Proposal.create) ?? [],
    };
  },
};

export type Proposal = {
  id: number;
  data: Uint8Array;
};

export const Proposal: MessageCodec<Proposal> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    if (message.data.length > 0) writer.uint32(18).bytes(message.data);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Proposal = { id: 0, data: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 18:
          message.data = reader.bytes();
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
      data: base.data ?? noBytes,
    };
  },
};

export type ProposalsRefused = {
  ids: number[];
  reason: RefusalReason;
};

export const ProposalsRefused: MessageCodec<ProposalsRefused> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.ids.length > 0) {
      writer.uint32(10).fork();
      for (const each of message.ids) writer.uint64(each);
      writer.join();
    }
    if (message.reason !== 0) writer.uint32(16).int32(message.reason);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ProposalsRefused = { ids: [], reason: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.ids.push(reader.uint64Number());
          break;
        case 10:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.ids.push(reader.uint64Number());
          break;
        case 16:
          message.reason = reader.int32() as RefusalReason;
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
      ids: base.ids?.slice() ?? [],
      reason: base.reason ?? 0,
    };
  },
};

export type ForwardedRead = {
  id: number;
};

export const ForwardedRead: MessageCodec<ForwardedRead> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ForwardedRead = { id: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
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
    };
  },
};

export type ForwardedReadResponse = {
  id: number;
  index: number;
};

export const ForwardedReadResponse: MessageCodec<ForwardedReadResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    if (message.index !== 0) writer.uint32(16).uint64(message.index);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ForwardedReadResponse = { id: 0, index: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 16:
          message.index = reader.uint64Number();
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
      index: base.index ?? 0,
    };
  },
};

export type ForwardedReadRefused = {
  id: number;
  reason: RefusalReason;
};

export const ForwardedReadRefused: MessageCodec<ForwardedReadRefused> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    if (message.reason !== 0) writer.uint32(16).int32(message.reason);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ForwardedReadRefused = { id: 0, reason: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 16:
          message.reason = reader.int32() as RefusalReason;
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
      reason: base.reason ?? 0,
    };
  },
};

/** One entry of the log. Its index follows from its place. An entry without a payload is a no-op. */
export type Entry = {
  term: number;
  payload:
    | { $case: 'command'; command: Uint8Array }
    | { $case: 'configuration'; configuration: Configuration }
    | undefined;
};

export const Entry: MessageCodec<Entry> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.term !== 0) writer.uint32(8).uint64(message.term);
    switch (message.payload?.$case) {
      case 'command':
        writer.uint32(18).bytes(message.payload.command);
        break;
      case 'configuration':
        Configuration.encode(message.payload.configuration, writer.uint32(26).fork()).join();
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Entry = { term: 0, payload: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.term = reader.uint64Number();
          break;
        case 18:
          message.payload = { $case: 'command', command: reader.bytes() };
          break;
        case 26:
          message.payload = { $case: 'configuration', configuration: Configuration.decode(reader, reader.uint32()) };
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
      term: base.term ?? 0,
      payload: createCase(base.payload, { configuration: Configuration.create }),
    };
  },
};

/** Every list is sorted and free of duplicates. */
export type Configuration = {
  voters: bigint[];
  outgoingVoters: bigint[];
  learners: bigint[];
  learnersNext: bigint[];
  addresses: MemberAddress[];
};

export const Configuration: MessageCodec<Configuration> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.voters.length > 0) {
      writer.uint32(10).fork();
      for (const each of message.voters) writer.fixed64(each);
      writer.join();
    }
    if (message.outgoingVoters.length > 0) {
      writer.uint32(18).fork();
      for (const each of message.outgoingVoters) writer.fixed64(each);
      writer.join();
    }
    if (message.learners.length > 0) {
      writer.uint32(26).fork();
      for (const each of message.learners) writer.fixed64(each);
      writer.join();
    }
    if (message.learnersNext.length > 0) {
      writer.uint32(34).fork();
      for (const each of message.learnersNext) writer.fixed64(each);
      writer.join();
    }
    for (const each of message.addresses) MemberAddress.encode(each, writer.uint32(42).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Configuration = { voters: [], outgoingVoters: [], learners: [], learnersNext: [], addresses: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.voters.push(reader.fixed64());
          break;
        case 10:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.voters.push(reader.fixed64());
          break;
        case 17:
          message.outgoingVoters.push(reader.fixed64());
          break;
        case 18:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.outgoingVoters.push(reader.fixed64());
          break;
        case 25:
          message.learners.push(reader.fixed64());
          break;
        case 26:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.learners.push(reader.fixed64());
          break;
        case 33:
          message.learnersNext.push(reader.fixed64());
          break;
        case 34:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.learnersNext.push(reader.fixed64());
          break;
        case 42:
          message.addresses.push(MemberAddress.decode(reader, reader.uint32()));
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
      voters: base.voters?.map(BigInt) ?? [],
      outgoingVoters: base.outgoingVoters?.map(BigInt) ?? [],
      learners: base.learners?.map(BigInt) ?? [],
      learnersNext: base.learnersNext?.map(BigInt) ?? [],
      addresses: base.addresses?.map(MemberAddress.create) ?? [],
    };
  },
};

export type MemberAddress = {
  id: bigint;
  name: string;
  peerUrls: string[];
  /** The leader makes this learner a voter once it has caught up. */
  becomesVoter: boolean;
};

export const MemberAddress: MessageCodec<MemberAddress> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    if (message.name !== '') writer.uint32(18).string(message.name);
    for (const each of message.peerUrls) writer.uint32(26).string(each);
    if (message.becomesVoter) writer.uint32(32).bool(message.becomesVoter);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberAddress = { id: 0n, name: '', peerUrls: [], becomesVoter: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
          break;
        case 18:
          message.name = reader.string();
          break;
        case 26:
          message.peerUrls.push(reader.string());
          break;
        case 32:
          message.becomesVoter = reader.bool();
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
      peerUrls: base.peerUrls?.slice() ?? [],
      becomesVoter: base.becomesVoter ?? false,
    };
  },
};

export type SnapshotDescription = {
  index: number;
  term: number;
  configuration: Configuration | undefined;
};

export const SnapshotDescription: MessageCodec<SnapshotDescription> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.index !== 0) writer.uint32(8).uint64(message.index);
    if (message.term !== 0) writer.uint32(16).uint64(message.term);
    if (message.configuration !== undefined) Configuration.encode(message.configuration, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SnapshotDescription = { index: 0, term: 0, configuration: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.index = reader.uint64Number();
          break;
        case 16:
          message.term = reader.uint64Number();
          break;
        case 26:
          message.configuration = Configuration.decode(reader, reader.uint32());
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
      index: base.index ?? 0,
      term: base.term ?? 0,
      configuration: ifPresent(base.configuration, Configuration.create),
    };
  },
};
