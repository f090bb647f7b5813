import type { JoinedMessages, MethodDescription } from '@quorate/protocol';
import type { CallContext, IncomingCall } from './calls/call-context.ts';
import type { StreamContext } from './calls/stream-context.ts';

/** Answers a request. The error table translates what it throws. */
export type UnaryHandler<Request, Response> = (request: Request, context: CallContext) => Promise<Response>;

/**
 * Answers a request with a stream of responses. A client that does not read pauses the handler: each response is
 * requested only when there is room for it.
 */
export type StreamHandler<Request, Response> = (
  request: Request,
  context: StreamContext,
) => AsyncIterable<Response>;

/**
 * Answers a stream of requests with a stream of responses, in any order. The stream ends when the handler returns.
 *
 * `requests` never throws. It ends after the client's last request, and when the stream is over (`context.signal`). A
 * request is read from the network only when the handler asks for it.
 */
export type BidiHandler<Request, Response> = (
  requests: AsyncIterable<Request>,
  context: StreamContext,
) => AsyncIterable<Response | JoinedMessages>;

/** The same for many small requests: those come together that the client has sent at the same time. */
export type BatchHandler<Request, Response> = (
  requests: AsyncIterable<readonly Request[]>,
  context: StreamContext,
) => AsyncIterable<readonly Response[]>;

/** A method of the API with its handler. */
export type HandledMethod =
  | {
      readonly kind: 'unary';
      readonly description: MethodDescription<unknown, unknown>;
      readonly handle: UnaryHandler<unknown, unknown>;
    }
  | {
      readonly kind: 'server-stream';
      readonly description: MethodDescription<unknown, unknown>;
      readonly handle: StreamHandler<unknown, unknown>;
    }
  | {
      readonly kind: 'bidi-stream';
      readonly description: MethodDescription<unknown, unknown>;
      readonly handle: BidiHandler<unknown, unknown>;
    }
  | {
      readonly kind: 'batch-stream';
      readonly description: MethodDescription<unknown, unknown>;
      readonly handle: BatchHandler<unknown, unknown>;
    };

/**
 * A method as adapters such as gRPC and HTTP see it: encoded messages in, encoded messages out, and every error is an
 * `ApiError`. So adapters need no message types, and handlers know no transport.
 */
export type ApiMethod = { readonly path: string } & (
  | {
      readonly kind: 'unary';
      readonly invoke: (request: Uint8Array, call: IncomingCall) => Promise<Uint8Array>;
      /** Does the same with decoded messages, for adapters that have a protocol of their own. */
      readonly call: (request: unknown, call: IncomingCall) => Promise<unknown>;
    }
  | {
      readonly kind: 'server-stream';
      /** Yields responses in batches. A batch has the responses that were ready at the same time. */
      readonly invoke: (request: Uint8Array, call: IncomingCall) => AsyncIterable<JoinedMessages>;
    }
  | {
      readonly kind: 'bidi-stream';
      /**
       * Requests come in batches, too. `requests` may fail with an `ApiError`. It ends after the client's last request,
       * or when the connection closes.
       */
      readonly invoke: (
        requests: AsyncIterable<readonly Uint8Array[]>,
        call: IncomingCall,
      ) => AsyncIterable<JoinedMessages>;
    }
);

/** Binds a handler to a unary method. */
export function unary<Request, Response>(
  description: MethodDescription<Request, Response, false, false>,
  handle: UnaryHandler<Request, Response>,
): HandledMethod {
  return { kind: 'unary', description, handle } as unknown as HandledMethod;
}

/** Binds a handler to a method with a stream of responses. */
export function serverStream<Request, Response>(
  description: MethodDescription<Request, Response, false, true>,
  handle: StreamHandler<Request, Response>,
): HandledMethod {
  return { kind: 'server-stream', description, handle } as unknown as HandledMethod;
}

/** Binds a handler to a method with a stream of requests and a stream of responses. */
export function bidiStream<Request, Response>(
  description: MethodDescription<Request, Response, true, true>,
  handle: BidiHandler<Request, Response>,
): HandledMethod {
  return { kind: 'bidi-stream', description, handle } as unknown as HandledMethod;
}

/** Binds a handler of batches to a method with a stream of requests and a stream of responses. */
export function batchStream<Request, Response>(
  description: MethodDescription<Request, Response, true, true>,
  handle: BatchHandler<Request, Response>,
): HandledMethod {
  return { kind: 'batch-stream', description, handle } as unknown as HandledMethod;
}
