// Code generated from quorate/command/v1/command.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec, createCase, ifPresent, noBytes } from '../../../../wire/message-codec.ts';
import { CompactionRequest, DeleteRangeRequest, PutRequest, TxnRequest } from '../../../etcdserverpb/kv.ts';
import { LeaseGrantRequest } from '../../../etcdserverpb/lease.ts';
import { Predecessors, PutManyRequest } from '../../v1/operations.ts';
import { AlarmRequest } from '../../../etcdserverpb/maintenance.ts';
import { AuthDisableRequest, AuthEnableRequest, AuthRoleAddRequest, AuthRoleDeleteRequest, AuthRoleGrantPermissionRequest, AuthRoleRevokePermissionRequest, AuthUserAddRequest, AuthUserChangePasswordRequest, AuthUserDeleteRequest, AuthUserGrantRoleRequest, AuthUserRevokeRoleRequest } from '../../../etcdserverpb/auth.ts';

/** One change to the state machine, executed by every member in the same way. */
export type Command = {
  requestId: RequestId | undefined;
  body:
    | { $case: 'put'; put: PutRequest }
    | { $case: 'deleteRange'; deleteRange: DeleteRangeRequest }
    | { $case: 'txn'; txn: TxnRequest }
    | { $case: 'compaction'; compaction: CompactionRequest }
    | { $case: 'publishMember'; publishMember: PublishMember }
    /** The proposing member has already chosen the id and raised the TTL to the minimum. */
    | { $case: 'leaseGrant'; leaseGrant: LeaseGrantRequest }
    | { $case: 'leaseRevoke'; leaseRevoke: RevokeLease }
    | { $case: 'leaseCheckpoint'; leaseCheckpoint: CheckpointLeases }
    | { $case: 'putWithTtl'; putWithTtl: PutWithTtl }
    | { $case: 'openSession'; openSession: OpenSession }
    | { $case: 'closeSession'; closeSession: CloseSession }
    | { $case: 'advanceSessionClock'; advanceSessionClock: AdvanceSessionClock }
    | { $case: 'writeBatch'; writeBatch: WriteBatch }
    | { $case: 'authChange'; authChange: AuthChange }
    /** Means the same as a WriteBatch of these puts, each with the author of the command. */
    | { $case: 'putMany'; putMany: PutManyRequest }
    | { $case: 'raiseVersion'; raiseVersion: RaiseVersion }
    | { $case: 'expireLeases'; expireLeases: ExpireLeases }
    | { $case: 'switchNilext'; switchNilext: SwitchNilext }
    | { $case: 'alarm'; alarm: AlarmRequest }
    | { $case: 'markTimes'; markTimes: MarkTimes }
    | { $case: 'startTerm'; startTerm: TermStart }
    | { $case: 'reportStale'; reportStale: StaleReport }
    | { $case: 'quotaChange'; quotaChange: QuotaChange }
    | undefined;
  /** Absent if the client has no session. Never set for a batch or `put_many`, whose writes have their own. */
  session: SessionStamp | undefined;
  /** The user who sent the command. Absent if nobody had to log in. Never set for a batch, either. */
  author: Author | undefined;
  /** Whether a member proposes the command by itself, and not for a client. */
  byMember: boolean;
  /**
   * When the command was proposed, in milliseconds since 1970. The leases that it grants for the TTL of keys store their end, and
   * its lease checkpoints count from this time.
   */
  dateMs?: number | undefined;
  /**
   * When the leader logged this command and those up to the next timestamp, by the cluster's clock. It is the end of that
   * millisecond, since 1970. The leader adds it to the first command of each batch.
   */
  timestampMs?: number | undefined;
  /** By how much the cluster's clock was set since this leader's previous timestamp. */
  clockStepMs?: number | undefined;
  /** Whether the commands before this one have no timestamp. */
  isFirstTimestamp?: boolean | undefined;
};

