// Code generated from quorate/v1/reports.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../../wire/message-codec.ts';
import { AlarmType } from '../../etcdserverpb/maintenance.ts';

export type ClientsRequest = {
  /** Asks for a page of this member's connections, instead of the groups and failures of all members. */
  memberId: bigint;
  /** The "next" of the page before. */
  after: number;
};

export const ClientsRequest: MessageCodec<ClientsRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.memberId !== 0n) writer.uint32(8).uint64(message.memberId);
    if (message.after !== 0) writer.uint32(16).uint64(message.after);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ClientsRequest = { memberId: 0n, after: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.memberId = reader.uint64();
          break;
        case 16:
          message.after = reader.uint64Number();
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
      after: base.after ?? 0,
    };
  },
};

export type ClientsReport = {
  /** The members that were asked. */
  members: AskedMember[];
  /** The busiest first. */
  groups: ClientGroup[];
  /** Whether the quietest groups were left out, because there are too many. */
  isPartial: boolean;
  /** The most frequent first. */
  failures: ConnectFailure[];
  connections: ClientConnection[];
  /** Where the next page of connections begins. 0 after the last page. */
  next: number;
};

export const ClientsReport: MessageCodec<ClientsReport> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.members) AskedMember.encode(each, writer.uint32(10).fork()).join();
    for (const each of message.groups) ClientGroup.encode(each, writer.uint32(18).fork()).join();
    if (message.isPartial) writer.uint32(24).bool(message.isPartial);
    for (const each of message.failures) ConnectFailure.encode(each, writer.uint32(34).fork()).join();
    for (const each of message.connections) ClientConnection.encode(each, writer.uint32(42).fork()).join();
    if (message.next !== 0) writer.uint32(48).uint64(message.next);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ClientsReport = { members: [], groups: [], isPartial: false, failures: [], connections: [], next: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.members.push(AskedMember.decode(reader, reader.uint32()));
          break;
        case 18:
          message.groups.push(ClientGroup.decode(reader, reader.uint32()));
          break;
        case 24:
          message.isPartial = reader.bool();
          break;
        case 34:
          message.failures.push(ConnectFailure.decode(reader, reader.uint32()));
          break;
        case 42:
          message.connections.push(ClientConnection.decode(reader, reader.uint32()));
          break;
        case 48:
          message.next = reader.uint64Number();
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
      members: base.members?.map(AskedMember.create) ?? [],
      groups: base.groups?.map(ClientGroup.create) ?? [],
      isPartial: base.isPartial ?? false,
      failures: base.failures?.map(ConnectFailure.create) ?? [],
      connections: base.connections?.map(ClientConnection.create) ?? [],
      next: base.next ?? 0,
    };
  },
};

/** A member that was asked for its clients. */
export type AskedMember = {
  id: bigint;
  name: string;
  /** Why its clients are missing. Empty if it has answered. */
  problem: string;
};

export const AskedMember: MessageCodec<AskedMember> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).uint64(message.id);
    if (message.name !== '') writer.uint32(18).string(message.name);
    if (message.problem !== '') writer.uint32(26).string(message.problem);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AskedMember = { id: 0n, name: '', problem: '' };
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
      id: ifPresent(base.id, BigInt) ?? 0n,
      name: base.name ?? '',
      problem: base.problem ?? '',
    };
  },
};

/** The connections of one user from one host. Rates and counts cover about the last minute. */
export type ClientGroup = {
  /** Empty for clients with neither a login nor a certificate. */
  user: string;
  /** An IP address. For a client without one, the name of the member, and the id of the process if it is known. */
  host: string;
  /** The connections that are open now. */
  connections: number;
  /** The connections that have closed after a request. */
  closedConnections: number;
  requestsPerSecond: number;
  /** The size of the puts, deletions and transactions that have written something. */
  writtenBytesPerSecond: number;
  /** The watchers that exist now. */
  watches: number;
  /** The requests that were answered with an error. */
  refused: number;
  /** One for each name and issuer. */
  certificates: ClientCertificate[];
};

