// Code generated from etcdserverpb/watch.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, createCase, ifPresent, noBytes } from '../../wire/message-codec.ts';
import { ResponseHeader } from './header.ts';
import { Event } from '../mvccpb/kv.ts';

export type WatchRequest = {
  requestUnion:
    | { $case: 'createRequest'; createRequest: WatchCreateRequest }
    | { $case: 'cancelRequest'; cancelRequest: WatchCancelRequest }
    | { $case: 'progressRequest'; progressRequest: WatchProgressRequest }
    | undefined;
};

export const WatchRequest: MessageCodec<WatchRequest> = {
  encode(message, writer = new BinaryWriter()) {
    switch (message.requestUnion?.$case) {
      case 'createRequest':
        WatchCreateRequest.encode(message.requestUnion.createRequest, writer.uint32(10).fork()).join();
        break;
      case 'cancelRequest':
        WatchCancelRequest.encode(message.requestUnion.cancelRequest, writer.uint32(18).fork()).join();
        break;
      case 'progressRequest':
        WatchProgressRequest.encode(message.requestUnion.progressRequest, writer.uint32(26).fork()).join();
        break;
    }
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: WatchRequest = { requestUnion: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.requestUnion = { $case: 'createRequest', createRequest: WatchCreateRequest.decode(reader, reader.uint32()) };
          break;
        case 18:
          message.requestUnion = { $case: 'cancelRequest', cancelRequest: WatchCancelRequest.decode(reader, reader.uint32()) };
          break;
        case 26:
          message.requestUnion = { $case: 'progressRequest', progressRequest: WatchProgressRequest.decode(reader, reader.uint32()) };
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
      requestUnion: createCase(base.requestUnion, { createRequest: WatchCreateRequest.create, cancelRequest: WatchCancelRequest.create, progressRequest: WatchProgressRequest.create }),
    };
  },
};

export const WatchCreateRequest_FilterType = {
  NOPUT: 0,
  NODELETE: 1,
} as const;
export type WatchCreateRequest_FilterType = (typeof WatchCreateRequest_FilterType)[keyof typeof WatchCreateRequest_FilterType];
export declare namespace WatchCreateRequest_FilterType {
  export type NOPUT = 0;
  export type NODELETE = 1;
}

export type WatchCreateRequest = {
  /** As in RangeRequest. */
  key: Uint8Array;
  rangeEnd: Uint8Array;
  /** The first revision of interest; 0 means from now on. */
  startRevision: number;
  /** Send a response without events from time to time, so that the client knows how far it has seen. */
  progressNotify: boolean;
  /** Kinds of events to leave out. */
  filters: WatchCreateRequest_FilterType[];
  prevKv: boolean;
  /** The client's choice of an id on this stream; 0 lets the server choose. */
  watchId: bigint;
  /** Allow a revision's events to be split over several responses. */
  fragment: boolean;
};

