// Code generated from quorate/v1/leadership.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../../wire/message-codec.ts';

export type TransferLeadershipRequest = {
  /** The id of the voter. */
  to: bigint;
};

export const TransferLeadershipRequest: MessageCodec<TransferLeadershipRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.to !== 0n) writer.uint32(8).uint64(message.to);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: TransferLeadershipRequest = { to: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.to = reader.uint64();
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

export const leadershipService = {
  serviceName: 'quorate.v1.Leadership',
  methods: {
    /**
     * Hands leadership over to a voter, and answers when it leads. Any member can be asked: etcd's MoveLeader works only at
     * the leader, which not every client reaches.
     */
    transfer: {
      path: '/quorate.v1.Leadership/Transfer',
      requestStream: false as const,
      responseStream: false as const,
      request: TransferLeadershipRequest,
      response: TransferLeadershipResponse,
    },
  },
};