export const ClientGroup: MessageCodec<ClientGroup> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.user !== '') writer.uint32(10).string(message.user);
    if (message.host !== '') writer.uint32(18).string(message.host);
    if (message.connections !== 0) writer.uint32(24).uint32(message.connections);
    if (message.closedConnections !== 0) writer.uint32(32).uint32(message.closedConnections);
    if (message.requestsPerSecond !== 0) writer.uint32(41).double(message.requestsPerSecond);
    if (message.writtenBytesPerSecond !== 0) writer.uint32(49).double(message.writtenBytesPerSecond);
    if (message.watches !== 0) writer.uint32(56).uint32(message.watches);
    if (message.refused !== 0) writer.uint32(64).uint32(message.refused);
    for (const each of message.certificates) ClientCertificate.encode(each, writer.uint32(74).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ClientGroup = { user: '', host: '', connections: 0, closedConnections: 0, requestsPerSecond: 0, writtenBytesPerSecond: 0, watches: 0, refused: 0, certificates: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.user = reader.string();
          break;
        case 18:
          message.host = reader.string();
          break;
        case 24:
          message.connections = reader.uint32();
          break;
        case 32:
          message.closedConnections = reader.uint32();
          break;
        case 41:
          message.requestsPerSecond = reader.double();
          break;
        case 49:
          message.writtenBytesPerSecond = reader.double();
          break;
        case 56:
          message.watches = reader.uint32();
          break;
        case 64:
          message.refused = reader.uint32();
          break;
        case 74:
          message.certificates.push(ClientCertificate.decode(reader, reader.uint32()));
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
      user: base.user ?? '',
      host: base.host ?? '',
      connections: base.connections ?? 0,
      closedConnections: base.closedConnections ?? 0,
      requestsPerSecond: base.requestsPerSecond ?? 0,
      writtenBytesPerSecond: base.writtenBytesPerSecond ?? 0,
      watches: base.watches ?? 0,
      refused: base.refused ?? 0,
      certificates: base.certificates?.map(ClientCertificate.create) ?? [],
    };
  },
};

/** A certificate that a client has shown, and that the member has verified. */
export type ClientCertificate = {
  /** The common name. */
  name: string;
  issuer: string;
  /** In milliseconds since 1970. */
  expiresMs: number;
  /** Whether it was signed with the cluster secret that the running rotation will drop. */
  isFromOldSecret: boolean;
};

export const ClientCertificate: MessageCodec<ClientCertificate> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.issuer !== '') writer.uint32(18).string(message.issuer);
    if (message.expiresMs !== 0) writer.uint32(24).uint64(message.expiresMs);
    if (message.isFromOldSecret) writer.uint32(32).bool(message.isFromOldSecret);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ClientCertificate = { name: '', issuer: '', expiresMs: 0, isFromOldSecret: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.issuer = reader.string();
          break;
        case 24:
          message.expiresMs = reader.uint64Number();
          break;
        case 32:
          message.isFromOldSecret = reader.bool();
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
      issuer: base.issuer ?? '',
      expiresMs: base.expiresMs ?? 0,
      isFromOldSecret: base.isFromOldSecret ?? false,
    };
  },
};

/** The handshakes or logins from one host that have failed for one reason in the last ten minutes. */
export type ConnectFailure = {
  host: string;
  reason: string;
  times: number;
  /** The time since the latest failure. */
  lastAgoMs: number;
};

export const ConnectFailure: MessageCodec<ConnectFailure> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.host !== '') writer.uint32(10).string(message.host);
    if (message.reason !== '') writer.uint32(18).string(message.reason);
    if (message.times !== 0) writer.uint32(24).uint32(message.times);
    if (message.lastAgoMs !== 0) writer.uint32(32).uint32(message.lastAgoMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ConnectFailure = { host: '', reason: '', times: 0, lastAgoMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.host = reader.string();
          break;
        case 18:
          message.reason = reader.string();
          break;
        case 24:
          message.times = reader.uint32();
          break;
        case 32:
          message.lastAgoMs = reader.uint32();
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
      host: base.host ?? '',
      reason: base.reason ?? '',
      times: base.times ?? 0,
      lastAgoMs: base.lastAgoMs ?? 0,
    };
  },
};

/** A connection that is open, or has closed in the last minute. */
export type ClientConnection = {
  /** The name of the member. */
  member: string;
  user: string;
  host: string;
  /** The client's port. 0 without TCP. */
  port: number;
  /** "grpc", "http", "memcached", "embedded" or "unknown". */
  protocol: string;
  userAgent: string;
  /** The time since it was opened. */
  ageMs: number;
  isClosed: boolean;
  certificate: ClientCertificate | undefined;
};

