// Code generated from quorate/state/v1/session.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec, createCase, ifPresent } from '../../../../wire/message-codec.ts';
import { CompactionResponse, DeleteRangeResponse, PutResponse, TxnResponse } from '../../../etcdserverpb/kv.ts';
import { LeaseGrantResponse, LeaseRevokeResponse } from '../../../etcdserverpb/lease.ts';
import { AlarmResponse } from '../../../etcdserverpb/maintenance.ts';

/** One client's session. */
export type SessionState = {
  idleMs: number;
  /** When the session was last used, on the clock of the sessions. Absent if that was after the clock's last step. */
  usedMs?: number | undefined;
  firstIncomplete: number;
  answers: KeptAnswer[];
};

export const SessionState: MessageCodec<SessionState> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.idleMs !== 0) writer.uint32(8).uint64(message.idleMs);
    if (message.usedMs !== undefined) writer.uint32(16).uint64(message.usedMs);
    if (message.firstIncomplete !== 0) writer.uint32(24).uint64(message.firstIncomplete);
    for (const each of message.answers) KeptAnswer.encode(each, writer.uint32(34).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SessionState = { idleMs: 0, usedMs: undefined, firstIncomplete: 0, answers: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.idleMs = reader.uint64Number();
          break;
        case 16:
          message.usedMs = reader.uint64Number();
          break;
        case 24:
          message.firstIncomplete = reader.uint64Number();
          break;
        case 34:
          message.answers.push(KeptAnswer.decode(reader, reader.uint32()));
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
      idleMs: base.idleMs ?? 0,
      usedMs: base.usedMs ?? undefined,
      firstIncomplete: base.firstIncomplete ?? 0,
      answers: base.answers?.map(KeptAnswer.create) ?? [],
    };
  },
};

/** The first answer to a write, for when the client repeats the write. It has no outcome if it was too large to be kept. */
export type KeptAnswer = {
  sequence: number;
  nonce: number;
  /** The memory for the data in the answer. It counts towards a limit that must be the same on every member. */
  dataBytes: number;
  outcome:
    | { $case: 'put'; put: PutResponse }
    | { $case: 'deleteRange'; deleteRange: DeleteRangeResponse }
    | { $case: 'txn'; txn: TxnResponse }
    | { $case: 'compaction'; compaction: CompactionResponse }
    | { $case: 'leaseGrant'; leaseGrant: LeaseGrantResponse }
    | { $case: 'leaseRevoke'; leaseRevoke: LeaseRevokeResponse }
    | { $case: 'putWithTtl'; putWithTtl: GrantedPut }
    | { $case: 'alarm'; alarm: AlarmResponse }
    /** The code of the error with which the write was refused. */
    | { $case: 'refusal'; refusal: string }
    /** Users, roles or permissions were changed. Always true. */
    | { $case: 'authChange'; authChange: boolean }
    /** The write was refused with `quota-exceeded`, because of the quota of this prefix. */
    | { $case: 'exceededQuota'; exceededQuota: Uint8Array }
    /** A quota was set or removed. The value says whether it existed before. */
    | { $case: 'quotaChange'; quotaChange: boolean }
    | undefined;
};