export const Command: MessageCodec<Command> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.requestId !== undefined) RequestId.encode(message.requestId, writer.uint32(10).fork()).join();
    switch (message.body?.$case) {
      case 'put':
        PutRequest.encode(message.body.put, writer.uint32(18).fork()).join();
        break;
      case 'deleteRange':
        DeleteRangeRequest.encode(message.body.deleteRange, writer.uint32(26).fork()).join();
        break;
      case 'txn':
        TxnRequest.encode(message.body.txn, writer.uint32(34).fork()).join();
        break;
      case 'compaction':
        CompactionRequest.encode(message.body.compaction, writer.uint32(42).fork()).join();
        break;
      case 'publishMember':
        PublishMember.encode(message.body.publishMember, writer.uint32(50).fork()).join();
        break;
      case 'leaseGrant':
        LeaseGrantRequest.encode(message.body.leaseGrant, writer.uint32(58).fork()).join();
        break;
      case 'leaseRevoke':
        RevokeLease.encode(message.body.leaseRevoke, writer.uint32(66).fork()).join();
        break;
      case 'leaseCheckpoint':
        CheckpointLeases.encode(message.body.leaseCheckpoint, writer.uint32(74).fork()).join();
        break;
      case 'putWithTtl':
        PutWithTtl.encode(message.body.putWithTtl, writer.uint32(82).fork()).join();
        break;
      case 'openSession':
        OpenSession.encode(message.body.openSession, writer.uint32(90).fork()).join();
        break;
      case 'closeSession':
        CloseSession.encode(message.body.closeSession, writer.uint32(98).fork()).join();
        break;
      case 'advanceSessionClock':
        AdvanceSessionClock.encode(message.body.advanceSessionClock, writer.uint32(106).fork()).join();
        break;
      case 'writeBatch':
        WriteBatch.encode(message.body.writeBatch, writer.uint32(114).fork()).join();
        break;
      case 'authChange':
        AuthChange.encode(message.body.authChange, writer.uint32(122).fork()).join();
        break;
      case 'putMany':
        PutManyRequest.encode(message.body.putMany, writer.uint32(130).fork()).join();
        break;
      case 'raiseVersion':
        RaiseVersion.encode(message.body.raiseVersion, writer.uint32(138).fork()).join();
        break;
      case 'expireLeases':
        ExpireLeases.encode(message.body.expireLeases, writer.uint32(146).fork()).join();
        break;
      case 'switchNilext':
        SwitchNilext.encode(message.body.switchNilext, writer.uint32(154).fork()).join();
        break;
      case 'alarm':
        AlarmRequest.encode(message.body.alarm, writer.uint32(162).fork()).join();
        break;
      case 'markTimes':
        MarkTimes.encode(message.body.markTimes, writer.uint32(242).fork()).join();
        break;
      case 'startTerm':
        TermStart.encode(message.body.startTerm, writer.uint32(250).fork()).join();
        break;
      case 'reportStale':
        StaleReport.encode(message.body.reportStale, writer.uint32(258).fork()).join();
        break;
      case 'quotaChange':
        QuotaChange.encode(message.body.quotaChange, writer.uint32(266).fork()).join();
        break;
    }
    if (message.session !== undefined) SessionStamp.encode(message.session, writer.uint32(170).fork()).join();
    if (message.author !== undefined) Author.encode(message.author, writer.uint32(178).fork()).join();
    if (message.byMember) writer.uint32(184).bool(message.byMember);
    if (message.dateMs !== undefined) writer.uint32(192).uint64(message.dateMs);
    if (message.timestampMs !== undefined) writer.uint32(200).uint64(message.timestampMs);
    if (message.clockStepMs !== undefined) writer.uint32(208).int64(message.clockStepMs);
    if (message.isFirstTimestamp !== undefined) writer.uint32(216).bool(message.isFirstTimestamp);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Command = { requestId: undefined, body: undefined, session: undefined, author: undefined, byMember: false, dateMs: undefined, timestampMs: undefined, clockStepMs: undefined, isFirstTimestamp: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.requestId = RequestId.decode(reader, reader.uint32());
          break;
        case 18:
          message.body = { $case: 'put', put: PutRequest.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.body = { $case: 'deleteRange', deleteRange: DeleteRangeRequest.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.body = { $case: 'txn', txn: TxnRequest.decode(reader, reader.uint32()) };
          break;
        case 42:
          message.body = { $case: 'compaction', compaction: CompactionRequest.decode(reader, reader.uint32()) };
          break;
        case 50:
          message.body = { $case: 'publishMember', publishMember: PublishMember.decode(reader, reader.uint32()) };
          break;
        case 58:
          message.body = { $case: 'leaseGrant', leaseGrant: LeaseGrantRequest.decode(reader, reader.uint32()) };
          break;
        case 66:
          message.body = { $case: 'leaseRevoke', leaseRevoke: RevokeLease.decode(reader, reader.uint32()) };
          break;
        case 74:
          message.body = { $case: 'leaseCheckpoint', leaseCheckpoint: CheckpointLeases.decode(reader, reader.uint32()) };
          break;
        case 82:
          message.body = { $case: 'putWithTtl', putWithTtl: PutWithTtl.decode(reader, reader.uint32()) };
          break;
        case 90:
          message.body = { $case: 'openSession', openSession: OpenSession.decode(reader, reader.uint32()) };
          break;
        case 98:
          message.body = { $case: 'closeSession', closeSession: CloseSession.decode(reader, reader.uint32()) };
          break;
        case 106:
          message.body = { $case: 'advanceSessionClock', advanceSessionClock: AdvanceSessionClock.decode(reader, reader.uint32()) };
          break;
        case 114:
          message.body = { $case: 'writeBatch', writeBatch: WriteBatch.decode(reader, reader.uint32()) };
          break;
        case 122:
          message.body = { $case: 'authChange', authChange: AuthChange.decode(reader, reader.uint32()) };
          break;
        case 130:
          message.body = { $case: 'putMany', putMany: PutManyRequest.decode(reader, reader.uint32()) };
          break;
        case 138:
          message.body = { $case: 'raiseVersion', raiseVersion: RaiseVersion.decode(reader, reader.uint32()) };
          break;
        case 146:
          message.body = { $case: 'expireLeases', expireLeases: ExpireLeases.decode(reader, reader.uint32()) };
          break;
        case 154:
          message.body = { $case: 'switchNilext', switchNilext: SwitchNilext.decode(reader, reader.uint32()) };
          break;
        case 162:
          message.body = { $case: 'alarm', alarm: AlarmRequest.decode(reader, reader.uint32()) };
          break;
        case 242:
          message.body = { $case: 'markTimes', markTimes: MarkTimes.decode(reader, reader.uint32()) };
          break;
        case 250:
          message.body = { $case: 'startTerm', startTerm: TermStart.decode(reader, reader.uint32()) };
          break;
        case 258:
          message.body = { $case: 'reportStale', reportStale: StaleReport.decode(reader, reader.uint32()) };
          break;
        case 266:
          message.body = { $case: 'quotaChange', quotaChange: QuotaChange.decode(reader, reader.uint32()) };
          break;
        case 170:
          message.session = SessionStamp.decode(reader, reader.uint32());
          break;
        case 178:
          message.author = Author.decode(reader, reader.uint32());
          break;
        case 184:
          message.byMember = reader.bool();
          break;
        case 192:
          message.dateMs = reader.uint64Number();
          break;
        case 200:
          message.timestampMs = reader.uint64Number();
          break;
        case 208:
          message.clockStepMs = reader.int64Number();
          break;
        case 216:
          message.isFirstTimestamp = reader.bool();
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
      requestId: ifPresent(base.requestId, RequestId.create),
      body: createCase(base.body, { put: PutRequest.create, deleteRange: DeleteRangeRequest.create, txn: TxnRequest.create, compaction: CompactionRequest.create, publishMember: PublishMember.create, leaseGrant: LeaseGrantRequest.create, leaseRevoke: RevokeLease.create, leaseCheckpoint: CheckpointLeases.create, putWithTtl: PutWithTtl.create, openSession: OpenSession.create, closeSession: CloseSession.create, advanceSessionClock: AdvanceSessionClock.create, writeBatch: WriteBatch.create, authChange: AuthChange.create, putMany: PutManyRequest.create, raiseVersion: RaiseVersion.create, expireLeases: ExpireLeases.create, switchNilext: SwitchNilext.create, alarm: AlarmRequest.create, markTimes: MarkTimes.create, startTerm: TermStart.create, reportStale: StaleReport.create, quotaChange: QuotaChange.create }),
      session: ifPresent(base.session, SessionStamp.create),
      author: ifPresent(base.author, Author.create),
      byMember: base.byMember ?? false,
      dateMs: base.dateMs ?? undefined,
      timestampMs: base.timestampMs ?? undefined,
      clockStepMs: base.clockStepMs ?? undefined,
      isFirstTimestamp: base.isFirstTimestamp ?? undefined,
    };
  },
};

