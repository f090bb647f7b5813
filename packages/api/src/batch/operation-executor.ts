import { isReadOnlyTransaction, isSerializableTransaction } from '@quorate/kv';
import {
  GetManyRequest,
  kvService,
  type Operation,
  type OperationBatch,
  OperationMethod,
  PutManyRequest,
} from '@quorate/protocol';
import type { CallContext } from '../calls/call-context.ts';
import { stampOf } from '../calls/session-metadata.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { ApiError } from '../errors/api-error.ts';
import { noRoomForAnswer, replicaFailure } from '../errors/error-table.ts';
import { deleteRange, put, range, txn } from '../kv/kv-methods.ts';
import { expiringPut } from '../lease/lease-methods.ts';
import type { UnaryMethod } from '../method.ts';
import { decodeRequest } from '../pipeline/pipeline.ts';
import { type BatchParts, operationsMax, toOperationFailure } from './batch-parts.ts';
import { IndependentGets } from './independent-gets.ts';
import { checkPuts, executePuts } from './independent-puts.ts';
import type { ResultQueue } from './result-queue.ts';
import { SharedWork } from './shared-work.ts';

type Read = { readonly id: number; readonly method: UnaryMethod; readonly request: unknown };
type Gets = { readonly id: number; readonly gets: IndependentGets };

const noBytes = new Uint8Array(0);
const noRoomForRead = (): ApiError => replicaFailure('overloaded');
const getsRpc = { path: range.rpc.path, request: GetManyRequest };
const putsRpc = { path: put.rpc.path, request: PutManyRequest };

/**
 * Executes the operations in one `OperationBatch` message. Each operation is decoded, and then runs through the
 * pipeline as if it were a call to etcd's KV service.
 */
export class OperationExecutor {
  readonly #parts: BatchParts;
  readonly #stream: StreamContext;
  readonly #results: ResultQueue;
  readonly #message: Omit<OperationBatch, 'operations'>;
  readonly #shared: SharedWork;
  readonly #startedMs: number;
  readonly #serializable: Read[] = [];
  readonly #linearizable: (Read | Gets)[] = [];
  #roomForPuts = operationsMax;
  #roomForGets = operationsMax;

  constructor(
    parts: BatchParts,
    stream: StreamContext,
    results: ResultQueue,
    message: Omit<OperationBatch, 'operations'>,
  ) {
    this.#parts = parts;
    this.#stream = stream;
    this.#results = results;
    this.#message = message;
    this.#shared = new SharedWork(parts.member, parts.requestMaxBytes);
    this.#startedMs = parts.member.clock.monotonicMs();
  }

  /** Resolves when all operations have their results. Never rejects. */
  execute(operations: readonly Operation[]): Promise<unknown> {
    const running: Promise<void>[] = [];
    for (const operation of operations) {
      try {
        const response = this.#begin(operation);
        if (response !== null) running.push(this.#answer(operation.id, response, noRoomForAnswer));
      } catch (error) {
        this.#fail(operation.id, error);
      }
    }
    this.#shared.flush();
    if (this.#serializable.length + this.#linearizable.length > 0) running.push(this.#readAll());
    return Promise.all(running);
  }

  /**
   * For a write, starts the write and returns the promise of its response. For a read, queues the read for `#readAll`
   * and returns null. Throws an ApiError if the operation is malformed.
   */
  #begin(operation: Operation): Promise<Uint8Array> | null {
    const { id, method, request: bytes } = operation;
    switch (method) {
      case OperationMethod.PUT:
        return this.#enter(put, decodeRequest(put.rpc, bytes), this.#context(operation));
      case OperationMethod.DELETE_RANGE:
        return this.#enter(deleteRange, decodeRequest(deleteRange.rpc, bytes), this.#context(operation));
      case OperationMethod.EXPIRING_PUT:
        return this.#enter(expiringPut, decodeRequest(expiringPut.rpc, bytes), this.#context(operation));
      case OperationMethod.PUT_MANY: {
        const request = decodeRequest(putsRpc, bytes);
        checkPuts(request, this.#roomForPuts);
        this.#roomForPuts -= request.keys.length;
        return executePuts(this.#parts, request, this.#context(operation));
      }
      case OperationMethod.RANGE: {
        const request = decodeRequest(kvService.methods.range, bytes);
        const { reads } = this.#shared;
        if (!request.serializable && reads !== 'everything') reads.push(request);
        (request.serializable ? this.#serializable : this.#linearizable).push({ id, method: range, request });
        return null;
      }
      case OperationMethod.GET_MANY: {
        const keys = decodeRequest(getsRpc, bytes).keys.slice(0, this.#roomForGets);
        this.#roomForGets -= keys.length;
        const gets = new IndependentGets(this.#parts, keys);
        if (this.#shared.reads !== 'everything') this.#shared.reads.push(...gets.requests);
        this.#linearizable.push({ id, gets });
        return null;
      }
      case OperationMethod.TXN: {
        const request = decodeRequest(kvService.methods.txn, bytes);
        if (!isReadOnlyTransaction(request)) return this.#enter(txn, request, this.#context(operation));
        const isSerializable = isSerializableTransaction(request);
        if (!isSerializable) this.#shared.reads = 'everything';
        (isSerializable ? this.#serializable : this.#linearizable).push({ id, method: txn, request });
        return null;
      }
    }
    throw new ApiError('unimplemented', `there is no method ${String(method)} for operations`, 'none');
  }

  /** Executes the reads one at a time. Each waits for room in the result queue, which provides backpressure. */
  async #readAll(): Promise<void> {
    const context = this.#context(null);
    for (const read of [...this.#serializable, ...this.#linearizable]) {
      if (!this.#results.hasRoom) {
        context.stages?.enter('admission');
        await this.#results.room();
        context.stages?.enter('queue');
      }
      const response =
        'gets' in read
          ? read.gets.execute(this.#shared, context, this.#message.responseMaxBytes || Infinity)
          : this.#enter(read.method, read.request, context);
      await this.#answer(read.id, response, noRoomForRead);
    }
  }

  /**
   * Creates the call context of an operation. Pass the operation as `write` if it writes, and null for reads. The
   * context of a single write gets its client session and sequence number, by which a retry is recognized.
   * Throws `invalid-argument` if `write` has an invalid sequence number.
   */
  #context(write: Operation | null): CallContext {
    const context = this.#stream.operation(this.#message.timeoutMs || null, this.#startedMs);
    context.batch = this.#shared;
    context.stages = this.#parts.slowRequests?.begin(this.#startedMs, context.connection);
    if (write === null) return context;
    context.requestBytes = write.request.length;
    if (write.sequence !== 0 && write.method !== OperationMethod.PUT_MANY)
      context.session = stampOf(this.#message, write);
    return context;
  }

  #enter(method: UnaryMethod, request: unknown, context: CallContext): Promise<Uint8Array> {
    return this.#parts.pipeline.operate(
      method,
      this.#parts,
      request,
      context,
      this.#message.responseMaxBytes || Infinity,
    );
  }

  #answer(id: number, answered: Promise<Uint8Array>, noRoom: () => ApiError): Promise<void> {
    return answered.then(
      (response) => {
        if (!this.#results.add({ id, response, failure: undefined })) this.#fail(id, noRoom());
      },
      (error: unknown) => this.#fail(id, error),
    );
  }

  #fail(id: number, error: unknown): void {
    if (error instanceof ApiError)
      this.#results.add({ id, response: noBytes, failure: toOperationFailure(error) });
    else this.#results.fail(error);
  }
}