export const KeptAnswer: MessageCodec<KeptAnswer> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.sequence !== 0) writer.uint32(8).uint64(message.sequence);
    if (message.nonce !== 0) writer.uint32(16).uint32(message.nonce);
    if (message.dataBytes !== 0) writer.uint32(96).uint32(message.dataBytes);
    switch (message.outcome?.$case) {
      case 'put':
        PutResponse.encode(message.outcome.put, writer.uint32(26).fork()).join();
        break;
      case 'deleteRange':
        DeleteRangeResponse.encode(message.outcome.deleteRange, writer.uint32(34).fork()).join();
        break;
      case 'txn':
        TxnResponse.encode(message.outcome.txn, writer.uint32(42).fork()).join();
        break;
      case 'compaction':
        CompactionResponse.encode(message.outcome.compaction, writer.uint32(50).fork()).join();
        break;
      case 'leaseGrant':
        LeaseGrantResponse.encode(message.outcome.leaseGrant, writer.uint32(58).fork()).join();
        break;
      case 'leaseRevoke':
        LeaseRevokeResponse.encode(message.outcome.leaseRevoke, writer.uint32(66).fork()).join();
        break;
      case 'putWithTtl':
        GrantedPut.encode(message.outcome.putWithTtl, writer.uint32(74).fork()).join();
        break;
      case 'alarm':
        AlarmResponse.encode(message.outcome.alarm, writer.uint32(82).fork()).join();
        break;
      case 'refusal':
        writer.uint32(90).string(message.outcome.refusal);
        break;
      case 'authChange':
        writer.uint32(104).bool(message.outcome.authChange);
        break;
      case 'exceededQuota':
        writer.uint32(114).bytes(message.outcome.exceededQuota);
        break;
      case 'quotaChange':
        writer.uint32(120).bool(message.outcome.quotaChange);
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: KeptAnswer = { sequence: 0, nonce: 0, dataBytes: 0, outcome: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.sequence = reader.uint64Number();
          break;
        case 16:
          message.nonce = reader.uint32();
          break;
        case 96:
          message.dataBytes = reader.uint32();
          break;
        case 26:
          message.outcome = { $case: 'put', put: PutResponse.decode(reader, reader.uint32()) };
          break;
        case 34:
          message.outcome = { $case: 'deleteRange', deleteRange: DeleteRangeResponse.decode(reader, reader.uint32()) };
          break;
        case 42:
          message.outcome = { $case: 'txn', txn: TxnResponse.decode(reader, reader.uint32()) };
          break;
        case 50:
          message.outcome = { $case: 'compaction', compaction: CompactionResponse.decode(reader, reader.uint32()) };
          break;
        case 58:
          message.outcome = { $case: 'leaseGrant', leaseGrant: LeaseGrantResponse.decode(reader, reader.uint32()) };
          break;
        case 66:
          message.outcome = { $case: 'leaseRevoke', leaseRevoke: LeaseRevokeResponse.decode(reader, reader.uint32()) };
          break;
        case 74:
          message.outcome = { $case: 'putWithTtl', putWithTtl: GrantedPut.decode(reader, reader.uint32()) };
          break;
        case 82:
          message.outcome = { $case: 'alarm', alarm: AlarmResponse.decode(reader, reader.uint32()) };
          break;
        case 90:
          message.outcome = { $case: 'refusal', refusal: reader.string() };
          break;
        case 104:
          message.outcome = { $case: 'authChange', authChange: reader.bool() };
          break;
        case 114:
          message.outcome = { $case: 'exceededQuota', exceededQuota: reader.bytes() };
          break;
        case 120:
          message.outcome = { $case: 'quotaChange', quotaChange: reader.bool() };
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
      sequence: base.sequence ?? 0,
      nonce: base.nonce ?? 0,
      dataBytes: base.dataBytes ?? 0,
      outcome: createCase(base.outcome, { put: PutResponse.create, deleteRange: DeleteRangeResponse.create, txn: TxnResponse.create, compaction: CompactionResponse.create, leaseGrant: LeaseGrantResponse.create, leaseRevoke: LeaseRevokeResponse.create, putWithTtl: GrantedPut.create, alarm: AlarmResponse.create }),
    };
  },
};

export type GrantedPut = {
  put: PutResponse | undefined;
  lease: bigint;
  ttl: number;
};

export const GrantedPut: MessageCodec<GrantedPut> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.put !== undefined) PutResponse.encode(message.put, writer.uint32(10).fork()).join();
    if (message.lease !== 0n) writer.uint32(16).int64(message.lease);
    if (message.ttl !== 0) writer.uint32(24).int64(message.ttl);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: GrantedPut = { put: undefined, lease: 0n, ttl: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.put = PutResponse.decode(reader, reader.uint32());
          break;
        case 16:
          message.lease = reader.int64();
          break;
        case 24:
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
      put: ifPresent(base.put, PutResponse.create),
      lease: ifPresent(base.lease, BigInt) ?? 0n,
      ttl: base.ttl ?? 0,
    };
  },
};
