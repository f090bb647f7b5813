import { type FrameWriter, messageHeadBytes, writeMessageHead } from './frame-writer.ts';
import type { FieldList } from './header-encoder.ts';
import { defaultWindowBytes, errorCode, Http2Error, payloadMaxBytes, uint31Max } from './protocol.ts';

/** What this side sends on one stream. Only a `DataSender` changes it. */
export type SendingStream = {
  /** The number of the stream; 0 until it is opened. */
  id: number;
  /** How much this side may send; less than 0 after the peer has made the windows smaller. */
  sendWindowBytes: number;
  /** What waits to be sent, and its length together. Of the first piece `sentBytes` are gone already. */
  readonly unsent: Uint8Array[];
  unsentBytes: number;
  sentBytes: number;
  /** Nothing will follow what waits, but the trailers if there are any. */
  isEnding: boolean;
  trailers: FieldList | null;
  /** Everything was sent. */
  isSent: boolean;
  /** Wakes who waits until nothing is left to send. */
  wakeSender: (() => void) | null;
};

/** Is told of streams on which everything was sent. */
export interface SendingOwner<Stream extends SendingStream> {
  streamSent(stream: Stream): void;
}

const noBytes = new Uint8Array();

/**
 * Sends the data of all streams as the peer's windows and the network allow (RFC 9113, section 5.2). The streams take
 * turns, frame by frame, so that a long message holds up no other.
 */
export class DataSender<Stream extends SendingStream> {
  readonly #writer: FrameWriter;
  readonly #owner: SendingOwner<Stream>;
  /** What the peer allows for all streams together, and for each new one. */
  #windowBytes = defaultWindowBytes;
  #streamWindowBytes = defaultWindowBytes;
  /** Streams with something to send and a window for it. */
  readonly #ready = new Set<Stream>();
  /** How many frames with data were sent. */
  frameCount = 0;

  constructor(writer: FrameWriter, owner: SendingOwner<Stream>) {
    this.#writer = writer;
    this.#owner = owner;
  }

  /** Begins with what waits in a stream that has just been opened. */
  open(stream: Stream): void {
    stream.sendWindowBytes = this.#streamWindowBytes;
    if (stream.unsent.length > 0) this.#ready.add(stream);
    else if (stream.isEnding) this.#finish(stream);
    this.resume();
  }

  /** Sends a message now, or when there is room for it. Nothing may follow if it `isLast`, but the trailers. */
  send(stream: Stream, message: Uint8Array, isCompressed: boolean, isLast: boolean): void {
    stream.isEnding = isLast;
    const bytes = messageHeadBytes + message.length;
    if (stream.unsent.length === 0 && this.#hasRoom(stream, bytes)) {
      this.#count(stream, bytes);
      stream.isSent = isLast && stream.trailers === null;
      this.#writer.message(stream.id, message, isCompressed, stream.isSent);
      if (isLast) this.#finish(stream);
      return;
    }
    // A long message is not copied.
    const isCopied = bytes <= payloadMaxBytes;
    const head = new Uint8Array(isCopied ? bytes : messageHeadBytes);
    writeMessageHead(head, 0, message.length, isCompressed);
    if (isCopied) head.set(message, messageHeadBytes);
    this.#wait(stream, head);
    if (!isCopied) this.#wait(stream, message);
    this.resume();
  }

  /**
   * Sends data as it is, which is not empty: several messages with their heads, or what is for no gRPC client. Nothing
   * may follow if it `isLast`.
   */
  sendData(stream: Stream, data: Uint8Array, isLast: boolean): void {
    stream.isEnding = isLast;
    if (stream.unsent.length === 0 && this.#hasRoom(stream, data.length)) {
      this.#count(stream, data.length);
      stream.isSent = isLast && stream.trailers === null;
      this.#writer.data(stream.id, data, 0, data.length, stream.isSent);
      if (isLast) this.#finish(stream);
      return;
    }
    // What is short may lie in a much larger buffer, which must not stay in memory until a slow peer reads.
    this.#wait(stream, data.length <= payloadMaxBytes ? new Uint8Array(data) : data);
    this.resume();
  }

  /** Sends pieces as they are, none of which is empty. Nothing may follow, but the trailers. */
  sendLastPieces(stream: Stream, pieces: readonly Uint8Array[]): void {
    stream.isEnding = true;
    for (const piece of pieces) this.#wait(stream, piece);
    this.resume();
  }

  /** Says that nothing follows what was sent, but the trailers. */
  end(stream: Stream): void {
    stream.isEnding = true;
    if (stream.id !== 0 && stream.unsent.length === 0) this.#finish(stream);
  }

  /** The stream is over: what waits in it is dropped. */
  forget(stream: Stream): void {
    this.#ready.delete(stream);
    wake(stream);
  }