/** The user in whose name a command is executed. Every member checks the user's permissions when it applies the command. */
export type Author = {
  user: string;
  /** The revision of users and roles when the user logged in. */
  revision: number;
};

export const Author: MessageCodec<Author> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.user !== '') writer.uint32(10).string(message.user);
    if (message.revision !== 0) writer.uint32(16).uint64(message.revision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Author = { user: '', revision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.user = reader.string();
          break;
        case 16:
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
      user: base.user ?? '',
      revision: base.revision ?? 0,
    };
  },
};

/** A change of users, roles or permissions. Passwords are always hashed before this. */
export type AuthChange = {
  change:
    | { $case: 'enable'; enable: AuthEnableRequest }
    | { $case: 'disable'; disable: AuthDisableRequest }
    | { $case: 'userAdd'; userAdd: AuthUserAddRequest }
    | { $case: 'userDelete'; userDelete: AuthUserDeleteRequest }
    | { $case: 'userChangePassword'; userChangePassword: AuthUserChangePasswordRequest }
    | { $case: 'userGrantRole'; userGrantRole: AuthUserGrantRoleRequest }
    | { $case: 'userRevokeRole'; userRevokeRole: AuthUserRevokeRoleRequest }
    | { $case: 'roleAdd'; roleAdd: AuthRoleAddRequest }
    | { $case: 'roleDelete'; roleDelete: AuthRoleDeleteRequest }
    | { $case: 'roleGrantPermission'; roleGrantPermission: AuthRoleGrantPermissionRequest }
    | { $case: 'roleRevokePermission'; roleRevokePermission: AuthRoleRevokePermissionRequest }
    /** The key with which members sign tokens. It has no effect if there is one already. */
    | { $case: 'tokenKey'; tokenKey: Uint8Array }
    | undefined;
};

