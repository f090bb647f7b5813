// Code generated from quorate/v1/fast_writes.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, createCase, ifPresent } from '../../../wire/message-codec.ts';
import { DeleteRangeRequest, PutRequest } from '../../etcdserverpb/kv.ts';

export type DescribeFastWritesRequest = {
};

export const DescribeFastWritesRequest: MessageCodec<DescribeFastWritesRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DescribeFastWritesRequest = {  };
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

export type DescribeFastWritesResponse = {
  /** False if the cluster does not take such writes, or is changing its members. */
  isOffered: boolean;
  /** All voters. The client must send each write to all of them. */
  voters: FastWriteVoter[];
  /** A write is complete when so many voters have acknowledged it in one term, its leader among them. */
  acknowledgements: number;
};

export const DescribeFastWritesResponse: MessageCodec<DescribeFastWritesResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.isOffered) writer.uint32(8).bool(message.isOffered);
    for (const each of message.voters) FastWriteVoter.encode(each, writer.uint32(18).fork()).join();
    if (message.acknowledgements !== 0) writer.uint32(24).uint32(message.acknowledgements);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: DescribeFastWritesResponse = { isOffered: false, voters: [], acknowledgements: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.isOffered = reader.bool();
          break;
        case 18:
          message.voters.push(FastWriteVoter.decode(reader, reader.uint32()));
          break;
        case 24:
          message.acknowledgements = reader.uint32();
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
      isOffered: base.isOffered ?? false,
      voters: base.voters?.map(FastWriteVoter.create) ?? [],
      acknowledgements: base.acknowledgements ?? 0,
    };
  },
};

export type FastWriteVoter = {
  id: bigint;
  clientUrls: string[];
};

export const FastWriteVoter: MessageCodec<FastWriteVoter> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0n) writer.uint32(9).fixed64(message.id);
    for (const each of message.clientUrls) writer.uint32(18).string(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: FastWriteVoter = { id: 0n, clientUrls: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.id = reader.fixed64();
          break;
        case 18:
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
      id: ifPresent(base.id, BigInt) ?? 0n,
      clientUrls: base.clientUrls?.slice() ?? [],
    };
  },
};

export type RecordRequest = {
  /** The ids of the voters to which the client sends these writes. */
  voters: bigint[];
  /** The client's session (sessions.proto), and the lowest number of a write that is not complete there. */
  session: bigint;
  firstIncomplete: number;
  /** At most 4,096. */
  writes: FastWrite[];
};

export const RecordRequest: MessageCodec<RecordRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.voters.length > 0) {
      writer.uint32(10).fork();
      for (const each of message.voters) writer.fixed64(each);
      writer.join();
    }
    if (message.session !== 0n) writer.uint32(17).fixed64(message.session);
    if (message.firstIncomplete !== 0) writer.uint32(24).uint64(message.firstIncomplete);
    for (const each of message.writes) FastWrite.encode(each, writer.uint32(34).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RecordRequest = { voters: [], session: 0n, firstIncomplete: 0, writes: [] };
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
          message.session = reader.fixed64();
          break;
        case 24:
          message.firstIncomplete = reader.uint64Number();
          break;
        case 34:
          message.writes.push(FastWrite.decode(reader, reader.uint32()));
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
      session: ifPresent(base.session, BigInt) ?? 0n,
      firstIncomplete: base.firstIncomplete ?? 0,
      writes: base.writes?.map(FastWrite.create) ?? [],
    };
  },
};

export type FastWrite = {
  /** The place of the write in the session. The client gives it the same place if it sends it to the leader later. */
  sequence: number;
  nonce: number;
  /** Microseconds since 1970, and greater than in the client's earlier writes. */
  timestamp: number;
  operation:
    | { $case: 'put'; put: PutRequest }
    | { $case: 'deleteRange'; deleteRange: DeleteRangeRequest }
    | undefined;
};

export const FastWrite: MessageCodec<FastWrite> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.sequence !== 0) writer.uint32(8).uint64(message.sequence);
    if (message.nonce !== 0) writer.uint32(16).uint32(message.nonce);
    if (message.timestamp !== 0) writer.uint32(24).uint64(message.timestamp);
    switch (message.operation?.$case) {
      case 'put':
        PutRequest.encode(message.operation.put, writer.uint32(34).fork()).join();
        break;
      case 'deleteRange':
        DeleteRangeRequest.encode(message.operation.deleteRange, writer.uint32(42).fork()).join();
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: FastWrite = { sequence: 0, nonce: 0, timestamp: 0, operation: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.sequence = reader.uint64Number();
          break;
        case 16:
          message.nonce = reader.uint32();
          break;
        case 24:
          message.timestamp = reader.uint64Number();
          break;
        case 34:
          message.operation = { $case: 'put', put: PutRequest.decode(reader, reader.uint32()) };
          break;
        case 42:
          message.operation = { $case: 'deleteRange', deleteRange: DeleteRangeRequest.decode(reader, reader.uint32()) };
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
      timestamp: base.timestamp ?? 0,
      operation: createCase(base.operation, { put: PutRequest.create, deleteRange: DeleteRangeRequest.create }),
    };
  },
};

export type RecordResponse = {
  term: number;
  /** Whether this member leads in that term. */
  leads: boolean;
  /**
   * The sequences of the writes that are durable here. The others must be sent to the leader as ordinary writes, with
   * the same place in the session.
   */
  acknowledged: number[];
  /** This member's id. Several addresses may lead to the same member, whose acknowledgement counts once. */
  member: bigint;
  /** Whether this member may also have writes that it does not acknowledge. */
  mayHaveOthers: boolean;
};

export const RecordResponse: MessageCodec<RecordResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.term !== 0) writer.uint32(8).uint64(message.term);
    if (message.leads) writer.uint32(16).bool(message.leads);
    if (message.acknowledged.length > 0) {
      writer.uint32(26).fork();
      for (const each of message.acknowledged) writer.uint64(each);
      writer.join();
    }
    if (message.member !== 0n) writer.uint32(33).fixed64(message.member);
    if (message.mayHaveOthers) writer.uint32(40).bool(message.mayHaveOthers);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RecordResponse = { term: 0, leads: false, acknowledged: [], member: 0n, mayHaveOthers: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.term = reader.uint64Number();
          break;
        case 16:
          message.leads = reader.bool();
          break;
        case 24:
          message.acknowledged.push(reader.uint64Number());
          break;
        case 26:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.acknowledged.push(reader.uint64Number());
          break;
        case 33:
          message.member = reader.fixed64();
          break;
        case 40:
          message.mayHaveOthers = reader.bool();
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
      leads: base.leads ?? false,
      acknowledged: base.acknowledged?.slice() ?? [],
      member: ifPresent(base.member, BigInt) ?? 0n,
      mayHaveOthers: base.mayHaveOthers ?? false,
    };
  },
};

export const fastWritesService = {
  serviceName: 'quorate.v1.FastWrites',
  methods: {
    /** Describes how to send nilext writes. */
    describe: {
      path: '/quorate.v1.FastWrites/Describe',
      requestStream: false as const,
      responseStream: false as const,
      request: DescribeFastWritesRequest,
      response: DescribeFastWritesResponse,
    },
    /** Makes nilext writes durable on this member. Each message is answered by one, in the same order. */
    record: {
      path: '/quorate.v1.FastWrites/Record',
      requestStream: true as const,
      responseStream: true as const,
      request: RecordRequest,
      response: RecordResponse,
    },
  },
};
