// Code generated from quorate/v1/sessions.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent } from '../../../wire/message-codec.ts';
import { ResponseHeader } from '../../etcdserverpb/header.ts';

export type OpenSessionRequest = {
  /**
   * The session ends when no write has used it for this time, in milliseconds. 0 means ten minutes. The server raises it
   * to a minute, and lowers it to a day.
   */
  idleMs: number;
};

export const OpenSessionRequest: MessageCodec<OpenSessionRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.idleMs !== 0) writer.uint32(8).uint64(message.idleMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: OpenSessionRequest = { idleMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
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
      idleMs: base.idleMs ?? 0,
    };
  },
};

export type OpenSessionResponse = {
  header: ResponseHeader | undefined;
  session: bigint;
  /** The time that is in force. */
  idleMs: number;
};

export const OpenSessionResponse: MessageCodec<OpenSessionResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.session !== 0n) writer.uint32(17).fixed64(message.session);
    if (message.idleMs !== 0) writer.uint32(24).uint64(message.idleMs);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: OpenSessionResponse = { header: undefined, session: 0n, idleMs: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 17:
          message.session = reader.fixed64();
          break;
        case 24:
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
      header: ifPresent(base.header, ResponseHeader.create),
      session: ifPresent(base.session, BigInt) ?? 0n,
      idleMs: base.idleMs ?? 0,
    };
  },
};

export type CloseSessionRequest = {
  session: bigint;
};

export const CloseSessionRequest: MessageCodec<CloseSessionRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.session !== 0n) writer.uint32(9).fixed64(message.session);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CloseSessionRequest = { session: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.session = reader.fixed64();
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
    };
  },
};

export type CloseSessionResponse = {
  header: ResponseHeader | undefined;
};

export const CloseSessionResponse: MessageCodec<CloseSessionResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: CloseSessionResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
    };
  },
};

export type ListSessionsRequest = {
  /** 0 means 100. At most 1,000. */
  limit: number;
};

export const ListSessionsRequest: MessageCodec<ListSessionsRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.limit !== 0) writer.uint32(8).uint32(message.limit);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListSessionsRequest = { limit: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.limit = reader.uint32();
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
      limit: base.limit ?? 0,
    };
  },
};

export type ListSessionsResponse = {
  header: ResponseHeader | undefined;
  /** How many sessions there are. */
  total: number;
  sessions: SessionSummary[];
};

export const ListSessionsResponse: MessageCodec<ListSessionsResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.total !== 0) writer.uint32(16).uint64(message.total);
    for (const each of message.sessions) SessionSummary.encode(each, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: ListSessionsResponse = { header: undefined, total: 0, sessions: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.total = reader.uint64Number();
          break;
        case 26:
          message.sessions.push(SessionSummary.decode(reader, reader.uint32()));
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
      total: base.total ?? 0,
      sessions: base.sessions?.map(SessionSummary.create) ?? [],
    };
  },
};

export type SessionSummary = {
  session: bigint;
  /**
   * How long no write has used it, and after which time without one it ends, in milliseconds. The cluster measures this
   * in steps of about fifteen seconds.
   */
  unusedMs: number;
  idleMs: number;
  /** How many answers are kept for retried writes, and the memory for their data. */
  answers: number;
  answerBytes: number;
};

export const SessionSummary: MessageCodec<SessionSummary> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.session !== 0n) writer.uint32(9).fixed64(message.session);
    if (message.unusedMs !== 0) writer.uint32(16).uint64(message.unusedMs);
    if (message.idleMs !== 0) writer.uint32(24).uint64(message.idleMs);
    if (message.answers !== 0) writer.uint32(32).uint64(message.answers);
    if (message.answerBytes !== 0) writer.uint32(40).uint64(message.answerBytes);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: SessionSummary = { session: 0n, unusedMs: 0, idleMs: 0, answers: 0, answerBytes: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 9:
          message.session = reader.fixed64();
          break;
        case 16:
          message.unusedMs = reader.uint64Number();
          break;
        case 24:
          message.idleMs = reader.uint64Number();
          break;
        case 32:
          message.answers = reader.uint64Number();
          break;
        case 40:
          message.answerBytes = reader.uint64Number();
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
      unusedMs: base.unusedMs ?? 0,
      idleMs: base.idleMs ?? 0,
      answers: base.answers ?? 0,
      answerBytes: base.answerBytes ?? 0,
    };
  },
};

export const sessionsService = {
  serviceName: 'quorate.v1.Sessions',
  methods: {
    /** Opens a session. A retry opens another one, which does no harm. */
    open: {
      path: '/quorate.v1.Sessions/Open',
      requestStream: false as const,
      responseStream: false as const,
      request: OpenSessionRequest,
      response: OpenSessionResponse,
    },
    /** Ends a session and removes its answers. It is no error if there is no such session. */
    close: {
      path: '/quorate.v1.Sessions/Close',
      requestStream: false as const,
      responseStream: false as const,
      request: CloseSessionRequest,
      response: CloseSessionResponse,
    },
    /** Lists the sessions that were used last. */
    list: {
      path: '/quorate.v1.Sessions/List',
      requestStream: false as const,
      responseStream: false as const,
      request: ListSessionsRequest,
      response: ListSessionsResponse,
    },
  },
};