export const ClientConnection: MessageCodec<ClientConnection> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.member !== '') writer.uint32(10).string(message.member);
    if (message.user !== '') writer.uint32(18).string(message.user);
    if (message.host !== '') writer.uint32(26).string(message.host);
    if (message.port !== 0) writer.uint32(32).uint32(message.port);
    if (message.protocol !== '') writer.uint32(42).string(message.protocol);
    if (message.userAgent !== '') writer.uint32(50).string(message.userAgent);
    if (message.ageMs !== 0) writer.uint32(56).uint64(message.ageMs);
    if (message.isClosed) writer.uint32(64).bool(message.isClosed);
    if (message.certificate !== undefined) ClientCertificate.encode(message.certificate, writer.uint32(74).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ClientConnection = { member: '', user: '', host: '', port: 0, protocol: '', userAgent: '', ageMs: 0, isClosed: false, certificate: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.member = reader.string();
          break;
        case 18:
          message.user = reader.string();
          break;
        case 26:
          message.host = reader.string();
          break;
        case 32:
          message.port = reader.uint32();
          break;
        case 42:
          message.protocol = reader.string();
          break;
        case 50:
          message.userAgent = reader.string();
          break;
        case 56:
          message.ageMs = reader.uint64Number();
          break;
        case 64:
          message.isClosed = reader.bool();
          break;
        case 74:
          message.certificate = ClientCertificate.decode(reader, reader.uint32());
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
      member: base.member ?? '',
      user: base.user ?? '',
      host: base.host ?? '',
      port: base.port ?? 0,
      protocol: base.protocol ?? '',
      userAgent: base.userAgent ?? '',
      ageMs: base.ageMs ?? 0,
      isClosed: base.isClosed ?? false,
      certificate: ifPresent(base.certificate, ClientCertificate.create),
    };
  },
};

export type RevisionTimesRequest = {
};

export const RevisionTimesRequest: MessageCodec<RevisionTimesRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RevisionTimesRequest = {  };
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

export type RevisionTimesResponse = {
  clusterId: bigint;
  /** The member's clock, in milliseconds since 1970. */
  nowMs: number;
  /** The oldest first, and at most 2,048. The older they are, the more revisions between them are left out. */
  spans: RevisionSpan[];
  memberId: bigint;
};

export const RevisionTimesResponse: MessageCodec<RevisionTimesResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.clusterId !== 0n) writer.uint32(8).uint64(message.clusterId);
    if (message.nowMs !== 0) writer.uint32(16).uint64(message.nowMs);
    for (const each of message.spans) RevisionSpan.encode(each, writer.uint32(26).fork()).join();
    if (message.memberId !== 0n) writer.uint32(32).uint64(message.memberId);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RevisionTimesResponse = { clusterId: 0n, nowMs: 0, spans: [], memberId: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.clusterId = reader.uint64();
          break;
        case 16:
          message.nowMs = reader.uint64Number();
          break;
        case 26:
          message.spans.push(RevisionSpan.decode(reader, reader.uint32()));
          break;
        case 32:
          message.memberId = reader.uint64();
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
      clusterId: ifPresent(base.clusterId, BigInt) ?? 0n,
      nowMs: base.nowMs ?? 0,
      spans: base.spans?.map(RevisionSpan.create) ?? [],
      memberId: ifPresent(base.memberId, BigInt) ?? 0n,
    };
  },
};

/** A time during which a revision was the latest, in milliseconds since 1970. */
export type RevisionSpan = {
  revision: number;
  fromMs: number;
  untilMs: number;
};

export const RevisionSpan: MessageCodec<RevisionSpan> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.revision !== 0) writer.uint32(8).uint64(message.revision);
    if (message.fromMs !== 0) writer.uint32(16).uint64(message.fromMs);
    if (message.untilMs !== 0) writer.uint32(24).uint64(message.untilMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RevisionSpan = { revision: 0, fromMs: 0, untilMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.revision = reader.uint64Number();
          break;
        case 16:
          message.fromMs = reader.uint64Number();
          break;
        case 24:
          message.untilMs = reader.uint64Number();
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
      fromMs: base.fromMs ?? 0,
      untilMs: base.untilMs ?? 0,
    };
  },
};

export type ClusterReportRequest = {
  /** How many of its latest samples each member reports. There is one for every two seconds, and at most 300. */
  samples: number;
  /** Asks for backup_size. */
  withBackupSize?: boolean | undefined;
};

