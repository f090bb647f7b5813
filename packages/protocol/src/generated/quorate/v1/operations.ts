// Code generated from quorate/v1/operations.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../../wire/message-codec.ts';
import { TxnRequest, TxnResponse } from '../../etcdserverpb/kv.ts';
import { ResponseHeader } from '../../etcdserverpb/header.ts';

/** The methods of etcd's KV service that can be batched, and three of our own. */
export const OperationMethod = {
  RANGE: 0,
  PUT: 1,
  DELETE_RANGE: 2,
  TXN: 3,
  /** The request is a PutManyRequest, and the response a PutManyResponse, of any size. */
  PUT_MANY: 4,
  /** `Expiring/Put`. */
  EXPIRING_PUT: 5,
  /** The request is a GetManyRequest, and the response a RangeResponse without `count`. */
  GET_MANY: 6,
} as const;
export type OperationMethod = (typeof OperationMethod)[keyof typeof OperationMethod];
export declare namespace OperationMethod {
  export type RANGE = 0;
  export type PUT = 1;
  export type DELETE_RANGE = 2;
  export type TXN = 3;
  export type PUT_MANY = 4;
  export type EXPIRING_PUT = 5;
  export type GET_MANY = 6;
}

export type AwaitTurnRequest = {
  id: number;
  /** After so many milliseconds it reads without the turn. */
  waitMs: number;
  /** A transaction that only reads. */
  read: TxnRequest | undefined;
  /** Do not read without the turn: answer without `succeeded` instead, so that the client can go on waiting. */
  needsTurn?: boolean | undefined;
};

export const AwaitTurnRequest: MessageCodec<AwaitTurnRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    if (message.waitMs !== 0) writer.uint32(16).uint32(message.waitMs);
    if (message.read !== undefined) TxnRequest.encode(message.read, writer.uint32(26).fork()).join();
    if (message.needsTurn !== undefined) writer.uint32(32).bool(message.needsTurn);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AwaitTurnRequest = { id: 0, waitMs: 0, read: undefined, needsTurn: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 16:
          message.waitMs = reader.uint32();
          break;
        case 26:
          message.read = TxnRequest.decode(reader, reader.uint32());
          break;
        case 32:
          message.needsTurn = reader.bool();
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
      waitMs: base.waitMs ?? 0,
      read: ifPresent(base.read, TxnRequest.create),
      needsTurn: base.needsTurn ?? undefined,
    };
  },
};

export type OperationBatch = {
  /** At most 4,096. Their PUT_MANY may have 4,096 puts together. */
  operations: Operation[];
  /** How long the client waits for the results, in milliseconds. 0 leaves it to the server. */
  timeoutMs: number;
  /**
   * The client's session (sessions.proto), and the lowest number of a write whose result it still awaits there. 0
   * without a session.
   */
  session: bigint;
  firstIncomplete: number;
  /** The largest response that the client takes, in bytes. A larger one is replaced by a failure. 0 means no limit. */
  responseMaxBytes: number;
};

export const OperationBatch: MessageCodec<OperationBatch> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.operations) Operation.encode(each, writer.uint32(10).fork()).join();
    if (message.timeoutMs !== 0) writer.uint32(16).uint32(message.timeoutMs);
    if (message.session !== 0n) writer.uint32(25).fixed64(message.session);
    if (message.firstIncomplete !== 0) writer.uint32(32).uint64(message.firstIncomplete);
    if (message.responseMaxBytes !== 0) writer.uint32(40).uint64(message.responseMaxBytes);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: OperationBatch = { operations: [], timeoutMs: 0, session: 0n, firstIncomplete: 0, responseMaxBytes: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.operations.push(Operation.decode(reader, reader.uint32()));
          break;
        case 16:
          message.timeoutMs = reader.uint32();
          break;
        case 25:
          message.session = reader.fixed64();
          break;
        case 32:
          message.firstIncomplete = reader.uint64Number();
          break;
        case 40:
          message.responseMaxBytes = reader.uint64Number();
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
      operations: base.operations?.map(Operation.create) ?? [],
      timeoutMs: base.timeoutMs ?? 0,
      session: ifPresent(base.session, BigInt) ?? 0n,
      firstIncomplete: base.firstIncomplete ?? 0,
      responseMaxBytes: base.responseMaxBytes ?? 0,
    };
  },
};

export type Operation = {
  /** Names the operation in its result. Unique among the operations of the stream that have no result yet. */
  id: number;
  method: OperationMethod;
  /** The encoded request of the method. */
  request: Uint8Array;
  /** The place of a write in the session. 0 without one. */
  sequence: number;
  nonce: number;
  /** The writes that must be finished before this one is executed (sessions.proto). */
  predecessors?: Predecessors | undefined;
};

