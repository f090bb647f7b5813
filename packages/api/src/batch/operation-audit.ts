import assert from 'node:assert/strict';
import type { PutOutcome } from '@quorate/kv';
import type { Auditor } from '../audit/audit-event.ts';
import type { ApiError, StatusName } from '../errors/api-error.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { failureOf } from './operation-failure.ts';
import { type OperationRequest, pathOf, payloadOf } from './operation-request.ts';

/** Gives each operation of a stream a line in the audit log, and each put of a PUT_MANY. */
export class OperationAudit {
  readonly #log: Auditor;
  readonly #context: StreamContext;
  /** The requests that run, by id. */
  readonly #requests = new Map<number, OperationRequest>();

  constructor(log: Auditor, context: StreamContext) {
    this.#log = log;
    this.#context = context;
  }

  /** Whether a request with this id has begun, and has no line yet. */
  awaits(id: number): boolean {
    return this.#requests.has(id);
  }

  began(id: number, request: OperationRequest): void {
    this.#requests.set(id, request);
  }

  /**
   * A PUT_MANY that fails without an effect has one line, like a transaction, because not each of its keys is the reason.
   * Otherwise each key must be named.
   */
  ended(id: number, failure: ApiError | null): void {
    const request = this.#take(id);
    if (request === undefined) return;
    const status = failure?.status ?? 'ok';
    if (request.$case !== 'putMany') {
      this.#record(pathOf[request.$case], payloadOf(request), status);
      return;
    }
    const puts = request.putMany.keys.map((key) => ({ key }));
    for (const each of failure?.outcome === 'unknown' ? puts : [puts]) this.#record(pathOf.put, each, status);
  }

  /** Ends a PUT_MANY that was executed. */
  putsEnded(id: number, outcomes: readonly PutOutcome[]): void {
    const request = this.#take(id);
    assert(request?.$case === 'putMany', 'the puts have begun');
    outcomes.forEach((outcome, place) => {
      const status = typeof outcome === 'number' ? 'ok' : failureOf(outcome).status;
      this.#record(pathOf.put, { key: request.putMany.keys[place] }, status);
    });
  }

  #take(id: number): OperationRequest | undefined {
    const request = this.#requests.get(id);
    this.#requests.delete(id);
    return request;
  }

  #record(method: string, request: object, status: StatusName | 'ok'): void {
    const { author, connection } = this.#context;
    this.#log.record({
      user: author?.user ?? null,
      address: connection.remoteAddress,
      method,
      request,
      status,
    });
  }
}