export const ClusterReportRequest: MessageCodec<ClusterReportRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.samples !== 0) writer.uint32(8).uint32(message.samples);
    if (message.withBackupSize !== undefined) writer.uint32(16).bool(message.withBackupSize);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ClusterReportRequest = { samples: 0, withBackupSize: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.samples = reader.uint32();
          break;
        case 16:
          message.withBackupSize = reader.bool();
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
      withBackupSize: base.withBackupSize ?? undefined,
    };
  },
};

export type ClusterReport = {
  clusterId: bigint;
  /** The member that made the report. */
  reporter: bigint;
  /** All members, by name. */
  members: MemberReport[];
  /** Absent unless it was asked for and the reporter has a backup-url. */
  backupSize?: BackupSize | undefined;
};

export const ClusterReport: MessageCodec<ClusterReport> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.clusterId !== 0n) writer.uint32(8).uint64(message.clusterId);
    if (message.reporter !== 0n) writer.uint32(16).uint64(message.reporter);
    for (const each of message.members) MemberReport.encode(each, writer.uint32(26).fork()).join();
    if (message.backupSize !== undefined) BackupSize.encode(message.backupSize, writer.uint32(34).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ClusterReport = { clusterId: 0n, reporter: 0n, members: [], backupSize: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.clusterId = reader.uint64();
          break;
        case 16:
          message.reporter = reader.uint64();
          break;
        case 26:
          message.members.push(MemberReport.decode(reader, reader.uint32()));
          break;
        case 34:
          message.backupSize = BackupSize.decode(reader, reader.uint32());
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
      clusterId: ifPresent(base.clusterId, BigInt) ?? 0n,
      reporter: ifPresent(base.reporter, BigInt) ?? 0n,
      members: base.members?.map(MemberReport.create) ?? [],
      backupSize: ifPresent(base.backupSize, BackupSize.create),
    };
  },
};

/** The snapshots and segments at the reporter's backup-url. A request starts a listing if one is due, and does not wait for it. */
export type BackupSize = {
  sizeBytes: number;
  /** When the last successful listing began, in milliseconds since 1970. 0 if there was none. */
  measuredMs: number;
  /** The listing ended after a million names, so size_bytes is a lower bound. */
  isPartial: boolean;
  /** Why the last listing failed. Empty if it succeeded. */
  problem: string;
};

export const BackupSize: MessageCodec<BackupSize> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.sizeBytes !== 0) writer.uint32(8).uint64(message.sizeBytes);
    if (message.measuredMs !== 0) writer.uint32(16).uint64(message.measuredMs);
    if (message.isPartial) writer.uint32(24).bool(message.isPartial);
    if (message.problem !== '') writer.uint32(34).string(message.problem);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: BackupSize = { sizeBytes: 0, measuredMs: 0, isPartial: false, problem: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.sizeBytes = reader.uint64Number();
          break;
        case 16:
          message.measuredMs = reader.uint64Number();
          break;
        case 24:
          message.isPartial = reader.bool();
          break;
        case 34:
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
      sizeBytes: base.sizeBytes ?? 0,
      measuredMs: base.measuredMs ?? 0,
      isPartial: base.isPartial ?? false,
      problem: base.problem ?? '',
    };
  },
};

export type MemberReport = {
  id: bigint;
  /** Empty if the member was added and has never run. */
  name: string;
  peerUrls: string[];
  clientUrls: string[];
  isLearner: boolean;
  /** The alarms that concern this member. */
  alarms: AlarmType[];
  /** What the member says about itself. Absent if it did not answer. */
  state: MemberState | undefined;
  /** Why it did not answer. */
  problem: string;
};

export const MemberReport: MessageCodec<MemberReport> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).uint64(message.id);
    if (message.name !== '') writer.uint32(18).string(message.name);
    for (const each of message.peerUrls) writer.uint32(26).string(each);
    for (const each of message.clientUrls) writer.uint32(34).string(each);
    if (message.isLearner) writer.uint32(40).bool(message.isLearner);
    if (message.alarms.length > 0) {
      writer.uint32(50).fork();
      for (const each of message.alarms) writer.int32(each);
      writer.join();
    }
    if (message.state !== undefined) MemberState.encode(message.state, writer.uint32(58).fork()).join();
    if (message.problem !== '') writer.uint32(66).string(message.problem);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberReport = { id: 0n, name: '', peerUrls: [], clientUrls: [], isLearner: false, alarms: [], state: undefined, problem: '' };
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
          message.peerUrls.push(reader.string());
          break;
        case 34:
          message.clientUrls.push(reader.string());
          break;
        case 40:
          message.isLearner = reader.bool();
          break;
        case 48:
          message.alarms.push(reader.int32() as AlarmType);
          break;
        case 50:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.alarms.push(reader.int32() as AlarmType);
          break;
        case 58:
          message.state = MemberState.decode(reader, reader.uint32());
          break;
        case 66:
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
      id: ifPresent(base.id, BigInt) ?? 0n,
      name: base.name ?? '',
      peerUrls: base.peerUrls?.slice() ?? [],
      clientUrls: base.clientUrls?.slice() ?? [],
      isLearner: base.isLearner ?? false,
      alarms: base.alarms?.slice() ?? [],
      state: ifPresent(base.state, MemberState.create),
      problem: base.problem ?? '',
    };
  },
};