export const AuthChange: MessageCodec<AuthChange> = {
  encode(message, writer = new BinaryWriter()) {
    switch (message.change?.$case) {
      case 'enable':
        AuthEnableRequest.encode(message.change.enable, writer.uint32(10).fork()).join();
        break;
      case 'disable':
        AuthDisableRequest.encode(message.change.disable, writer.uint32(18).fork()).join();
        break;
      case 'userAdd':
        AuthUserAddRequest.encode(message.change.userAdd, writer.uint32(26).fork()).join();
        break;
      case 'userDelete':
        AuthUserDeleteRequest.encode(message.change.userDelete, writer.uint32(34).fork()).join();
        break;
      case 'userChangePassword':
        AuthUserChangePasswordRequest.encode(message.change.userChangePassword, writer.uint32(42).fork()).join();
        break;
      case 'userGrantRole':
        AuthUserGrantRoleRequest.encode(message.change.userGrantRole, writer.uint32(50).fork()).join();
        break;
      case 'userRevokeRole':
        AuthUserRevokeRoleRequest.encode(message.change.userRevokeRole, writer.uint32(58).fork()).join();
        break;
      case 'roleAdd':
        AuthRoleAddRequest.encode(message.change.roleAdd, writer.uint32(66).fork()).join();
        break;
      case 'roleDelete':
        AuthRoleDeleteRequest.encode(message.change.roleDelete, writer.uint32(74).fork()).join();
        break;
      case 'roleGrantPermission':
        AuthRoleGrantPermissionRequest.encode(message.change.roleGrantPermission, writer.uint32(82).fork()).join();
        break;
      case 'roleRevokePermission':
        AuthRoleRevokePermissionRequest.encode(message.change.roleRevokePermission, writer.uint32(90).fork()).join();
        break;
      case 'tokenKey':
        writer.uint32(98).bytes(message.change.tokenKey);
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthChange = { change: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.change = { $case: 'enable', enable: AuthEnableRequest.decode(reader, reader.uint32()) };
          break;
        case 18:
          message.change = { $case: 'disable', disable: AuthDisableRequest.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.change = { $case: 'userAdd', userAdd: AuthUserAddRequest.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.change = { $case: 'userDelete', userDelete: AuthUserDeleteRequest.decode(reader, reader.uint32()) };
          break;
        case 42:
          message.change = { $case: 'userChangePassword', userChangePassword: AuthUserChangePasswordRequest.decode(reader, reader.uint32()) };
          break;
        case 50:
          message.change = { $case: 'userGrantRole', userGrantRole: AuthUserGrantRoleRequest.decode(reader, reader.uint32()) };
          break;
        case 58:
          message.change = { $case: 'userRevokeRole', userRevokeRole: AuthUserRevokeRoleRequest.decode(reader, reader.uint32()) };
          break;
        case 66:
          message.change = { $case: 'roleAdd', roleAdd: AuthRoleAddRequest.decode(reader, reader.uint32()) };
          break;
        case 74:
          message.change = { $case: 'roleDelete', roleDelete: AuthRoleDeleteRequest.decode(reader, reader.uint32()) };
          break;
        case 82:
          message.change = { $case: 'roleGrantPermission', roleGrantPermission: AuthRoleGrantPermissionRequest.decode(reader, reader.uint32()) };
          break;
        case 90:
          message.change = { $case: 'roleRevokePermission', roleRevokePermission: AuthRoleRevokePermissionRequest.decode(reader, reader.uint32()) };
          break;
        case 98:
          message.change = { $case: 'tokenKey', tokenKey: reader.bytes() };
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
      change: createCase(base.change, { enable: AuthEnableRequest.create, disable: AuthDisableRequest.create, userAdd: AuthUserAddRequest.create, userDelete: AuthUserDeleteRequest.create, userChangePassword: AuthUserChangePasswordRequest.create, userGrantRole: AuthUserGrantRoleRequest.create, userRevokeRole: AuthUserRevokeRoleRequest.create, roleAdd: AuthRoleAddRequest.create, roleDelete: AuthRoleDeleteRequest.create, roleGrantPermission: AuthRoleGrantPermissionRequest.create, roleRevokePermission: AuthRoleRevokePermissionRequest.create }),
    };
  },
};

/** Identifies a command, so that the member that proposed it can answer its client. */
export type RequestId = {
  member: bigint;
  /** Unique among the commands that this member has proposed since it started. */
  sequence: number;
};

export const RequestId: MessageCodec<RequestId> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.member !== 0n) writer.uint32(9).fixed64(message.member);
    if (message.sequence !== 0) writer.uint32(16).uint64(message.sequence);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RequestId = { member: 0n, sequence: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.member = reader.fixed64();
          break;
        case 16:
          message.sequence = reader.uint64Number();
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
      member: ifPresent(base.member, BigInt) ?? 0n,
      sequence: base.sequence ?? 0,
    };
  },
};

