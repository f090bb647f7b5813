import type { Duplex } from 'node:stream';
import { DataSender, ReceiveWindow, type SendingOwner } from './flow-control.ts';
import { FrameAllowance } from './frame-allowance.ts';
import {
  checkFrame,
  checkPriority,
  notHttp2,
  protocolError,
  sizeError,
  streamClosed,
  withoutPadding,
} from './frame-checks.ts';
import { type FrameHandler, FrameReader } from './frame-reader.ts';
import { FrameWriter, unreadAnswers } from './frame-writer.ts';
import {
  type Fields,
  HeaderDecoder,
  type HeaderRules,
  requestRules,
  responseRules,
} from './header-decoder.ts';
import type { FieldList } from './header-encoder.ts';
import type { Http2Stream, StreamFailure, StreamUser } from './http2-stream.ts';
import {
  defaultWindowBytes,
  type ErrorCode,
  errorCode,
  type Frame,
  frameFlag,
  frameType,
  Http2Error,
  payloadMaxBytes,
  preface,
  settingId,
  uint31Max,
} from './protocol.ts';
import { StreamTable } from './stream-table.ts';

/** How much of one stream, and of all together, the peer may send before this side has used it. */
const streamWindowBytes = 256 * 1024;
const connectionWindowBytes = 1024 * 1024;

/** A request that its client gives up costs a server as much as so many idle frames (CVE-2023-44487, "rapid reset"). */
const resetCost = 4;

/** Whom a connection is for: the client's or the server's side of it. */
export interface ConnectionUser {
  /** The peer has said what it allows. The first time this is its greeting. */
  settingsReceived(): void;
  /** The peer takes no new streams, and has not looked at those after `lastStreamId`. */
  peerLeaves(lastStreamId: number): void;
  /** A stream is over, for whatever reason, so that another may take its place. */
  streamClosed(stream: Http2Stream): void;
  /** The network takes data again. */
  drained(): void;
  /** Nothing is left of the connection. Its streams have been told. */
  closed(): void;
}

/** Takes the requests that a client sends. */
export interface RequestTaker {
  /** A stream begins with these headers. It is `accept`ed, or `refuse`d. */
  takeRequest(streamId: number, fields: Fields, isLast: boolean): void;
}

/** Headers whose last part has not come yet. */
type HeadersBegun = {
  readonly streamId: number;
  readonly isLast: boolean;
  readonly parts: Buffer[];
  bytes: number;
};

/**
 * A connection of HTTP/2 (RFC 9113), as both sides have it: frames, header compression, flow control, settings and
 * pings. Streams are opened by clients only; servers push nothing.
 *
 * A peer that breaks the protocol, or a limit, is told why, and the connection ends. Hardly a mistake ends a single
 * stream: a peer could make many, and each would leave a request that is under way for nobody (CVE-2025-8671).
 */
export class Http2Connection implements FrameHandler, SendingOwner<Http2Stream> {
  readonly #duplex: Duplex;
  readonly #user: ConnectionUser;
  /** Null on the client's side. */
  readonly #requests: RequestTaker | null;
  readonly #reader = new FrameReader(this);
  readonly #writer: FrameWriter;
  readonly #headerRules: HeaderRules;
  readonly #decoder: HeaderDecoder;
  readonly #sender: DataSender<Http2Stream>;
  readonly #window = new ReceiveWindow(connectionWindowBytes);
  readonly #allowance = new FrameAllowance();
  readonly #streams = new StreamTable();
  /** What the client has not sent yet of what it must say first. */
  #prefaceLeft: string;
  #hasSettings = false;
  #frameCount = 0;
  #headersBegun: HeadersBegun | null = null;
  #pingAnswered: (() => void) | null = null;
  #error: Error | null = null;
  /** How many streams the peer takes at a time. */
  streamsMax = Number.POSITIVE_INFINITY;
  /** See `settingId.isOrigin`. */
  isPeerOrigin = false;