export type MemberState = {
  /** The release that the member runs, such as 0.1.0. */
  version: string;
  uptimeMs: number;
  /** The member that leads, as far as this one knows. 0 if it knows none. */
  leader: bigint;
  term: number;
  commitIndex: number;
  appliedIndex: number;
  revision: number;
  /** The size of the state machine's data, the part of it in use, and the size that it may have. */
  sizeBytes: number;
  sizeInUseBytes: number;
  sizeMaxBytes: number;
  /** The disk with the data directory. Both are 0 if it cannot be examined. */
  diskFreeBytes: number;
  diskTotalBytes: number;
  /** The memory of the process. */
  memoryBytes: number;
  /** The latest samples, oldest first. */
  samples: Sample[];
  /** When the first of the member's certificates expires, in milliseconds since 1970. 0 without certificates. */
  certificatesUntilMs: number;
  /** The URLs at which other hosts reach the member without TLS. */
  plaintextUrls: string[];
  /** For how long a write to the log has had no answer. 0 unless that is two election timeouts or more. */
  diskHungMs?: number | undefined;
  /** A leader hands over to a healthy member with a higher one. */
  leaderPriority?: number | undefined;
  /** Absent if the member has no backup-url. */
  backup?: BackupState | undefined;
  /** Only for administrators. */
  settings?: Settings | undefined;
  /** The process that runs the member. */
  pid?: number | undefined;
  /** Which earlier moments the backup has lost within its retention period. Absent if the member knows of none. */
  backupLoss?: string | undefined;
  /** What the member itself finds wrong. Only for administrators. Releases before 3.0.0 do not send it. */
  concerns?: MemberConcerns | undefined;
};

