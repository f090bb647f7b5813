import type { CommandOutcome } from '@quorate/kv';
import type { AuditLog } from '../../authentication/audit-log.ts';
import type { StatusName } from '../api-error.ts';
import type { StreamContext } from '../stream-context.ts';
import { failureOf } from './operation-failure.ts';
import { type OperationRequest, pathOf, payloadOf } from './operation-request.ts';

/** Gives each operation of a stream a line in the audit log, and each put of a PUT_MANY. */
export class OperationAudit {
  readonly #log: Pick<AuditLog, 'record'>;
  readonly #context: StreamContext;
  /** The requests that run, by id. */
  readonly #requests = new Map<number, OperationRequest>();

  constructor(log: Pick<AuditLog, 'record'>, context: StreamContext) {
    this.#log = log;
    this.#context = context;
  }

  began(id: number, request: OperationRequest): void {
    this.#requests.set(id, request);
  }

  /** `outcomes` are those of a PUT_MANY that was executed. */
  ended(id: number, status: StatusName | 'ok', outcomes: readonly CommandOutcome[] = []): void {
    const request = this.#requests.get(id);
    if (request === undefined) return;
    this.#requests.delete(id);
    const method = pathOf[request.$case];
    if (request.$case !== 'putMany') {
      this.#record(method, payloadOf(request), status);
      return;
    }
    request.putMany.keys.forEach((key, place) => {
      const outcome = outcomes[place];
      this.#record(method, { key }, outcome?.ok === false ? failureOf(outcome.error).status : status);
    });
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
