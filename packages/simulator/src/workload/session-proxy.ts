import type { UnaryAttempt, UnaryResult } from '@quorate/client';
import { batchedWritesOf, type CommandBody } from '@quorate/kv';
import {
  fastWritesService,
  kvService,
  OperationMethod,
  PutManyRequest,
  RecordRequest,
  sessionsService,
  type SessionStamp,
} from '@quorate/protocol';
import type { Interceptor } from '../clients/client-process.ts';
import { localFailure } from '../clients/simulated-call.ts';

const { put, deleteRange, txn, compact } = kvService.methods;

/** Learns the session and the sequence number of a write. */
type StampListener = (body: CommandBody, stamp: Pick<SessionStamp, 'session' | 'sequence'>) => void;

/**
 * Reads the sequence number of each write from the wire, because the client does not tell it. By that number the log
 * shows what became of a write without an answer.
 */
export class SessionProxy implements Interceptor {
  readonly #hasSessions: boolean;
  readonly #stamped: StampListener;

  /** Without `hasSessions` it refuses to open one, as etcd does. The client then writes like a client of etcd. */
  constructor(hasSessions: boolean, stamped: StampListener) {
    this.#hasSessions = hasSessions;
    this.#stamped = stamped;
  }

  unary({ path, body, session, operation }: UnaryAttempt): UnaryResult | null {
    if (path === sessionsService.methods.open.path && !this.#hasSessions) {
      return { ok: false, failure: { ...localFailure('unimplemented', 'unknown service'), isStated: true } };
    }
    if (session !== null) this.#stamped(commandOf(path, body), session);
    if (operation !== OperationMethod.PUT_MANY) return null;
    for (const write of batchedWritesOf(PutManyRequest.decode(body), undefined)) {
      if (write.operation !== undefined && write.session !== undefined)
        this.#stamped(write.operation, write.session);
    }
    return null;
  }

  streamed(path: string, body: Uint8Array): void {
    if (path !== fastWritesService.methods.record.path) return;
    const { session, writes } = RecordRequest.decode(body);
    for (const { operation, sequence } of writes) {
      if (operation !== undefined) this.#stamped(operation, { session, sequence });
    }
  }
}

function commandOf(path: string, body: Uint8Array): CommandBody {
  if (path === put.path) return { $case: 'put', put: put.request.decode(body) };
  if (path === txn.path) return { $case: 'txn', txn: txn.request.decode(body) };
  if (path === compact.path) return { $case: 'compaction', compaction: compact.request.decode(body) };
  return { $case: 'deleteRange', deleteRange: deleteRange.request.decode(body) };
}