  /** The peer has room for more in all streams together. */
  grow(bytes: number): void {
    this.#windowBytes = grown(this.#windowBytes, bytes);
    this.resume();
  }

  /** The peer has room for more in one stream. Throws an Http2Error if that is more than there can be. */
  growStream(stream: Stream, bytes: number): void {
    stream.sendWindowBytes = grown(stream.sendWindowBytes, bytes);
    if (stream.unsent.length > 0) this.#ready.add(stream);
    this.resume();
  }

  /** The peer gives another window to each stream, those that are open included (RFC 9113, section 6.9.2). */
  resizeStreams(bytes: number, open: Iterable<Stream>): void {
    const difference = bytes - this.#streamWindowBytes;
    this.#streamWindowBytes = bytes;
    for (const stream of open) this.growStream(stream, difference);
  }

  /** Goes on where the peer or the network had no room. */
  resume(): void {
    if (this.#ready.size > 0) this.#writer.together(this.#sendReady);
  }

  readonly #sendReady = (): void => {
    // A stream that is added again comes again, behind the others.
    for (const stream of this.#ready) {
      if (this.#windowBytes <= 0 || this.#writer.isFull) return;
      this.#ready.delete(stream);
      if (stream.sendWindowBytes <= 0) continue;
      this.#sendFrame(stream);
      if (stream.unsent.length > 0) this.#ready.add(stream);
    }
  };

  #wait(stream: Stream, data: Uint8Array): void {
    stream.unsent.push(data);
    stream.unsentBytes += data.length;
    if (stream.id !== 0) this.#ready.add(stream);
  }

  #hasRoom(stream: Stream, bytes: number): boolean {
    return (
      bytes <= Math.min(payloadMaxBytes, this.#windowBytes, stream.sendWindowBytes) &&
      stream.id !== 0 &&
      !this.#writer.isFull
    );
  }

  #sendFrame(stream: Stream): void {
    const { unsent, sentBytes } = stream;
    const data = unsent[0] as Uint8Array;
    const bytes = Math.min(
      data.length - sentBytes,
      payloadMaxBytes,
      this.#windowBytes,
      stream.sendWindowBytes,
    );
    const end = sentBytes + bytes;
    if (end === data.length) unsent.shift();
    const isEmpty = unsent.length === 0;
    stream.isSent = isEmpty && stream.isEnding && stream.trailers === null;
    this.#writer.data(stream.id, data, sentBytes, end, stream.isSent);
    this.#count(stream, bytes);
    stream.unsentBytes -= bytes;
    stream.sentBytes = end === data.length ? 0 : end;
    if (!isEmpty) return;
    wake(stream);
    if (stream.isEnding) this.#finish(stream);
  }

  #count(stream: Stream, bytes: number): void {
    this.frameCount += 1;
    this.#windowBytes -= bytes;
    stream.sendWindowBytes -= bytes;
  }

  /** All data was sent. The end of it, and trailers, need no room. */
  #finish(stream: Stream): void {
    if (stream.trailers !== null) this.#writer.headers(stream.id, stream.trailers, true);
    else if (!stream.isSent) this.#writer.data(stream.id, noBytes, 0, 0, true);
    stream.isSent = true;
    this.#owner.streamSent(stream);
  }
}

function wake(stream: SendingStream): void {
  const { wakeSender } = stream;
  stream.wakeSender = null;
  wakeSender?.();
}

function grown(windowBytes: number, bytes: number): number {
  const sum = windowBytes + bytes;
  if (sum <= uint31Max) return sum;
  throw new Http2Error(errorCode.flowControlError, 'the peer gives more room than there can be');
}

/** How much a peer may send before this side has used it (RFC 9113, section 5.2). */
export class ReceiveWindow {
  readonly #bytes: number;
  #leftBytes: number;
  /** Used by this side, which the peer has not been told yet. */
  #usedBytes = 0;

  constructor(bytes: number) {
    this.#bytes = bytes;
    this.#leftBytes = bytes;
  }

  /** Counts what came. Throws an Http2Error if it is more than was allowed. */
  receive(bytes: number): void {
    if (bytes > this.#leftBytes) {
      throw new Http2Error(errorCode.flowControlError, 'the peer sends more than it may');
    }
    this.#leftBytes -= bytes;
  }

  /** Counts what was used. Returns what the peer is to be told, which is half of the window at once, or else 0. */
  use(bytes: number): number {
    this.#usedBytes += bytes;
    if (this.#usedBytes * 2 < this.#bytes) return 0;
    const granted = this.#usedBytes;
    this.#leftBytes += granted;
    this.#usedBytes = 0;
    return granted;
  }
}