export const MemberState: MessageCodec<MemberState> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.version !== '') writer.uint32(10).string(message.version);
    if (message.uptimeMs !== 0) writer.uint32(16).uint64(message.uptimeMs);
    if (message.leader !== 0n) writer.uint32(24).uint64(message.leader);
    if (message.term !== 0) writer.uint32(32).uint64(message.term);
    if (message.commitIndex !== 0) writer.uint32(40).uint64(message.commitIndex);
    if (message.appliedIndex !== 0) writer.uint32(48).uint64(message.appliedIndex);
    if (message.revision !== 0) writer.uint32(56).uint64(message.revision);
    if (message.sizeBytes !== 0) writer.uint32(64).uint64(message.sizeBytes);
    if (message.sizeInUseBytes !== 0) writer.uint32(72).uint64(message.sizeInUseBytes);
    if (message.sizeMaxBytes !== 0) writer.uint32(80).uint64(message.sizeMaxBytes);
    if (message.diskFreeBytes !== 0) writer.uint32(88).uint64(message.diskFreeBytes);
    if (message.diskTotalBytes !== 0) writer.uint32(96).uint64(message.diskTotalBytes);
    if (message.memoryBytes !== 0) writer.uint32(104).uint64(message.memoryBytes);
    for (const each of message.samples) Sample.encode(each, writer.uint32(114).fork()).join();
    if (message.certificatesUntilMs !== 0) writer.uint32(120).uint64(message.certificatesUntilMs);
    for (const each of message.plaintextUrls) writer.uint32(130).string(each);
    if (message.diskHungMs !== undefined) writer.uint32(136).uint64(message.diskHungMs);
    if (message.leaderPriority !== undefined) writer.uint32(144).int32(message.leaderPriority);
    if (message.backup !== undefined) BackupState.encode(message.backup, writer.uint32(154).fork()).join();
    if (message.settings !== undefined) Settings.encode(message.settings, writer.uint32(162).fork()).join();
    if (message.pid !== undefined) writer.uint32(168).uint32(message.pid);
    if (message.backupLoss !== undefined) writer.uint32(178).string(message.backupLoss);
    if (message.concerns !== undefined) MemberConcerns.encode(message.concerns, writer.uint32(186).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberState = { version: '', uptimeMs: 0, leader: 0n, term: 0, commitIndex: 0, appliedIndex: 0, revision: 0, sizeBytes: 0, sizeInUseBytes: 0, sizeMaxBytes: 0, diskFreeBytes: 0, diskTotalBytes: 0, memoryBytes: 0, samples: [], certificatesUntilMs: 0, plaintextUrls: [], diskHungMs: undefined, leaderPriority: undefined, backup: undefined, settings: undefined, pid: undefined, backupLoss: undefined, concerns: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.version = reader.string();
          break;
        case 16:
          message.uptimeMs = reader.uint64Number();
          break;
        case 24:
          message.leader = reader.uint64();
          break;
        case 32:
          message.term = reader.uint64Number();
          break;
        case 40:
          message.commitIndex = reader.uint64Number();
          break;
        case 48:
          message.appliedIndex = reader.uint64Number();
          break;
        case 56:
          message.revision = reader.uint64Number();
          break;
        case 64:
          message.sizeBytes = reader.uint64Number();
          break;
        case 72:
          message.sizeInUseBytes = reader.uint64Number();
          break;
        case 80:
          message.sizeMaxBytes = reader.uint64Number();
          break;
        case 88:
          message.diskFreeBytes = reader.uint64Number();
          break;
        case 96:
          message.diskTotalBytes = reader.uint64Number();
          break;
        case 104:
          message.memoryBytes = reader.uint64Number();
          break;
        case 114:
          message.samples.push(Sample.decode(reader, reader.uint32()));
          break;
        case 120:
          message.certificatesUntilMs = reader.uint64Number();
          break;
        case 130:
          message.plaintextUrls.push(reader.string());
          break;
        case 136:
          message.diskHungMs = reader.uint64Number();
          break;
        case 144:
          message.leaderPriority = reader.int32();
          break;
        case 154:
          message.backup = BackupState.decode(reader, reader.uint32());
          break;
        case 162:
          message.settings = Settings.decode(reader, reader.uint32());
          break;
        case 168:
          message.pid = reader.uint32();
          break;
        case 178:
          message.backupLoss = reader.string();
          break;
        case 186:
          message.concerns = MemberConcerns.decode(reader, reader.uint32());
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
      uptimeMs: base.uptimeMs ?? 0,
      leader: ifPresent(base.leader, BigInt) ?? 0n,
      term: base.term ?? 0,
      commitIndex: base.commitIndex ?? 0,
      appliedIndex: base.appliedIndex ?? 0,
      revision: base.revision ?? 0,
      sizeBytes: base.sizeBytes ?? 0,
      sizeInUseBytes: base.sizeInUseBytes ?? 0,
      sizeMaxBytes: base.sizeMaxBytes ?? 0,
      diskFreeBytes: base.diskFreeBytes ?? 0,
      diskTotalBytes: base.diskTotalBytes ?? 0,
      memoryBytes: base.memoryBytes ?? 0,
      samples: base.samples?.map(Sample.create) ?? [],
      certificatesUntilMs: base.certificatesUntilMs ?? 0,
      plaintextUrls: base.plaintextUrls?.slice() ?? [],
      diskHungMs: base.diskHungMs ?? undefined,
      leaderPriority: base.leaderPriority ?? undefined,
      backup: ifPresent(base.backup, BackupState.create),
      settings: ifPresent(base.settings, Settings.create),
      pid: base.pid ?? undefined,
      backupLoss: base.backupLoss ?? undefined,
      concerns: ifPresent(base.concerns, MemberConcerns.create),
    };
  },
};

/** These two have the fields of Concerns and Concern in diagnostics.proto, which imports this file. */
export type MemberConcerns = {
  found: MemberConcern[];
};

export const MemberConcerns: MessageCodec<MemberConcerns> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.found) MemberConcern.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MemberConcerns = { found: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.found.push(MemberConcern.decode(reader, reader.uint32()));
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
      found: base.found?.map(MemberConcern.create) ?? [],
    };
  },
};

export type MemberConcern = {
  /** The name of the check, such as `certificate`. */
  check: string;
  /** Otherwise it is a warning. */
  isFailure: boolean;
  text: string;
  advice: string;
};

