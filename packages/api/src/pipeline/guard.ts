import type { CallContext } from '../calls/call-context.ts';
import type { StreamContext } from '../calls/stream-context.ts';

/** What a guard checks: a unary call, a stream, or a request on a stream that is already open. */
export type GuardedCall = {
  /** Such as `/etcdserverpb.KV/Put`. */
  readonly path: string;
} & (
  | {
      readonly kind: 'call';
      /** Decodes the request. Not for one with lists, because it is not known yet who calls. */
      readonly decode: () => unknown;
      readonly context: CallContext;
    }
  | { readonly kind: 'stream'; readonly context: StreamContext }
  | { readonly kind: 'stream-request'; readonly request: unknown; readonly context: StreamContext }
);

/**
 * Runs before every handler, and refuses a call by throwing, normally an `ApiError`. The returned function is called
 * when the call or the stream has ended. For a `stream-request`, it is called when the handler asks for the next
 * request.
 */
export type Guard = (call: GuardedCall) => (() => void) | null;