export const WatchCreateRequest: MessageCodec<WatchCreateRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.key.length > 0) writer.uint32(10).bytes(message.key);
    if (message.rangeEnd.length > 0) writer.uint32(18).bytes(message.rangeEnd);
    if (message.startRevision !== 0) writer.uint32(24).int64(message.startRevision);
    if (message.progressNotify) writer.uint32(32).bool(message.progressNotify);
    if (message.filters.length > 0) {
      writer.uint32(42).fork();
      for (const each of message.filters) writer.int32(each);
      writer.join();
    }
    if (message.prevKv) writer.uint32(48).bool(message.prevKv);
    if (message.watchId !== 0n) writer.uint32(56).int64(message.watchId);
    if (message.fragment) writer.uint32(64).bool(message.fragment);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: WatchCreateRequest = { key: noBytes, rangeEnd: noBytes, startRevision: 0, progressNotify: false, filters: [], prevKv: false, watchId: 0n, fragment: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.key = reader.bytes();
          break;
        case 18:
          message.rangeEnd = reader.bytes();
          break;
        case 24:
          message.startRevision = reader.int64Number();
          break;
        case 32:
          message.progressNotify = reader.bool();
          break;
        case 40:
          message.filters.push(reader.int32() as WatchCreateRequest_FilterType);
          break;
        case 42:
          for (const last = reader.packedEnd(); reader.pos < last; ) message.filters.push(reader.int32() as WatchCreateRequest_FilterType);
          break;
        case 48:
          message.prevKv = reader.bool();
          break;
        case 56:
          message.watchId = reader.int64();
          break;
        case 64:
          message.fragment = reader.bool();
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
      key: base.key ?? noBytes,
      rangeEnd: base.rangeEnd ?? noBytes,
      startRevision: base.startRevision ?? 0,
      progressNotify: base.progressNotify ?? false,
      filters: base.filters?.slice() ?? [],
      prevKv: base.prevKv ?? false,
      watchId: ifPresent(base.watchId, BigInt) ?? 0n,
      fragment: base.fragment ?? false,
    };
  },
};

export type WatchCancelRequest = {
  watchId: bigint;
};

export const WatchCancelRequest: MessageCodec<WatchCancelRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.watchId !== 0n) writer.uint32(8).int64(message.watchId);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: WatchCancelRequest = { watchId: 0n };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.watchId = reader.int64();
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
      watchId: ifPresent(base.watchId, BigInt) ?? 0n,
    };
  },
};

/** Asks for the stream's progress now. */
export type WatchProgressRequest = {
};

export const WatchProgressRequest: MessageCodec<WatchProgressRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: WatchProgressRequest = {  };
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

export type WatchResponse = {
  header: ResponseHeader | undefined;
  watchId: bigint;
  /** Answers a create request. */
  created: boolean;
  /** The watcher is gone; nothing follows for it. */
  canceled: boolean;
  /** Set if the watcher's start was compacted: watching is possible from here. */
  compactRevision: number;
  cancelReason: string;
  /** More events of the same revision follow. */
  fragment: boolean;
  events: Event[];
};

export const WatchResponse: MessageCodec<WatchResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.watchId !== 0n) writer.uint32(16).int64(message.watchId);
    if (message.created) writer.uint32(24).bool(message.created);
    if (message.canceled) writer.uint32(32).bool(message.canceled);
    if (message.compactRevision !== 0) writer.uint32(40).int64(message.compactRevision);
    if (message.cancelReason !== '') writer.uint32(50).string(message.cancelReason);
    if (message.fragment) writer.uint32(56).bool(message.fragment);
    for (const each of message.events) Event.encode(each, writer.uint32(90).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: WatchResponse = { header: undefined, watchId: 0n, created: false, canceled: false, compactRevision: 0, cancelReason: '', fragment: false, events: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.watchId = reader.int64();
          break;
        case 24:
          message.created = reader.bool();
          break;
        case 32:
          message.canceled = reader.bool();
          break;
        case 40:
          message.compactRevision = reader.int64Number();
          break;
        case 50:
          message.cancelReason = reader.string();
          break;
        case 56:
          message.fragment = reader.bool();
          break;
        case 90:
          message.events.push(Event.decode(reader, reader.uint32()));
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
      watchId: ifPresent(base.watchId, BigInt) ?? 0n,
      created: base.created ?? false,
      canceled: base.canceled ?? false,
      compactRevision: base.compactRevision ?? 0,
      cancelReason: base.cancelReason ?? '',
      fragment: base.fragment ?? false,
      events: base.events?.map(Event.create) ?? [],
    };
  },
};

export const watchService = {
  serviceName: 'etcdserverpb.Watch',
  methods: {
    /** One stream carries any number of watchers. */
    watch: {
      path: '/etcdserverpb.Watch/Watch',
      requestStream: true as const,
      responseStream: true as const,
      request: WatchRequest,
      response: WatchResponse,
    },
  },
};