/** A member publishes its name and its client URLs. */
export type PublishMember = {
  memberId: bigint;
  name: string;
  clientUrls: string[];
};

export const PublishMember: MessageCodec<PublishMember> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.memberId !== 0n) writer.uint32(9).fixed64(message.memberId);
    if (message.name !== '') writer.uint32(18).string(message.name);
    for (const each of message.clientUrls) writer.uint32(26).string(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PublishMember = { memberId: 0n, name: '', clientUrls: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.memberId = reader.fixed64();
          break;
        case 18:
          message.name = reader.string();
          break;
        case 26:
          message.clientUrls.push(reader.string());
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
      name: base.name ?? '',
      clientUrls: base.clientUrls?.slice() ?? [],
    };
  },
};

/** Raises the cluster version. The leader proposes it when every member understands that version. */
export type RaiseVersion = {
  version: number;
  /** Whether the cluster takes nilext writes. It counts only in the first raise, before which each member's option says so. */
  isNilext: boolean;
  /** Set when an empty cluster is bootstrapped: it compacts old history unless an option says otherwise. */
  hasDefaultRetention?: boolean | undefined;
  /** Set if the cluster has no history id yet. The version may then be the one that it has already. */
  historyStart?: HistoryStart | undefined;
};

export const RaiseVersion: MessageCodec<RaiseVersion> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.version !== 0) writer.uint32(8).uint32(message.version);
    if (message.isNilext) writer.uint32(16).bool(message.isNilext);
    if (message.hasDefaultRetention !== undefined) writer.uint32(24).bool(message.hasDefaultRetention);
    if (message.historyStart !== undefined) HistoryStart.encode(message.historyStart, writer.uint32(34).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RaiseVersion = { version: 0, isNilext: false, hasDefaultRetention: undefined, historyStart: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.version = reader.uint32();
          break;
        case 16:
          message.isNilext = reader.bool();
          break;
        case 24:
          message.hasDefaultRetention = reader.bool();
          break;
        case 34:
          message.historyStart = HistoryStart.decode(reader, reader.uint32());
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
      version: base.version ?? 0,
      isNilext: base.isNilext ?? false,
      hasDefaultRetention: base.hasDefaultRetention ?? undefined,
      historyStart: ifPresent(base.historyStart, HistoryStart.create),
    };
  },
};

/** Gives a history its id. A restored or recovered cluster inherits that of its source, which does not count for it. */
export type HistoryStart = {
  /** Random, and not 0. */
  id: bigint;
  clusterId: bigint;
  /** The log index of the entry that has this command. */
  index: number;
};

export const HistoryStart: MessageCodec<HistoryStart> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    if (message.clusterId !== 0n) writer.uint32(17).fixed64(message.clusterId);
    if (message.index !== 0) writer.uint32(24).uint64(message.index);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HistoryStart = { id: 0n, clusterId: 0n, index: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
          break;
        case 17:
          message.clusterId = reader.fixed64();
          break;
        case 24:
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
      id: ifPresent(base.id, BigInt) ?? 0n,
      clusterId: ifPresent(base.clusterId, BigInt) ?? 0n,
      index: base.index ?? 0,
    };
  },
};

/** The first entry of a leader's term. Copies of a cluster elect leaders with the same terms, but never with the same ids. */
export type TermStart = {
  /** Random, and not 0. */
  id: bigint;
  term: number;
  /** The log index of the entry that has this command. */
  index: number;
  /** The revision before the term. The state machine adds it, so a command has none. */
  revision?: number | undefined;
};

export const TermStart: MessageCodec<TermStart> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    if (message.term !== 0) writer.uint32(16).uint64(message.term);
    if (message.index !== 0) writer.uint32(24).uint64(message.index);
    if (message.revision !== undefined) writer.uint32(32).uint64(message.revision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TermStart = { id: 0n, term: 0, index: 0, revision: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
          break;
        case 16:
          message.term = reader.uint64Number();
          break;
        case 24:
          message.index = reader.uint64Number();
          break;
        case 32:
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
      term: base.term ?? 0,
      index: base.index ?? 0,
      revision: base.revision ?? undefined,
    };
  },
};

/** The latest terms of a log, the oldest first. */
export type Lineage = {
  starts: TermStart[];
  /** Whether the log may have earlier starts than these. */
  isPartial: boolean;
};

export const Lineage: MessageCodec<Lineage> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.starts) TermStart.encode(each, writer.uint32(10).fork()).join();
    if (message.isPartial) writer.uint32(16).bool(message.isPartial);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Lineage = { starts: [], isPartial: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.starts.push(TermStart.decode(reader, reader.uint32()));
          break;
        case 16:
          message.isPartial = reader.bool();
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
      starts: base.starts?.map(TermStart.create) ?? [],
      isPartial: base.isPartial ?? false,
    };
  },
};

