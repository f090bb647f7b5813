import {
  BinaryWriter,
  kvService,
  OperationMethod,
  operationsService,
  PutManyRequest,
  PutRequest,
  type PutResponse,
  sharedEntryMaxBytes,
} from '@quorate/protocol';
import type { WriteId } from '../sessions/client-session.ts';
import { attemptTimeoutMs, PreparedCall, type TimeLimit } from '../calls/prepared-call.ts';
import type { Sendable } from '../endpoints/sendable.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import type { WriteOrder } from '../sessions/write-order.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import type { PutResult } from '../keys/operation.ts';
import { answerMarginMs } from '../transport/answer-margin.ts';
import type { UnaryAttempt } from '../transport/connection.ts';
import { operationsMax } from '../transport/operation-message.ts';
import type { TracedCall } from '../diagnostics/messages.ts';

/** The tags of key and value in a PutManyRequest, and in a PutRequest. Their encodings differ in nothing else. */
const batchTags = { key: 26, value: 34 };
const putTags = { key: 10, value: 18 };

/** The maximum size of a batch, which a member applies without yielding. */
const putsMax = 1024;

const anyPut = putCall(PutRequest.create());

export type Entry = Pick<PutRequest, 'key' | 'value'>;

/** A put that is in no batch yet. It copies key and value, because the caller may reuse its arrays at once. */
export class WaitingPut implements Entry, TimeLimit {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly ticket: WriteTicket;
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly trace: TracedCall | null;
  readonly resolve: BatchedPut['resolve'];

  constructor({ key, value }: Entry, ticket: WriteTicket, limit: TimeLimit, resolve: BatchedPut['resolve']) {
    this.key = Buffer.from(key);
    this.value = Buffer.from(value);
    this.ticket = ticket;
    this.deadlineMs = limit.deadlineMs;
    this.timeoutMs = limit.timeoutMs;
    this.trace = limit.trace;
    this.resolve = resolve;
  }
}

/** A class, because it waits for an answer: see `PreparedCall`. */
export class BatchedPut implements TimeLimit {
  readonly writeId: WriteId;
  readonly ticket: WriteTicket;
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly trace: TracedCall | null;
  readonly resolve: (result: PutResult | Promise<PutResult>) => void;
  /** The offsets in the batch of the value's tag, and of the end of the value. */
  valueAt = 0;
  end = 0;

  constructor(
    writeId: WriteId,
    ticket: WriteTicket,
    { deadlineMs, timeoutMs, trace }: TimeLimit,
    resolve: BatchedPut['resolve'],
  ) {
    this.writeId = writeId;
    this.ticket = ticket;
    this.deadlineMs = deadlineMs;
    this.timeoutMs = timeoutMs;
    this.trace = trace;
    this.resolve = resolve;
  }
}

/**
 * Independent puts that are sent as one PUT_MANY operation. Keys and values are encoded at once, so a caller may reuse
 * its arrays.
 */
export class PutBatch implements Sendable {
  readonly path = operationsService.methods.execute.path;
  readonly kind = 'session-write';
  readonly to = 'leader';
  readonly isOperation = true;
  readonly signal = undefined;
  readonly puts: BatchedPut[] = [];
  /** The earliest deadline of all puts. */
  deadlineMs = Infinity;
  /** The puts that came behind an unfinished write. No other put ever gets a predecessor. */
  readonly #successors: BatchedPut[] = [];
  readonly #writer = new BinaryWriter();
  #body: Uint8Array | null = null;

  /**
   * A batch costs the members as much as a hundred puts, so its size grows with the client's calls in flight. The limit
   * leaves room for two batches in flight, so that client and members work in parallel.
   */
  isFull(callsInFlight: number): boolean {
    return this.puts.length >= Math.min(putsMax, Math.max(operationsMax, callsInFlight / 2));
  }

  get retryMinMs(): number {
    return 2 * answerMarginMs(this.timeoutMs);
  }

  get timeoutMs(): number {
    return (this.puts[0] as BatchedPut).timeoutMs;
  }

