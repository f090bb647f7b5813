/** What a client says first (RFC 9113, section 3.4). */
export const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';

/** The kinds of frames (RFC 9113, section 6). */
export const frameType = {
  data: 0,
  headers: 1,
  priority: 2,
  resetStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

/** Bits of a frame's flags. What they mean depends on its type, so that two names share a bit. */
export const frameFlag = { ack: 1, endStream: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

/** The settings that this side knows (RFC 9113, section 6.5.2). */
export const settingId = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
  /** Our own: the sender answers all streams itself. Other peers ignore it, and proxies pass no settings on. */
  isOrigin: 0xf051,
} as const;

/** Before each payload: its length (3 bytes), type, flags and stream (4 bytes). */
export const frameHeadBytes = 9;

/** The longest payload unless a peer allows more. This side never does, and never sends more. */
export const payloadMaxBytes = 16_384;

/** What a stream and a connection may send at first. */
export const defaultWindowBytes = 65_535;

/** The highest number of a stream, and the largest window. */
export const uint31Max = 2 ** 31 - 1;

export type Frame = {
  readonly type: number;
  readonly flags: number;
  /** 0 if it concerns the connection. */
  readonly streamId: number;
  readonly payload: Buffer;
};

/** Why a stream or a connection ends (RFC 9113, section 7). */
export const errorCode = {
  noError: 0,
  protocolError: 1,
  internalError: 2,
  flowControlError: 3,
  streamClosed: 5,
  frameSizeError: 6,
  refusedStream: 7,
  cancel: 8,
  compressionError: 9,
  enhanceYourCalm: 11,
  inadequateSecurity: 12,
} as const;

export type ErrorCode = (typeof errorCode)[keyof typeof errorCode];

/** The peer broke the protocol, or asks for too much. The connection ends; `code` tells the peer why. */
export class Http2Error extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.name = 'Http2Error';
    this.code = code;
  }
}