/** Proof that the cluster lacks acknowledged writes. It raises the alarm STALE, unless the cluster has had this report before. */
export type StaleReport = {
  /** The same for every report of the same data. */
  id: string;
  /** The member that has those writes, or 0 if a backup has them. */
  memberId: bigint;
  /** For people: what each side has. */
  description: string;
};

export const StaleReport: MessageCodec<StaleReport> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== '') writer.uint32(10).string(message.id);
    if (message.memberId !== 0n) writer.uint32(17).fixed64(message.memberId);
    if (message.description !== '') writer.uint32(26).string(message.description);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: StaleReport = { id: '', memberId: 0n, description: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.id = reader.string();
          break;
        case 17:
          message.memberId = reader.fixed64();
          break;
        case 26:
          message.description = reader.string();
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
      id: base.id ?? '',
      memberId: ifPresent(base.memberId, BigInt) ?? 0n,
      description: base.description ?? '',
    };
  },
};

export type StaleReports = {
  reports: StaleReport[];
};

export const StaleReports: MessageCodec<StaleReports> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.reports) StaleReport.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: StaleReports = { reports: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.reports.push(StaleReport.decode(reader, reader.uint32()));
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
      reports: base.reports?.map(StaleReport.create) ?? [],
    };
  },
};

/** Says when revisions were the latest, the oldest first. Only a leader appends it, after revisions that have no mark yet. */
export type MarkTimes = {
  marks: TimeMark[];
};

export const MarkTimes: MessageCodec<MarkTimes> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.marks) TimeMark.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: MarkTimes = { marks: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.marks.push(TimeMark.decode(reader, reader.uint32()));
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
      marks: base.marks?.map(TimeMark.create) ?? [],
    };
  },
};

/** At this time, this revision was the latest. */
export type TimeMark = {
  revision: number;
  /** Milliseconds since 1970, by the median of the voters' clocks. */
  dateMs: number;
};

export const TimeMark: MessageCodec<TimeMark> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.revision !== 0) writer.uint32(8).uint64(message.revision);
    if (message.dateMs !== 0) writer.uint32(16).uint64(message.dateMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TimeMark = { revision: 0, dateMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.revision = reader.uint64Number();
          break;
        case 16:
          message.dateMs = reader.uint64Number();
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
      dateMs: base.dateMs ?? 0,
    };
  },
};

/** Turns nilext writes on or off. Only a leader appends it, after the writes that it has recovered. */
export type SwitchNilext = {
  isOn: boolean;
};

export const SwitchNilext: MessageCodec<SwitchNilext> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.isOn) writer.uint32(8).bool(message.isOn);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SwitchNilext = { isOn: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.isOn = reader.bool();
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
      isOn: base.isOn ?? false,
    };
  },
};

/** Ends a lease and deletes its keys, in one revision. */
export type RevokeLease = {
  id: bigint;
  /**
   * The term of the leader that found the lease expired. The command has no effect if the entry has another term. 0 if
   * a client revoked the lease.
   */
  expiredInTerm: number;
};

export const RevokeLease: MessageCodec<RevokeLease> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).int64(message.id);
    if (message.expiredInTerm !== 0) writer.uint32(16).uint64(message.expiredInTerm);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RevokeLease = { id: 0n, expiredInTerm: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.int64();
          break;
        case 16:
          message.expiredInTerm = reader.uint64Number();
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
      expiredInTerm: base.expiredInTerm ?? 0,
    };
  },
};

/** Ends leases in this order, each in a revision of its own like a RevokeLease. Skips those that do not exist. */
export type ExpireLeases = {
  /** The term of the leader that found them expired. The command has no effect if the entry has another term. */
  term: number;
  ids: bigint[];
};

export const ExpireLeases: MessageCodec<ExpireLeases> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.term !== 0) writer.uint32(8).uint64(message.term);
    if (message.ids.length > 0) {
      writer.uint32(18).fork();
      for (const each of message.ids) writer.int64(each);
      writer.join();
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ExpireLeases = { term: 0, ids: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.term = reader.uint64Number();
          break;
        case 16:
          message.ids.push(reader.int64());
          break;
        case 18:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.ids.push(reader.int64());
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
      ids: base.ids?.map(BigInt) ?? [],
    };
  },
};

/** The remaining times of leases, so that a new leader need not give them their full TTL. */
export type CheckpointLeases = {
  /** The term of the leader that measured the times. The command has no effect if the entry has another term. */
  term: number;
  leases: RemainingTime[];
};