  /** Each put has its id in the client session, and the batch has none. No put may be added afterwards. */
  attempt(nowMs: number, endpoints: number, order: WriteOrder): UnaryAttempt {
    const { path, signal } = this;
    const timeoutMs = attemptTimeoutMs(this.deadlineMs - nowMs, endpoints === 1);
    return {
      path,
      body: this.#finish(order),
      timeoutMs,
      signal,
      session: null,
      operation: OperationMethod.PUT_MANY,
    };
  }

  maySend(order: WriteOrder, route: Route): boolean {
    return this.#successors.every(({ ticket, writeId: id }) =>
      order.maySend(ticket, { route, id, batch: this }),
    );
  }

  noteSent(order: WriteOrder, route: Route): void {
    for (const { ticket, writeId } of this.puts) order.sent(ticket, writeId, route);
  }

  tracedCalls(): readonly TracedCall[] {
    return this.puts.flatMap(({ trace }) => trace ?? []);
  }

  /**
   * Whether a put may join the batch. It must fit, belong to the same client session, and have a similar deadline,
   * because the server gives the batch one timeout.
   */
  takes(bytes: number, { session }: WriteId, { deadlineMs, timeoutMs }: TimeLimit): boolean {
    const first = this.puts[0] as BatchedPut;
    if (this.#writer.length + bytes > sharedEntryMaxBytes) return false;
    const toleranceMs = Math.min(timeoutMs, first.timeoutMs) / 4;
    return session === first.writeId.session && Math.abs(deadlineMs - first.deadlineMs) <= toleranceMs;
  }

  add({ key, value }: Entry, put: BatchedPut): void {
    put.valueAt = this.#writer.uint32(batchTags.key).bytes(key).length;
    put.end = this.#writer.uint32(batchTags.value).bytes(value).length;
    this.puts.push(put);
    if (put.ticket.blocker !== null) this.#successors.push(put);
    this.deadlineMs = Math.min(this.deadlineMs, put.deadlineMs);
  }

  /** The encoded PutManyRequest. No put may be added afterwards. */
  #finish(order: WriteOrder): Uint8Array {
    if (this.#body !== null) return this.#body;
    const rest = PutManyRequest.create({
      ...this.puts[0]?.writeId.stamp(),
      sequences: this.puts.map(({ writeId }) => writeId.sequence),
      nonces: this.puts.map(({ writeId }) => writeId.nonce),
      predecessors: this.#predecessors(order),
    });
    return (this.#body = PutManyRequest.encode(rest, this.#writer).finish());
  }

  #predecessors(order: WriteOrder): PutManyRequest['predecessors'] {
    if (this.#successors.length === 0) return undefined;
    // A put with a barrier is in no batch, so each has at most one predecessor.
    const sequences = this.puts.map(({ ticket, writeId }) => order.predecessors(ticket, writeId)?.[0] ?? 0);
    return sequences.some((each) => each !== 0) ? { sequences } : undefined;
  }

  /** Turns one of the puts into a separate call, without encoding it again. No put may be added afterwards. */
  callAt(index: number, order: WriteOrder): PreparedCall<PutResponse> {
    const put = this.puts[index] as BatchedPut;
    const start = index === 0 ? 0 : (this.puts[index - 1] as BatchedPut).end;
    // A lone put is never sent as a batch, so it needs no copy.
    const body = this.puts.length === 1 ? this.#writer.finish() : this.#finish(order).slice(start, put.end);
    body[0] = putTags.key;
    body[put.valueAt - start] = putTags.value;
    const call = new PreparedCall(anyPut, put, undefined, Infinity, body);
    call.writeId = put.writeId;
    call.ticket = put.ticket;
    order.unsent(put.ticket);
    return call;
  }
}

export function putCall(request: PutRequest): {
  readonly method: typeof kvService.methods.put;
  readonly request: PutRequest;
  readonly kind: 'session-write';
  readonly to: 'leader';
} {
  return { method: kvService.methods.put, request, kind: 'session-write', to: 'leader' } as const;
}