export const Operation: MessageCodec<Operation> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    if (message.method !== 0) writer.uint32(16).int32(message.method);
    if (message.request.length > 0) writer.uint32(26).bytes(message.request);
    if (message.sequence !== 0) writer.uint32(32).uint64(message.sequence);
    if (message.nonce !== 0) writer.uint32(40).uint32(message.nonce);
    if (message.predecessors !== undefined) Predecessors.encode(message.predecessors, writer.uint32(50).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Operation = { id: 0, method: 0, request: noBytes, sequence: 0, nonce: 0, predecessors: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 16:
          message.method = reader.int32() as OperationMethod;
          break;
        case 26:
          message.request = reader.bytes();
          break;
        case 32:
          message.sequence = reader.uint64Number();
          break;
        case 40:
          message.nonce = reader.uint32();
          break;
        case 50:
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
      id: base.id ?? 0,
      method: base.method ?? 0,
      request: base.request ?? noBytes,
      sequence: base.sequence ?? 0,
      nonce: base.nonce ?? 0,
      predecessors: ifPresent(base.predecessors, Predecessors.create),
    };
  },
};

/** Earlier writes of the same session. */
export type Predecessors = {
  sequences: number[];
};

export const Predecessors: MessageCodec<Predecessors> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.sequences.length > 0) {
      writer.uint32(10).fork();
      for (const each of message.sequences) writer.uint64(each);
      writer.join();
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Predecessors = { sequences: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.sequences.push(reader.uint64Number());
          break;
        case 10:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.sequences.push(reader.uint64Number());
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
      sequences: base.sequences?.slice() ?? [],
    };
  },
};

/**
 * Linearizable reads of single keys, which cost less than as many operations. The response has one entry for each of the first
 * keys, and an empty one for a key that does not exist. It ends before a key that is refused or whose entry does not fit. Read the
 * remaining keys with RANGE.
 */
export type GetManyRequest = {
  keys: Uint8Array[];
};

export const GetManyRequest: MessageCodec<GetManyRequest> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.keys) writer.uint32(10).bytes(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: GetManyRequest = { keys: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.keys.push(reader.bytes());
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
      keys: base.keys?.slice() ?? [],
    };
  },
};

/**
 * Puts of one session that set a value and do nothing else. They cost less than as many operations, and mean the same:
 * each is executed by itself, in this order, and makes a revision of its own. A put may be repeated in either form.
 *
 * If one of them would be refused at once (its key is empty, or the user may not write it), the whole operation fails
 * without an effect. This message is also a command in the log, so never reuse a number.
 */
export type PutManyRequest = {
  /** As in OperationBatch. The session is required. */
  session: bigint;
  firstIncomplete: number;
  /** These lists have one element for each put. */
  keys: Uint8Array[];
  values: Uint8Array[];
  sequences: number[];
  nonces: number[];
  /** Absent, or the predecessor of each put. 0 means that it has none. */
  predecessors?: Predecessors | undefined;
};

export const PutManyRequest: MessageCodec<PutManyRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.session !== 0n) writer.uint32(9).fixed64(message.session);
    if (message.firstIncomplete !== 0) writer.uint32(16).uint64(message.firstIncomplete);
    for (const each of message.keys) writer.uint32(26).bytes(each);
    for (const each of message.values) writer.uint32(34).bytes(each);
    if (message.sequences.length > 0) {
      writer.uint32(42).fork();
      for (const each of message.sequences) writer.uint64(each);
      writer.join();
    }
    if (message.nonces.length > 0) {
      writer.uint32(50).fork();
      for (const each of message.nonces) writer.uint32(each);
      writer.join();
    }
    if (message.predecessors !== undefined) Predecessors.encode(message.predecessors, writer.uint32(58).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PutManyRequest = { session: 0n, firstIncomplete: 0, keys: [], values: [], sequences: [], nonces: [], predecessors: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.session = reader.fixed64();
          break;
        case 16:
          message.firstIncomplete = reader.uint64Number();
          break;
        case 26:
          message.keys.push(reader.bytes());
          break;
        case 34:
          message.values.push(reader.bytes());
          break;
        case 40:
          message.sequences.push(reader.uint64Number());
          break;
        case 42:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.sequences.push(reader.uint64Number());
          break;
        case 48:
          message.nonces.push(reader.uint32());
          break;
        case 50:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.nonces.push(reader.uint32());
          break;
        case 58:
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
      firstIncomplete: base.firstIncomplete ?? 0,
      keys: base.keys?.slice() ?? [],
      values: base.values?.slice() ?? [],
      sequences: base.sequences?.slice() ?? [],
      nonces: base.nonces?.slice() ?? [],
      predecessors: ifPresent(base.predecessors, Predecessors.create),
    };
  },
};

export type PutManyResponse = {
  /** Without a revision. */
  header: ResponseHeader | undefined;
  /** The revision that each put has made, or 0 if it has failed. */
  revisions: number[];
  failures: PutFailure[];
};

