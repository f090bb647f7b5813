// Code generated from etcdserverpb/header.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../wire/message-codec.ts';

export type ResponseHeader = {
  clusterId: bigint;
  /** The member that answered. */
  memberId: bigint;
  /** The store's revision when the request was executed; 0 where an answer has to do with no revision. */
  revision: number;
  /** The member's Raft term when the request was executed. */
  raftTerm: number;
  /**
   * Quorate's own, and only for calls with the metadata `quorate-history`. It is the random id of the
   * bootstrap, restore or recovery with which the member's history began.
   */
  historyId?: bigint | undefined;
};

export const ResponseHeader: MessageCodec<ResponseHeader> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.clusterId !== 0n) writer.uint32(8).uint64(message.clusterId);
    if (message.memberId !== 0n) writer.uint32(16).uint64(message.memberId);
    if (message.revision !== 0) writer.uint32(24).int64(message.revision);
    if (message.raftTerm !== 0) writer.uint32(32).uint64(message.raftTerm);
    if (message.historyId !== undefined) writer.uint32(8000).uint64(message.historyId);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ResponseHeader = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.clusterId = reader.uint64();
          break;
        case 16:
          message.memberId = reader.uint64();
          break;
        case 24:
          message.revision = reader.int64Number();
          break;
        case 32:
          message.raftTerm = reader.uint64Number();
          break;
        case 8000:
          message.historyId = reader.uint64();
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
      memberId: ifPresent(base.memberId, BigInt) ?? 0n,
      revision: base.revision ?? 0,
      raftTerm: base.raftTerm ?? 0,
      ...(base.historyId !== undefined && { historyId: ifPresent(base.historyId, BigInt) }),
    };
  },
};