export const MemberConcern: MessageCodec<MemberConcern> = {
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
    const message: MemberConcern = { check: '', isFailure: false, text: '', advice: '' };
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

/** The options that all members should share. They hold no secret. */
export type Settings = {
  options: Setting[];
};

export const Settings: MessageCodec<Settings> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.options) Setting.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Settings = { options: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.options.push(Setting.decode(reader, reader.uint32()));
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
      options: base.options?.map(Setting.create) ?? [],
    };
  },
};

export type Setting = {
  /** The flag without its dashes. */
  name: string;
  /** What is compared between members: the value, or a description of the file that it names. Empty if it is not compared. */
  effect: string;
  /** The value to give a new member. Empty if it needs none. */
  argument: string;
};

export const Setting: MessageCodec<Setting> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.effect !== '') writer.uint32(18).string(message.effect);
    if (message.argument !== '') writer.uint32(26).string(message.argument);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Setting = { name: '', effect: '', argument: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.effect = reader.string();
          break;
        case 26:
          message.argument = reader.string();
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
      effect: base.effect ?? '',
      argument: base.argument ?? '',
    };
  },
};

/** The continuous backup, as one member sees it. The writer knows best: the others look every minute. */
export type BackupState = {
  /** Where the backup is kept. It holds no secret. */
  url: string;
  /** Tells keys apart, and does not reveal them. Empty if the backup is not encrypted. */
  keyId: string;
  retentionMs: number;
  /** The member leads, and so writes the backup. */
  isWriter: boolean;
  /** For how long the oldest change that the backup lacks has waited. 0 if it lacks none. */
  ageMs: number;
  /** The first and the last moment of the current chain. Absent while it cannot be restored. Earlier chains are not counted. */
  oldest?: BackupMoment | undefined;
  newest?: BackupMoment | undefined;
  /** Why the last attempt failed. Empty if it succeeded. */
  problem: string;
  /** Unless this is true, age_ms is a lower bound, because a member counts at most from its own start. */
  isAgeExact?: boolean | undefined;
};

export const BackupState: MessageCodec<BackupState> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.url !== '') writer.uint32(10).string(message.url);
    if (message.keyId !== '') writer.uint32(18).string(message.keyId);
    if (message.retentionMs !== 0) writer.uint32(24).uint64(message.retentionMs);
    if (message.isWriter) writer.uint32(32).bool(message.isWriter);
    if (message.ageMs !== 0) writer.uint32(40).uint64(message.ageMs);
    if (message.oldest !== undefined) BackupMoment.encode(message.oldest, writer.uint32(50).fork()).join();
    if (message.newest !== undefined) BackupMoment.encode(message.newest, writer.uint32(58).fork()).join();
    if (message.problem !== '') writer.uint32(66).string(message.problem);
    if (message.isAgeExact !== undefined) writer.uint32(72).bool(message.isAgeExact);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: BackupState = { url: '', keyId: '', retentionMs: 0, isWriter: false, ageMs: 0, oldest: undefined, newest: undefined, problem: '', isAgeExact: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.url = reader.string();
          break;
        case 18:
          message.keyId = reader.string();
          break;
        case 24:
          message.retentionMs = reader.uint64Number();
          break;
        case 32:
          message.isWriter = reader.bool();
          break;
        case 40:
          message.ageMs = reader.uint64Number();
          break;
        case 50:
          message.oldest = BackupMoment.decode(reader, reader.uint32());
          break;
        case 58:
          message.newest = BackupMoment.decode(reader, reader.uint32());
          break;
        case 66:
          message.problem = reader.string();
          break;
        case 72:
          message.isAgeExact = reader.bool();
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
      url: base.url ?? '',
      keyId: base.keyId ?? '',
      retentionMs: base.retentionMs ?? 0,
      isWriter: base.isWriter ?? false,
      ageMs: base.ageMs ?? 0,
      oldest: ifPresent(base.oldest, BackupMoment.create),
      newest: ifPresent(base.newest, BackupMoment.create),
      problem: base.problem ?? '',
      isAgeExact: base.isAgeExact ?? undefined,
    };
  },
};

export type BackupMoment = {
  revision: number;
  /** In milliseconds since 1970. */
  timeMs: number;
};

export const BackupMoment: MessageCodec<BackupMoment> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.revision !== 0) writer.uint32(8).uint64(message.revision);
    if (message.timeMs !== 0) writer.uint32(16).uint64(message.timeMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: BackupMoment = { revision: 0, timeMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.revision = reader.uint64Number();
          break;
        case 16:
          message.timeMs = reader.uint64Number();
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
      timeMs: base.timeMs ?? 0,
    };
  },
};

