import type { Fields } from './http2/header-decoder.ts';
import type { StreamFailure } from './http2/http2-stream.ts';
import { errorCode } from './http2/protocol.ts';

/** The status codes of gRPC that are told apart. */
export const grpcStatus = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

/** How a call ended. */
export type CallStatus = {
  /** The gRPC status code. */
  readonly code: number;
  readonly message: string;
  /** What the server sent with its status; null if it sent none, and this side found out how the call ended. */
  readonly trailers: Fields | null;
  /** The server certainly did nothing with the request: it never got it, or says that it did not look at it. */
  readonly isUnprocessed: boolean;
};

/** A status that this side found: the server has said nothing about it. */
export function localStatus(code: number, message: string): CallStatus {
  return { code, message, trailers: null, isUnprocessed: false };
}

/** What the server says at the end of a call, in the last fields that it sent. */
export function statusOf(fields: Fields | null): CallStatus {
  const text = fields?.get('grpc-status');
  if (text !== undefined) {
    return {
      code: /^\d+$/.test(text) ? Number(text) : grpcStatus.unknown,
      message: decodeMessage(fields?.get('grpc-message') ?? ''),
      trailers: fields,
      isUnprocessed: false,
    };
  }
  const httpStatus = Number(fields?.get(':status') ?? 200);
  // HAProxy ends a stream like this when it loses the server, and at its idle timeout.
  if (httpStatus === 200)
    return localStatus(grpcStatus.unavailable, 'the server ended the call without a status');
  return localStatus(codeOfHttpStatus.get(httpStatus) ?? grpcStatus.unknown, `HTTP status ${httpStatus}`);
}

/** What the end of its stream means for a call. */
export function statusOfFailure(failure: StreamFailure): CallStatus {
  switch (failure.kind) {
    case 'lost':
      return localStatus(grpcStatus.unavailable, 'the connection was lost');
    case 'unprocessed':
      return unprocessed;
    case 'reset': {
      if (failure.code === errorCode.refusedStream) return unprocessed;
      const code = codeOfReset.get(failure.code) ?? grpcStatus.internal;
      return localStatus(code, `Received RST_STREAM with code ${failure.code}`);
    }
  }
}

/** A server that refuses a stream, or whose goodbye names an earlier one as the last, has done nothing with it. */
const unprocessed: CallStatus = {
  ...localStatus(grpcStatus.unavailable, 'the request was turned away before anything was done with it'),
  isUnprocessed: true,
};

/** Everything but printable ASCII, and the percent sign itself, is sent as the percent-encoded bytes of its UTF-8. */
export function encodeMessage(message: string): string {
  return message.toWellFormed().replace(/[^\x20-\x24\x26-\x7e]/gu, encodeURIComponent);
}

/** Undoes the percent-encoding of a status message. */
function decodeMessage(message: string): string {
  try {
    return decodeURIComponent(message);
  } catch {
    // It is not encoded as it should be. It is for people to read, and better than none.
    return message;
  }
}

/** What a proxy means that answers without a word of gRPC (gRPC's page "HTTP to gRPC Status Code Mapping"). */
const codeOfHttpStatus: ReadonlyMap<number, number> = new Map([
  [400, grpcStatus.internal],
  [401, grpcStatus.unauthenticated],
  [403, grpcStatus.permissionDenied],
  [404, grpcStatus.unimplemented],
  [429, grpcStatus.unavailable],
  [502, grpcStatus.unavailable],
  [503, grpcStatus.unavailable],
  [504, grpcStatus.unavailable],
]);

const codeOfReset: ReadonlyMap<number, number> = new Map<number, number>([
  [errorCode.cancel, grpcStatus.cancelled],
  [errorCode.enhanceYourCalm, grpcStatus.resourceExhausted],
  [errorCode.inadequateSecurity, grpcStatus.permissionDenied],
]);