  /** Greets the peer, with `settings` of its own. `requests` is who takes them; null on the client's side. */
  constructor(
    duplex: Duplex,
    user: ConnectionUser,
    requests: RequestTaker | null,
    settings: readonly (readonly [id: number, value: number])[],
  ) {
    this.#duplex = duplex;
    this.#user = user;
    this.#requests = requests;
    this.#headerRules = requests === null ? responseRules : requestRules;
    this.#decoder = new HeaderDecoder(this.#headerRules);
    this.#prefaceLeft = requests === null ? '' : preface;
    this.#writer = new FrameWriter(duplex);
    this.#sender = new DataSender(this.#writer, this);
    if (requests === null) this.#writer.text(preface);
    this.#writer.settings([
      ...settings,
      [settingId.initialWindowSize, streamWindowBytes],
      [settingId.maxHeaderListSize, this.#headerRules.listMaxBytes],
    ]);
    this.#writer.windowUpdate(0, connectionWindowBytes - defaultWindowBytes);
    duplex.on('data', (chunk: Buffer) => this.#read(chunk));
    duplex.on('drain', () => {
      this.#sender.resume();
      user.drained();
    });
    duplex.on('error', (error) => {
      this.#error ??= error;
    });
    duplex.once('end', () => duplex.destroy());
    duplex.once('close', () => this.#close());
  }

  /** Why the connection ended, if there was an error. */
  get error(): Error | null {
    return this.#error;
  }

  /** Nothing can be sent any more. */
  get isLost(): boolean {
    return this.#duplex.destroyed;
  }

  /** The peer has said what it allows. */
  get isGreeted(): boolean {
    return this.#hasSettings;
  }

  /** How many frames have come. */
  get frameCount(): number {
    return this.#frameCount;
  }

  /** The network takes no more for now. */
  get isFull(): boolean {
    return this.#writer.isFull;
  }

  /** The open streams. */
  get streams(): ReadonlyMap<number, Http2Stream> {
    return this.#streams.open;
  }

  /** A stream that is not open yet. What is sent on it waits until it is. */
  newStream(user: StreamUser): Http2Stream {
    return {
      user,
      receiveWindow: new ReceiveWindow(streamWindowBytes),
      hasHeaders: false,
      isReceived: false,
      id: 0,
      sendWindowBytes: 0,
      unsent: [],
      unsentBytes: 0,
      sentBytes: 0,
      isEnding: false,
      trailers: null,
      isSent: false,
      wakeSender: null,
    };
  }

  /** Opens a stream with a request's headers. Ids grow, and are odd. */
  open(stream: Http2Stream, id: number, fields: FieldList): void {
    stream.id = id;
    this.#streams.add(stream);
    this.#writer.headers(id, fields, false);
    this.#sender.open(stream);
  }

  /** Takes the request that has just come. The stream's user is told of what follows its headers. */
  accept(stream: Http2Stream, id: number, isReceived: boolean): void {
    stream.id = id;
    stream.hasHeaders = true;
    stream.isReceived = isReceived;
    this.#streams.add(stream);
    this.#sender.open(stream);
  }

  /** Says that nothing was done with the request that has just come. */
  refuse(streamId: number): void {
    this.#writer.resetStream(streamId, errorCode.refusedStream);
    this.#streams.abandon(streamId);
  }

  /** Sends the headers of an answer. If they are the last, there is no more to it. */
  respond(stream: Http2Stream, fields: FieldList, isLast: boolean): void {
    if (this.#writer.isOverfull) {
      this.#end(unreadAnswers());
      return;
    }
    this.#writer.headers(stream.id, fields, isLast);
    if (!isLast) return;
    stream.isSent = true;
    this.streamSent(stream);
  }

  /** Sends a message as soon as there is room for it. */
  send(stream: Http2Stream, message: Uint8Array, isCompressed: boolean): void {
    this.#sender.send(stream, message, isCompressed, false);
  }

  /** Sends the last message, and then the trailers, which only servers have. */
  sendLast(
    stream: Http2Stream,
    message: Uint8Array,
    isCompressed: boolean,
    trailers: FieldList | null,
  ): void {
    stream.trailers = trailers;
    this.#sender.send(stream, message, isCompressed, true);
  }

  /** Sends messages with their heads, one behind the other. Do not change them afterwards. */
  sendData(stream: Http2Stream, data: Uint8Array): void {
    this.#sender.sendData(stream, data, false);
  }

  /** Sends the only data of an answer that is not for gRPC. */
  sendPlain(stream: Http2Stream, data: Uint8Array): void {
    this.#sender.sendData(stream, data, true);
  }

  /** Says that nothing follows what was sent, but `trailers`, which only servers have. */
  end(stream: Http2Stream, trailers: FieldList | null): void {
    stream.trailers = trailers;
    this.#sender.end(stream);
  }

  /** Resolves when nothing waits to be sent on a stream, or when it is over. One at a time. */
  async sent(stream: Http2Stream): Promise<void> {
    if (stream.unsentBytes === 0 || !this.#streams.open.has(stream.id)) return;
    await new Promise<void>((resolve) => {
      stream.wakeSender = resolve;
    });
  }

  /** The stream's user has room for as much again as it got in so many bytes. */
  use(stream: Http2Stream, bytes: number): void {
    const granted = stream.receiveWindow.use(bytes);
    if (granted > 0 && !stream.isReceived && this.#streams.open.has(stream.id)) {
      this.#writer.windowUpdate(stream.id, granted);
    }
  }

  /** Gives a stream up, whatever it has sent or received. Its user is not told. */
  reset(stream: Http2Stream, code: ErrorCode): void {
    if (this.#streams.open.has(stream.id)) {
      this.#writer.resetStream(stream.id, code);
      if (!stream.isReceived) this.#streams.abandon(stream.id);
    }
    this.#remove(stream);
  }

  /** Ends all streams after this one, because the peer has not looked at them. */
  dropAfter(lastStreamId: number): void {
    for (const stream of this.#streams.open.values()) {
      if (stream.id <= lastStreamId) continue;
      this.#streams.abandon(stream.id);
      this.#fail(stream, { kind: 'unprocessed' });
    }
  }

  /** Says that this side looks at no streams after those that there have been. */
  sayGoodbye(): void {
    this.#writer.goAway(this.#streams.lastId, errorCode.noError);
  }

  /** Resolves when the peer answers; never if the connection ends first. One at a time. */
  ping(): Promise<void> {
    this.#writer.ping(Buffer.alloc(8), false);
    return new Promise((resolve) => {
      this.#pingAnswered = resolve;
    });
  }

  /** Ends the connection when what was written has left. */
  finish(): void {
    this.#writer.flush();
    this.#duplex.end();
  }

  /** Drops the connection at once. */
  destroy(): void {
    this.#duplex.destroy();
  }

  takeFrame(frame: Frame): void {
    const { type, flags, payload } = frame;
    this.#frameCount += 1;
    if (!this.#hasSettings && (type !== frameType.settings || (flags & frameFlag.ack) !== 0)) {
      throw notHttp2();
    }
    if (this.#headersBegun !== null && type !== frameType.continuation) {
      throw protocolError('headers are interrupted by another frame');
    }
    switch (type) {
      case frameType.data:
        this.#takeData(frame);
        return;
      case frameType.headers:
        this.#takeHeaders(frame);
        return;
      case frameType.continuation:
        this.#continueHeaders(frame);
        return;
      case frameType.resetStream:
        this.#takeReset(frame);
        return;
      case frameType.settings:
        this.#takeSettings(frame);
        break;
      case frameType.ping:
        checkFrame(frame, 8, 'connection');
        if ((flags & frameFlag.ack) === 0) this.#writer.ping(payload, true);
        else this.#pingAnswered?.();
        break;
      case frameType.goAway:
        this.#takeGoAway(frame);
        break;
      case frameType.priority:
        checkFrame(frame, 5, 'stream');
        checkPriority(frame.streamId, payload);
        break;
      case frameType.windowUpdate:
        this.#takeWindowUpdate(frame);
        break;
      case frameType.pushPromise:
        throw protocolError('the peer pushes, which it was not allowed');
    }
    this.#allowance.spend(1, this.#sender.frameCount);
  }

  /** Everything was sent on a stream. A server that has answered needs no more of the request. */
  streamSent(stream: Http2Stream): void {
    if (stream.isReceived) this.#remove(stream);
    else if (this.#requests !== null) this.reset(stream, errorCode.noError);
    // No other answer could share the system call, so this one does not wait for the next iteration of the event loop.
    if (this.#requests !== null && this.#streams.open.size === 0) this.#writer.flushPromptly();
  }

  #takeData({ streamId, flags, payload }: Frame): void {
    // Data that nobody wants any more takes room, too. What waits in a stream must not keep the others waiting, so it
    // is the stream's window alone that slows a peer down.
    this.#window.receive(payload.length);
    const granted = this.#window.use(payload.length);
    if (granted > 0) this.#writer.windowUpdate(0, granted);
    const isLast = (flags & frameFlag.endStream) !== 0;
    const stream = this.#streams.open.get(streamId);
    if (stream === undefined) {
      this.#streams.ignore(streamId, isLast);
      return;
    }
    if (stream.isReceived) throw streamClosed();
    if (!stream.hasHeaders) throw protocolError('data comes before headers');
    stream.receiveWindow.receive(payload.length);
    const data = withoutPadding(payload, flags);
    if (data.length < payload.length) this.use(stream, payload.length - data.length);
    if (data.length > 0 || isLast) this.#allowance.earn();
    else this.#allowance.spend(1, this.#sender.frameCount);
    this.#noteReceived(stream, isLast);
    stream.user.takeData(data, isLast);
  }

  #takeHeaders({ streamId, flags, payload }: Frame): void {
    const rest = withoutPadding(payload, flags);
    const hasPriority = (flags & frameFlag.priority) !== 0;
    if (hasPriority) checkPriority(streamId, rest);
    const block = hasPriority ? rest.subarray(5) : rest;
    const isLast = (flags & frameFlag.endStream) !== 0;
    if ((flags & frameFlag.endHeaders) !== 0) this.#finishHeaders(streamId, block, isLast);
    else this.#headersBegun = { streamId, isLast, parts: [Buffer.from(block)], bytes: block.length };
  }

  #continueHeaders({ streamId, flags, payload }: Frame): void {
    const begun = this.#headersBegun;
    if (begun?.streamId !== streamId) throw protocolError('a continuation of no headers');
    begun.parts.push(Buffer.from(payload));
    begun.bytes += payload.length;
    const isEnd = (flags & frameFlag.endHeaders) !== 0;
    if (begun.bytes > this.#headerRules.listMaxBytes || (payload.length === 0 && !isEnd)) {
      throw new Http2Error(errorCode.enhanceYourCalm, 'the headers come in too many parts');
    }
    if (!isEnd) return;
    this.#headersBegun = null;
    this.#finishHeaders(streamId, Buffer.concat(begun.parts), begun.isLast);
  }

  #finishHeaders(streamId: number, block: Buffer, isLast: boolean): void {
    // It is decoded even if nobody wants it any more: it may change the table.
    const fields = this.#decoder.decode(block);
    this.#allowance.earn();
    const stream = this.#streams.open.get(streamId);
    if (stream !== undefined) {
      if (stream.isReceived) throw streamClosed();
      stream.hasHeaders = true;
      this.#noteReceived(stream, isLast);
      stream.user.takeHeaders(fields, isLast);
    } else if (this.#requests !== null && streamId % 2 === 1 && streamId > this.#streams.lastId) {
      this.#streams.lastId = streamId;
      this.#requests.takeRequest(streamId, fields, isLast);
    } else {
      this.#streams.ignore(streamId, isLast);
    }
  }

