import type { WriteOrder } from '../sessions/write-order.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import type { CallKind } from '../transport/call-failure.ts';
import type { UnaryAttempt } from '../transport/connection.ts';
import type { Route } from './route.ts';
import type { TracedRequest } from '../diagnostics/request-events.ts';

/** A request that can be sent to any endpoint, and more than once: a call, or a batch of puts or gets. */
export interface Sendable extends TracedRequest {
  readonly path: string;
  readonly kind: CallKind;
  readonly to: 'leader' | 'any' | Route;
  readonly deadlineMs: number;
  /** The call began this long before its deadline. */
  readonly timeoutMs: number;
  /** No further attempt begins if less time than this is left. */
  readonly retryMinMs: number;
  readonly signal: AbortSignal | undefined;
  /** Whether the request uses the operation stream, if the server has one. */
  readonly isOperation: boolean;
  /** The position of a single write in the client's write order. */
  readonly ticket?: WriteTicket | null;
  /** Builds the next attempt. `endpoints` is the number of endpoints that the client can choose from. */
  attempt(nowMs: number, endpoints: number, order: WriteOrder): UnaryAttempt;
  /** Whether the request can be sent on `route` now without overtaking an earlier write. */
  maySend(order: WriteOrder, route: Route): boolean;
  noteSent(order: WriteOrder, route: Route): void;
}
