import { grpcStatus } from '@quorate/grpc/client';
import type { Route } from './endpoint-set.ts';
import { QuorateError } from '../quorate-error.ts';

/** What a call has tried before its first attempt. */
export const noRoutes: ReadonlySet<Route> = new Set();

/** The endpoints that a call has tried since its last pause, and the errors of those that were not available. */
export class Round {
  /** Most calls need no second endpoint, and no set. */
  #tried: ReadonlySet<Route> = noRoutes;
  #unavailable: QuorateError[] = [];

  get tried(): ReadonlySet<Route> {
    return this.#tried;
  }

  failed(route: Route, error: QuorateError): void {
    this.#tried = new Set([...this.#tried, route]);
    if (error.code === 'unavailable') this.#unavailable.push(error);
  }

  /** The error of the round. If several endpoints were not available, it names all of them. */
  summary(last: QuorateError): QuorateError {
    if (last.code !== 'unavailable' || this.#unavailable.length < 2) return last;
    const message = this.#unavailable.map((each) => each.message).join('; ');
    return new QuorateError('unavailable', message, { grpcCode: grpcStatus.unavailable, cause: last });
  }

  restart(): void {
    this.#tried = noRoutes;
    this.#unavailable = [];
  }
}

/**
 * Chooses the error to report after several attempts. A missing leader is more useful to know than an unreachable
 * member, and that more than a timeout. Of two equally useful errors, the newer one is reported.
 */
export function moreUseful(earlier: QuorateError | null, error: QuorateError): QuorateError {
  return earlier === null || rank(error) >= rank(earlier) ? error : earlier;
}

function rank({ code }: QuorateError): number {
  if (code === 'deadline-exceeded') return 0;
  return code === 'unavailable' ? 1 : 2;
}
