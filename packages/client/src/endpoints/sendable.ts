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
  /** No further attempt begins if less time than this is left. */
  readonly retryMinMs: number;
  readonly signal: AbortSignal | undefined;
  /** Whether it travels on the stream of operations, if the server has one. */
  readonly isOperation: boolean;
  /** The place of a single write in the order of writes. */
  readonly ticket?: WriteTicket | null;
  /** The next attempt, if there are so many endpoints. */
  attempt(nowMs: number, endpoints: number, order: WriteOrder): UnaryAttempt;
  /** Whether it would overtake no earlier write if it were sent there now. */
  maySend(order: WriteOrder, route: Route): boolean;
  noteSent(order: WriteOrder, route: Route): void;
}