export const CheckpointLeases: MessageCodec<CheckpointLeases> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.term !== 0) writer.uint32(8).uint64(message.term);
    for (const each of message.leases) RemainingTime.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CheckpointLeases = { term: 0, leases: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.term = reader.uint64Number();
          break;
        case 18:
          message.leases.push(RemainingTime.decode(reader, reader.uint32()));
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
      leases: base.leases?.map(RemainingTime.create) ?? [],
    };
  },
};

export type RemainingTime = {
  id: bigint;
  /** In milliseconds; at most the TTL. */
  remainingMs: number;
};

export const RemainingTime: MessageCodec<RemainingTime> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(8).int64(message.id);
    if (message.remainingMs !== 0) writer.uint32(16).uint64(message.remainingMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RemainingTime = { id: 0n, remainingMs: 0 };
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

/** Grants the lease in the put, and puts the key. */
export type PutWithTtl = {
  put: PutRequest | undefined;
  /** In seconds, already raised to the minimum. */
  ttl: number;
};

export const PutWithTtl: MessageCodec<PutWithTtl> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.put !== undefined) PutRequest.encode(message.put, writer.uint32(10).fork()).join();
    if (message.ttl !== 0) writer.uint32(16).int64(message.ttl);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PutWithTtl = { put: undefined, ttl: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.put = PutRequest.decode(reader, reader.uint32());
          break;
        case 16:
          message.ttl = reader.int64Number();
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
      put: ifPresent(base.put, PutRequest.create),
      ttl: base.ttl ?? 0,
    };
  },
};

/** The place of a write among those of its client, by which a repeated write is recognized (dissertation, section 6.3). */
export type SessionStamp = {
  session: bigint;
  /** Counts the writes of the session, from 1. */
  sequence: number;
  /** The client has the answers to all earlier writes, or has given them up. */
  firstIncomplete: number;
  /**
   * A random number that the client has chosen for this write, and repeats with it. Another number with the same sequence
   * shows that two clients use the session.
   */
  nonce: number;
  /** The write is refused unless each of these was executed, or is below the session's `first_incomplete`. */
  predecessors?: Predecessors | undefined;
};

export const SessionStamp: MessageCodec<SessionStamp> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.session !== 0n) writer.uint32(9).fixed64(message.session);
    if (message.sequence !== 0) writer.uint32(16).uint64(message.sequence);
    if (message.firstIncomplete !== 0) writer.uint32(24).uint64(message.firstIncomplete);
    if (message.nonce !== 0) writer.uint32(32).uint32(message.nonce);
    if (message.predecessors !== undefined) Predecessors.encode(message.predecessors, writer.uint32(42).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SessionStamp = { session: 0n, sequence: 0, firstIncomplete: 0, nonce: 0, predecessors: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.session = reader.fixed64();
          break;
        case 16:
          message.sequence = reader.uint64Number();
          break;
        case 24:
          message.firstIncomplete = reader.uint64Number();
          break;
        case 32:
          message.nonce = reader.uint32();
          break;
        case 42:
          message.predecessors = Predecessors.decode(reader, reader.uint32());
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
      session: ifPresent(base.session, BigInt) ?? 0n,
      sequence: base.sequence ?? 0,
      firstIncomplete: base.firstIncomplete ?? 0,
      nonce: base.nonce ?? 0,
      predecessors: ifPresent(base.predecessors, Predecessors.create),
    };
  },
};

/** Begins a client's session. The proposing member has chosen the id. */
export type OpenSession = {
  id: bigint;
  /** The session ends when it was not used for this time, in milliseconds. */
  idleMs: number;
};

export const OpenSession: MessageCodec<OpenSession> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    if (message.idleMs !== 0) writer.uint32(16).uint64(message.idleMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: OpenSession = { id: 0n, idleMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
          break;
        case 16:
          message.idleMs = reader.uint64Number();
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
      idleMs: base.idleMs ?? 0,
    };
  },
};

export type CloseSession = {
  id: bigint;
};

export const CloseSession: MessageCodec<CloseSession> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CloseSession = { id: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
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

/** The time by which idle sessions end. The leader measures it. */
export type AdvanceSessionClock = {
  /** The term of that leader. The command has no effect if the entry has another term. */
  term: number;
  /** Milliseconds that all leaders have measured together. */
  toMs: number;
};

export const AdvanceSessionClock: MessageCodec<AdvanceSessionClock> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.term !== 0) writer.uint32(8).uint64(message.term);
    if (message.toMs !== 0) writer.uint32(16).uint64(message.toMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AdvanceSessionClock = { term: 0, toMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.term = reader.uint64Number();
          break;
        case 16:
          message.toMs = reader.uint64Number();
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
      toMs: base.toMs ?? 0,
    };
  },
};

/** Sets or removes the quota of a prefix. Unless it removes, it also takes a step of the quota's first count. */
export type QuotaChange = {
  prefix: Uint8Array;
  /** Absent if there is no such limit. */
  maxBytes?: number | undefined;
  maxKeys?: number | undefined;
  removes: boolean;
  /** The limits stay as they are. The leader proposes this until the first count has ended. */
  onlyCounts: boolean;
};