  #noteReceived(stream: Http2Stream, isLast: boolean): void {
    stream.isReceived = isLast;
    if (isLast && stream.isSent) this.#remove(stream);
  }

  #takeReset(frame: Frame): void {
    const { streamId, payload } = frame;
    checkFrame(frame, 4, 'stream');
    const stream = this.#streams.open.get(streamId);
    // Whoever gives up a request that was refused at its beginning has not waited for the answer either.
    const isUnanswered = this.#streams.forget(streamId) || stream !== undefined;
    const isGivenUp = this.#requests !== null && isUnanswered;
    this.#allowance.spend(isGivenUp ? resetCost : 1, this.#sender.frameCount);
    if (stream !== undefined) this.#fail(stream, { kind: 'reset', code: payload.readUInt32BE(0) });
    else this.#streams.checkOpened(streamId);
  }

  #takeSettings(frame: Frame): void {
    const { flags, payload } = frame;
    const isAck = (flags & frameFlag.ack) !== 0;
    checkFrame(frame, isAck ? 0 : null, 'connection');
    if (isAck) return;
    if (payload.length % 6 !== 0) throw sizeError();
    // The peer learns first that its settings hold, and then gets what they allow.
    this.#writer.settingsAck();
    for (let at = 0; at < payload.length; at += 6) {
      this.#applySetting(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
    }
    this.#hasSettings = true;
    this.#user.settingsReceived();
  }

  #applySetting(id: number, value: number): void {
    switch (id) {
      case settingId.headerTableSize:
        this.#writer.resizeHeaderTable(value);
        return;
      case settingId.enablePush:
        if (value > 1) throw protocolError('the setting of pushes is neither 0 nor 1');
        return;
      case settingId.maxConcurrentStreams:
        this.streamsMax = value;
        return;
      case settingId.isOrigin:
        this.isPeerOrigin = value === 1;
        return;
      case settingId.initialWindowSize:
        if (value > uint31Max)
          throw new Http2Error(errorCode.flowControlError, 'the peer sets too large a window');
        this.#sender.resizeStreams(value, this.#streams.open.values());
        return;
      case settingId.maxFrameSize:
        // This side sends no frame that is longer than what every peer must take.
        if (value < payloadMaxBytes || value >= 2 ** 24)
          throw protocolError('the peer sets an impossible frame size');
    }
  }

  #takeGoAway({ streamId, payload }: Frame): void {
    if (streamId !== 0) throw protocolError('a frame for the connection names a stream');
    if (payload.length < 8) throw sizeError();
    const code = payload.readUInt32BE(4);
    if (code !== errorCode.noError)
      this.#error ??= new Error(`the peer ends the connection with error ${code}`);
    this.#user.peerLeaves(payload.readUInt32BE(0) & uint31Max);
  }

  #takeWindowUpdate(frame: Frame): void {
    const { streamId, payload } = frame;
    checkFrame(frame, 4, 'any');
    const bytes = payload.readUInt32BE(0) & uint31Max;
    if (bytes === 0) throw protocolError('the peer gives room for nothing');
    if (streamId === 0) {
      this.#sender.grow(bytes);
      return;
    }
    const stream = this.#streams.open.get(streamId);
    if (stream === undefined) {
      this.#streams.checkOpened(streamId);
    } else if (stream.sendWindowBytes + bytes > uint31Max) {
      // The only mistake that must end a stream alone (RFC 9113, section 6.9.1). It costs as much as giving up.
      this.#allowance.spend(resetCost, this.#sender.frameCount);
      this.reset(stream, errorCode.flowControlError);
      stream.user.streamFailed({ kind: 'reset', code: errorCode.flowControlError });
    } else {
      this.#sender.growStream(stream, bytes);
    }
  }

  #fail(stream: Http2Stream, failure: StreamFailure): void {
    this.#remove(stream);
    stream.user.streamFailed(failure);
  }

  #remove(stream: Http2Stream): void {
    this.#streams.remove(stream);
    this.#sender.forget(stream);
    this.#user.streamClosed(stream);
  }

  #read(chunk: Buffer): void {
    try {
      this.#reader.read(this.#prefaceLeft === '' ? chunk : this.#withoutPreface(chunk));
    } catch (error) {
      if (!(error instanceof Http2Error)) throw error;
      this.#end(error);
    }
  }

  #withoutPreface(chunk: Buffer): Buffer {
    const bytes = Math.min(chunk.length, this.#prefaceLeft.length);
    if (chunk.toString('latin1', 0, bytes) !== this.#prefaceLeft.slice(0, bytes)) throw notHttp2();
    this.#prefaceLeft = this.#prefaceLeft.slice(bytes);
    return chunk.subarray(bytes);
  }

  /** Tells the peer what is wrong, and hangs up. */
  #end(error: Http2Error): void {
    // What is wrong with its first bytes explains nothing if they are no frame at all.
    this.#error ??= this.#hasSettings ? error : notHttp2();
    // A client has processed no stream of its peer. A server names the last that it has looked at: others are repeated.
    this.#writer.goAway(this.#requests === null ? 0 : this.#streams.lastId, error.code);
    this.#writer.flush();
    this.#duplex.destroy();
  }

  #close(): void {
    for (const stream of this.#streams.open.values()) this.#fail(stream, { kind: 'lost' });
    this.#user.closed();
  }
}
