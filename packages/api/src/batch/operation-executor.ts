import assert from 'node:assert/strict';
import {
  type CommandOutcome,
  type CommandResponse,
  isAccessRefusal,
  type KeyRange,
  type PutOutcome,
  StoreError,
} from '@quorate/kv';
import {
  type BatchedWrite,
  type Operation,
  type OperationBatch,
  PutManyResponse,
  type SessionStamp,
} from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import type { Auditor } from '../audit/audit-event.ts';
import type { CallStatistics } from '../metrics/call-statistics.ts';
import { ApiError } from '../errors/api-error.ts';
import { execute } from '../execute.ts';
import type { Guard } from '../pipeline/guard.ts';
import { keysOf, readRange, readTransaction } from '../kv/kv-reads.ts';
import { completeHeader, type Member } from '../member.ts';
import { checkStamp } from '../calls/session-metadata.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { OperationAudit } from './operation-audit.ts';
import { failureOf, toOperationFailure } from './operation-failure.ts';
import {
  decodeRequest,
  encodeResponse,
  isLight,
  isRead,
  isSerializable,
  type OperationRequest,
  type OperationResponse,
  operationsMax,
  pathOf,
  payloadOf,
  type ReadRequest,
  type WriteRequest,
} from './operation-request.ts';
import { checkPutMany, toPutManyResponse } from './put-many.ts';
import type { ResultQueue } from './result-queue.ts';

/** The most bytes of requests in one entry of the log. One request may be larger. */
const entryMaxBytes = 1024 * 1024;
/** The most bytes that a command adds to its writes, and that each write adds to its request and the name of its user. */
const overheadBytes = 80;

type Read = { readonly id: number; readonly request: ReadRequest };
type LightWrite = { readonly id: number; readonly write: BatchedWrite; readonly bytes: number };

/** What treats each operation like a call of its own. */
export type OperationOptions = {
  readonly guards: readonly Guard[];
  readonly audit?: Auditor | undefined;
  /** The largest command that the member proposes, in bytes. */
  readonly requestMaxBytes: number;
  readonly statistics: Pick<CallStatistics, 'writes' | 'reads'>;
};

/** Executes the operations of one stream. The light writes of a message share an entry of the log. */
export class OperationExecutor {
  readonly #member: Member;
  readonly #options: OperationOptions;
  readonly #context: StreamContext;
  readonly #results: ResultQueue;
  readonly #audit: OperationAudit | null;
  #responseMaxBytes = Infinity;

  constructor(member: Member, options: OperationOptions, context: StreamContext, results: ResultQueue) {
    this.#member = member;
    this.#options = options;
    this.#context = context;
    this.#results = results;
    this.#audit = options.audit === undefined ? null : new OperationAudit(options.audit, context);
  }