export const QuotaChange: MessageCodec<QuotaChange> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.prefix.length > 0) writer.uint32(10).bytes(message.prefix);
    if (message.maxBytes !== undefined) writer.uint32(16).uint64(message.maxBytes);
    if (message.maxKeys !== undefined) writer.uint32(24).uint64(message.maxKeys);
    if (message.removes) writer.uint32(32).bool(message.removes);
    if (message.onlyCounts) writer.uint32(40).bool(message.onlyCounts);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: QuotaChange = { prefix: noBytes, maxBytes: undefined, maxKeys: undefined, removes: false, onlyCounts: false };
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
          message.removes = reader.bool();
          break;
        case 40:
          message.onlyCounts = reader.bool();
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
      removes: base.removes ?? false,
      onlyCounts: base.onlyCounts ?? false,
    };
  },
};

/** Writes of one or several clients. Each is executed by itself, in this order, as if it had an entry of its own. */
export type WriteBatch = {
  writes: BatchedWrite[];
  /** The clients know already that these writes are durable. So they are executed even if the space is used up. */
  isAcknowledged: boolean;
};

export const WriteBatch: MessageCodec<WriteBatch> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.writes) BatchedWrite.encode(each, writer.uint32(10).fork()).join();
    if (message.isAcknowledged) writer.uint32(16).bool(message.isAcknowledged);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: WriteBatch = { writes: [], isAcknowledged: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.writes.push(BatchedWrite.decode(reader, reader.uint32()));
          break;
        case 16:
          message.isAcknowledged = reader.bool();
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
      writes: base.writes?.map(BatchedWrite.create) ?? [],
      isAcknowledged: base.isAcknowledged ?? false,
    };
  },
};

export type BatchedWrite = {
  session: SessionStamp | undefined;
  operation:
    | { $case: 'put'; put: PutRequest }
    | { $case: 'deleteRange'; deleteRange: DeleteRangeRequest }
    | { $case: 'txn'; txn: TxnRequest }
    | undefined;
  author: Author | undefined;
};

export const BatchedWrite: MessageCodec<BatchedWrite> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.session !== undefined) SessionStamp.encode(message.session, writer.uint32(10).fork()).join();
    switch (message.operation?.$case) {
      case 'put':
        PutRequest.encode(message.operation.put, writer.uint32(18).fork()).join();
        break;
      case 'deleteRange':
        DeleteRangeRequest.encode(message.operation.deleteRange, writer.uint32(26).fork()).join();
        break;
      case 'txn':
        TxnRequest.encode(message.operation.txn, writer.uint32(34).fork()).join();
        break;
    }
    if (message.author !== undefined) Author.encode(message.author, writer.uint32(42).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: BatchedWrite = { session: undefined, operation: undefined, author: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.session = SessionStamp.decode(reader, reader.uint32());
          break;
        case 18:
          message.operation = { $case: 'put', put: PutRequest.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.operation = { $case: 'deleteRange', deleteRange: DeleteRangeRequest.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.operation = { $case: 'txn', txn: TxnRequest.decode(reader, reader.uint32()) };
          break;
        case 42:
          message.author = Author.decode(reader, reader.uint32());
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
      session: ifPresent(base.session, SessionStamp.create),
      operation: createCase(base.operation, { put: PutRequest.create, deleteRange: DeleteRangeRequest.create, txn: TxnRequest.create }),
      author: ifPresent(base.author, Author.create),
    };
  },
};

/**
 * A write that is durable, but has no place in the log yet. Members keep it in their durability logs, which releases
 * share, so never reuse a number here, either.
 */
export type DurableWrite = {
  /** A put or a deletion of one key, in a session. */
  write: BatchedWrite | undefined;
  /** Microseconds since 1970 on the client's clock, and greater than in the client's earlier writes. */
  timestamp: number;
};

export const DurableWrite: MessageCodec<DurableWrite> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.write !== undefined) BatchedWrite.encode(message.write, writer.uint32(10).fork()).join();
    if (message.timestamp !== 0) writer.uint32(16).uint64(message.timestamp);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DurableWrite = { write: undefined, timestamp: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.write = BatchedWrite.decode(reader, reader.uint32());
          break;
        case 16:
          message.timestamp = reader.uint64Number();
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
      write: ifPresent(base.write, BatchedWrite.create),
      timestamp: base.timestamp ?? 0,
    };
  },
};

export type DurableWrites = {
  writes: DurableWrite[];
};

export const DurableWrites: MessageCodec<DurableWrites> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.writes) DurableWrite.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DurableWrites = { writes: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.writes.push(DurableWrite.decode(reader, reader.uint32()));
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
    };
  },
};