export const PutManyResponse: MessageCodec<PutManyResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.revisions.length > 0) {
      writer.uint32(18).fork();
      for (const each of message.revisions) writer.uint64(each);
      writer.join();
    }
    for (const each of message.failures) PutFailure.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PutManyResponse = { header: undefined, revisions: [], failures: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.revisions.push(reader.uint64Number());
          break;
        case 18:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.revisions.push(reader.uint64Number());
          break;
        case 26:
          message.failures.push(PutFailure.decode(reader, reader.uint32()));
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
      revisions: base.revisions?.slice() ?? [],
      failures: base.failures?.map(PutFailure.create) ?? [],
    };
  },
};

export type PutFailure = {
  /** The place of the put in the request, from 0. */
  place: number;
  failure: OperationFailure | undefined;
};

export const PutFailure: MessageCodec<PutFailure> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.place !== 0) writer.uint32(8).uint32(message.place);
    if (message.failure !== undefined) OperationFailure.encode(message.failure, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: PutFailure = { place: 0, failure: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.place = reader.uint32();
          break;
        case 18:
          message.failure = OperationFailure.decode(reader, reader.uint32());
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
      place: base.place ?? 0,
      failure: ifPresent(base.failure, OperationFailure.create),
    };
  },
};

export type ResultBatch = {
  results: OperationResult[];
};

export const ResultBatch: MessageCodec<ResultBatch> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.results) OperationResult.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ResultBatch = { results: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.results.push(OperationResult.decode(reader, reader.uint32()));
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
      results: base.results?.map(OperationResult.create) ?? [],
    };
  },
};

export type OperationResult = {
  id: number;
  /** The encoded response of the method, if there is no failure. */
  response: Uint8Array;
  failure: OperationFailure | undefined;
};

export const OperationResult: MessageCodec<OperationResult> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.id !== 0) writer.uint32(8).uint64(message.id);
    if (message.response.length > 0) writer.uint32(18).bytes(message.response);
    if (message.failure !== undefined) OperationFailure.encode(message.failure, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: OperationResult = { id: 0, response: noBytes, failure: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.id = reader.uint64Number();
          break;
        case 18:
          message.response = reader.bytes();
          break;
        case 26:
          message.failure = OperationFailure.decode(reader, reader.uint32());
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
      response: base.response ?? noBytes,
      failure: ifPresent(base.failure, OperationFailure.create),
    };
  },
};

export type OperationFailure = {
  /** The code and the message of the status that a call of its own would have. */
  code: number;
  message: string;
  /** True if the operation may have taken effect, or may still do so. */
  mayHaveEffect: boolean;
  /** Which operation of a transaction was refused, if the member knows: see the trailer quorate-operation. */
  operationIndex?: number | undefined;
};

export const OperationFailure: MessageCodec<OperationFailure> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.code !== 0) writer.uint32(8).uint32(message.code);
    if (message.message !== '') writer.uint32(18).string(message.message);
    if (message.mayHaveEffect) writer.uint32(24).bool(message.mayHaveEffect);
    if (message.operationIndex !== undefined) writer.uint32(32).uint32(message.operationIndex);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: OperationFailure = { code: 0, message: '', mayHaveEffect: false, operationIndex: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.code = reader.uint32();
          break;
        case 18:
          message.message = reader.string();
          break;
        case 24:
          message.mayHaveEffect = reader.bool();
          break;
        case 32:
          message.operationIndex = reader.uint32();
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
      code: base.code ?? 0,
      message: base.message ?? '',
      mayHaveEffect: base.mayHaveEffect ?? false,
      operationIndex: base.operationIndex ?? undefined,
    };
  },
};

export const operationsService = {
  serviceName: 'quorate.v1.Operations',
  methods: {
    /**
     * Executes operations. Results come as soon as they are ready, in any order. The operations of a message are
     * independent: one that fails does not affect the others.
     */
    execute: {
      path: '/quorate.v1.Operations/Execute',
      requestStream: true as const,
      responseStream: true as const,
      request: OperationBatch,
      response: ResultBatch,
    },
    /** The same as `KV/Txn`, for transactions with operations that etcd and its gRPC proxy do not know. */
    txn: {
      path: '/quorate.v1.Operations/Txn',
      requestStream: false as const,
      responseStream: false as const,
      request: TxnRequest,
      response: TxnResponse,
    },
    /**
     * Waits for the turn of a transaction that has failed (`etcdserverpb.Turn`), and then reads. The state is at least as new as
     * that failure. It does not wait for a transaction that is not in the queue. For such a one, and for one that has entered by
     * `next_id`, the read is linearizable.
     */
    awaitTurn: {
      path: '/quorate.v1.Operations/AwaitTurn',
      requestStream: false as const,
      responseStream: false as const,
      request: AwaitTurnRequest,
      response: TxnResponse,
    },
  },
};