/** What a member did in about two seconds. */
export type Sample = {
  /** The end of the time, in milliseconds since 1970 by the member's clock. */
  endMs: number;
  lengthMs: number;
  /** Puts and deletions that the member applied. They are the same on all members. */
  changes: number;
  /** Requests of this member's clients that were answered. Over all members, they add up. */
  writes: Durations | undefined;
  reads: Durations | undefined;
  /** Writes to the log, until they were durable. */
  flushes: Durations | undefined;
  /** At the end, the member's term and the member that led in it, as far as this one knew. 0 if it knew none. */
  term: number;
  leader: bigint;
};

export const Sample: MessageCodec<Sample> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.endMs !== 0) writer.uint32(8).uint64(message.endMs);
    if (message.lengthMs !== 0) writer.uint32(16).uint32(message.lengthMs);
    if (message.changes !== 0) writer.uint32(24).uint32(message.changes);
    if (message.writes !== undefined) Durations.encode(message.writes, writer.uint32(34).fork()).join();
    if (message.reads !== undefined) Durations.encode(message.reads, writer.uint32(42).fork()).join();
    if (message.flushes !== undefined) Durations.encode(message.flushes, writer.uint32(50).fork()).join();
    if (message.term !== 0) writer.uint32(56).uint64(message.term);
    if (message.leader !== 0n) writer.uint32(64).uint64(message.leader);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Sample = { endMs: 0, lengthMs: 0, changes: 0, writes: undefined, reads: undefined, flushes: undefined, term: 0, leader: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.endMs = reader.uint64Number();
          break;
        case 16:
          message.lengthMs = reader.uint32();
          break;
        case 24:
          message.changes = reader.uint32();
          break;
        case 34:
          message.writes = Durations.decode(reader, reader.uint32());
          break;
        case 42:
          message.reads = Durations.decode(reader, reader.uint32());
          break;
        case 50:
          message.flushes = Durations.decode(reader, reader.uint32());
          break;
        case 56:
          message.term = reader.uint64Number();
          break;
        case 64:
          message.leader = reader.uint64();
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
      endMs: base.endMs ?? 0,
      lengthMs: base.lengthMs ?? 0,
      changes: base.changes ?? 0,
      writes: ifPresent(base.writes, Durations.create),
      reads: ifPresent(base.reads, Durations.create),
      flushes: ifPresent(base.flushes, Durations.create),
      term: base.term ?? 0,
      leader: ifPresent(base.leader, BigInt) ?? 0n,
    };
  },
};

export type Durations = {
  count: number;
  /** The median and the 99th percentile, in microseconds; 0 if the count is 0. */
  medianUs: number;
  p99Us: number;
};

export const Durations: MessageCodec<Durations> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.count !== 0) writer.uint32(8).uint32(message.count);
    if (message.medianUs !== 0) writer.uint32(16).uint32(message.medianUs);
    if (message.p99Us !== 0) writer.uint32(24).uint32(message.p99Us);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Durations = { count: 0, medianUs: 0, p99Us: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.count = reader.uint32();
          break;
        case 16:
          message.medianUs = reader.uint32();
          break;
        case 24:
          message.p99Us = reader.uint32();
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
      count: base.count ?? 0,
      medianUs: base.medianUs ?? 0,
      p99Us: base.p99Us ?? 0,
    };
  },
};

export const reportsService = {
  serviceName: 'quorate.v1.Reports',
  methods: {
    /**
     * Reports on all members. The called member asks the others, so that one address is enough. A member that does not
     * answer within two seconds is reported as such.
     */
    cluster: {
      path: '/quorate.v1.Reports/Cluster',
      requestStream: false as const,
      responseStream: false as const,
      request: ClusterReportRequest,
      response: ClusterReport,
    },
    /** Lists when revisions were the latest. */
    revisionTimes: {
      path: '/quorate.v1.Reports/RevisionTimes',
      requestStream: false as const,
      responseStream: false as const,
      request: RevisionTimesRequest,
      response: RevisionTimesResponse,
    },
    /**
     * Lists the clients of all members, and those that could not connect. The called member asks the others, and needs no
     * majority. Only root may call it. Text that a client has chosen is cut and escaped.
     */
    clients: {
      path: '/quorate.v1.Reports/Clients',
      requestStream: false as const,
      responseStream: false as const,
      request: ClientsRequest,
      response: ClientsReport,
    },
  },
};