  /** Resolves when all operations of the message have their results. Rejects only if the server has a fault. */
  async execute(batch: OperationBatch): Promise<unknown> {
    const call = this.#callFor(batch);
    if (batch.responseMaxBytes > 0) this.#responseMaxBytes = batch.responseMaxBytes;
    const reads: Read[] = [];
    const lightWrites: LightWrite[] = [];
    const running: Promise<void>[] = [];
    const hasBatches = this.#member.clusterVersion.allows('writeBatch');
    let roomForPuts = operationsMax;
    for (const operation of batch.operations) {
      const { id } = operation;
      // The operation that runs would lose its line in the audit log.
      if (this.#audit?.awaits(id) === true) {
        this.#results.add({ id, response: noBytes, failure: idInUse });
        continue;
      }
      try {
        const request = decodeRequest(operation);
        if (request.$case === 'putMany') {
          checkPutMany(request.putMany, roomForPuts);
          roomForPuts -= request.putMany.keys.length;
        }
        this.#audit?.began(id, request);
        this.#admit(request);
        const session = stampOf(batch, operation);
        if (request.$case === 'putMany') {
          running.push(this.#settlePuts(id, execute(this.#member, request, call)));
        } else if (isRead(request)) {
          reads.push({ id, request });
        } else if (hasBatches && isLight(request) && this.#isPermitted(request, call)) {
          lightWrites.push({
            id,
            write: { operation: request, session, author: call.author },
            bytes: operation.request.length,
          });
        } else {
          running.push(this.#writeAlone(id, request, { ...call, session }));
        }
      } catch (error) {
        this.#fail(id, error);
      }
    }
    for (const writes of entriesOf(lightWrites, this.#options.requestMaxBytes, call))
      running.push(this.#writeTogether(writes, call));
    running.push(this.#readAll(reads, call));
    return Promise.all(running);
  }

  #callFor({ timeoutMs }: OperationBatch): Call {
    const call = this.#context.call();
    if (timeoutMs === 0) return call;
    return { ...call, deadlineMs: Math.min(call.deadlineMs, this.#member.clock.monotonicMs() + timeoutMs) };
  }

  #admit(request: OperationRequest): void {
    const path = pathOf[request.$case];
    const call = {
      kind: 'stream-request',
      path,
      request: payloadOf(request),
      context: this.#context,
    } as const;
    for (const guard of this.#options.guards) guard(call)?.();
  }

  /**
   * Throws if a write is not valid. Returns false if its user may not make it. A member that is behind may be wrong about
   * that, so such a write is proposed alone, and the member catches up before it refuses. So is a write during the
   * alarm NOSPACE, which waits if a compaction may end the alarm.
   */
  #isPermitted(request: WriteRequest, { author }: Call): boolean {
    try {
      this.#member.store.validate(request, author);
      return true;
    } catch (error) {
      if (error instanceof StoreError && (isAccessRefusal(error.code) || error.code === 'no-space'))
        return false;
      throw error;
    }
  }

  async #writeAlone(id: number, request: WriteRequest, call: Call): Promise<void> {
    const startMs = this.#member.clock.monotonicMs();
    try {
      const response = await execute(this.#member, request, call);
      this.#count('writes', 1, startMs);
      this.#answer(id, withHeader(this.#member, response));
    } catch (error) {
      this.#fail(id, error);
    }
  }

  /** Only the ids wait for the answers. The requests are garbage at once, which costs the collector nothing. */
  #writeTogether(writes: readonly LightWrite[], call: Call): Promise<void> {
    const [only] = writes;
    if (only?.write.operation !== undefined && writes.length === 1) {
      return this.#writeAlone(only.id, only.write.operation, { ...call, session: only.write.session });
    }
    const writeBatch = { writes: writes.map(({ write }) => write), isAcknowledged: false };
    const ids = writes.map(({ id }) => id);
    return this.#settleAll(ids, this.#member.propose({ $case: 'writeBatch', writeBatch }, call));
  }

  async #settleAll(ids: readonly number[], proposed: Promise<CommandResponse>): Promise<void> {
    const startMs = this.#member.clock.monotonicMs();
    try {
      const response = await proposed;
      assert(response.$case === 'writeBatch', 'a command is answered in kind');
      this.#count('writes', ids.length, startMs);
      ids.forEach((id, place) => this.#settle(id, response.outcomes[place]));
    } catch (error) {
      for (const id of ids) this.#fail(id, error);
    }
  }

  async #settlePuts(
    id: number,
    proposed: Promise<{ readonly outcomes: readonly PutOutcome[] }>,
  ): Promise<void> {
    const startMs = this.#member.clock.monotonicMs();
    try {
      const { outcomes } = await proposed;
      this.#count('writes', outcomes.length, startMs);
      const response = PutManyResponse.encode(toPutManyResponse(this.#member, outcomes)).finish();
      this.#results.add({ id, response, failure: undefined });
      this.#audit?.putsEnded(id, outcomes);
    } catch (error) {
      this.#fail(id, error);
    }
  }

  async #readAll(reads: readonly Read[], call: Call): Promise<void> {
    const startMs = this.#member.clock.monotonicMs();
    const serializable = reads.filter(({ request }) => isSerializable(request));
    for (const read of serializable) await this.#read(read, call);
    if (serializable.length > 0) this.#count('reads', serializable.length, startMs);
    if (serializable.length === reads.length) return;
    const others = reads.filter(({ request }) => !isSerializable(request));
    try {
      const isAllRanges = others.every(({ request }) => request.$case === 'range');
      const keys = (): readonly KeyRange[] =>
        others.flatMap(({ request }) => (request.$case === 'range' ? keysOf(request.range) : []));
      await this.#member.linearize(call, isAllRanges ? keys : 'everything');
    } catch (error) {
      for (const { id } of others) this.#fail(id, error);
      return;
    }
    for (const read of others) await this.#read(read, call);
    this.#count('reads', others.length, startMs);
  }

  /** Counts operations that have been answered together. */
  #count(sort: 'writes' | 'reads', number: number, startMs: number): void {
    const durationMs = this.#member.clock.monotonicMs() - startMs;
    this.#options.statistics[sort].observe(durationMs / 1000, number);
  }

  async #read({ id, request }: Read, call: Call): Promise<void> {
    await this.#results.room();
    try {
      const response: OperationResponse =
        request.$case === 'range'
          ? { $case: 'range', range: await readRange(this.#member, request.range, call) }
          : { $case: 'txn', txn: await readTransaction(this.#member, request.txn, call) };
      this.#answer(id, response);
    } catch (error) {
      this.#fail(id, error);
    }
  }

  #settle(id: number, outcome: CommandOutcome | undefined): void {
    assert(outcome !== undefined, 'each write of a batch has an outcome');
    if (outcome.ok) this.#answer(id, withHeader(this.#member, outcome.response));
    else this.#fail(id, outcome.error);
  }

  #answer(id: number, answer: OperationResponse): void {
    const response = encodeResponse(answer);
    if (response.length <= this.#responseMaxBytes) {
      this.#results.add({ id, response, failure: undefined });
      this.#audit?.ended(id, null);
    } else {
      // The words of a client that receives too much.
      const message = `Received message larger than max (${response.length} vs ${this.#responseMaxBytes})`;
      this.#fail(id, new ApiError('resource-exhausted', message, 'unknown'));
    }
  }

  /** Throws the error if it is a fault of the server. */
  #fail(id: number, error: unknown): void {
    const failure = failureOf(error);
    this.#results.add({ id, response: noBytes, failure: toOperationFailure(failure) });
    this.#audit?.ended(id, failure);
  }
}

const noBytes = new Uint8Array(0);
const idInUse = toOperationFailure(
  new ApiError('invalid-argument', 'an operation with this id has no result yet', 'none'),
);

/** Completes the header of a response from the state machine. */
function withHeader(member: Member, response: CommandResponse): OperationResponse {
  if (response.$case === 'put') return { $case: 'put', put: completeHeader(member, response.put) };
  if (response.$case === 'txn') return { $case: 'txn', txn: completeHeader(member, response.txn) };
  assert(response.$case === 'deleteRange', 'an operation is answered in kind');
  return { $case: 'deleteRange', deleteRange: completeHeader(member, response.deleteRange) };
}

/** The place of a write in the client's session. Throws `invalid-argument` if it makes no sense. */
function stampOf(
  { session, firstIncomplete }: OperationBatch,
  { sequence, nonce }: Operation,
): SessionStamp | undefined {
  if (sequence === 0) return undefined;
  const stamp = { session, sequence, firstIncomplete: Math.min(firstIncomplete, sequence), nonce };
  checkStamp(stamp);
  return stamp;
}

/** Divides writes into entries of the log. An entry of several must not be refused for its size. */
function* entriesOf(
  writes: readonly LightWrite[],
  requestMaxBytes: number,
  { author }: Call,
): Generator<readonly LightWrite[]> {
  const maxBytes = Math.min(entryMaxBytes, requestMaxBytes - overheadBytes);
  const addedBytes = overheadBytes + Buffer.byteLength(author?.user ?? '');
  let entry: LightWrite[] = [];
  let bytes = 0;
  for (const write of writes) {
    if (entry.length > 0 && bytes + write.bytes + addedBytes > maxBytes) {
      yield entry;
      entry = [];
      bytes = 0;
    }
    entry.push(write);
    bytes += write.bytes + addedBytes;
  }
  if (entry.length > 0) yield entry;
}
