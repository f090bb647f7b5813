import { grpcStatus, localStatus } from '@quorate/grpc/client';
import { PutManyResponse, PutRequest, WireError } from '@quorate/protocol/internal';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller, HeldWrites } from '../calls/caller.ts';
import { DirectWrites } from '../calls/direct-writes.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import { PreparedCall, type TimeLimit, timeLimitOf } from '../calls/prepared-call.ts';
import { Delivery } from '../endpoints/race.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import { defer } from '../clock.ts';
import { type PutResult, toPutResult } from '../keys/operation.ts';
import { rejected } from '../quorate-error.ts';
import { refusalOf, toFailure, type TransportFailure } from '../transport/transport-failure.ts';
import { BatchedPut, type Entry, PutBatch, putCall, WaitingPut } from './put-batch.ts';
import { withJson } from '../with-json.ts';

/** A larger put is a call of its own. Few would fit into a batch, and it would be copied more often. */
const putMaxBytes = 64 * 1024;
/** The most bytes for the tags and the lengths of key and value. */
const overheadMaxBytes = 12;

/**
 * Sends the puts of one iteration of the event loop that set a value and do nothing else together, in as few batches as they
 * fit into. That is their common first attempt. Each put that does not succeed with it continues as an ordinary call, so it is
 * retried, and fails, like one.
 */
export class PutBatcher implements HeldWrites {
  readonly #caller: Caller;
  /** The puts whose wait for their key has just ended. */
  readonly #woken: WaitingPut[] = [];
  #batch: PutBatch | null = null;
  #isSendScheduled = false;
  /** At the end of the last iteration with puts. Within an iteration, the number lacks the callers that have yet to make their next put. */
  #callsInFlight = 0;

  constructor(caller: Caller) {
    this.#caller = caller;
    caller.heldWrites = this;
  }

  /** Makes a put, in a batch if it can travel in one. Throws `invalid-argument`. */
  put(request: PutRequest, options: CallOptions): Promise<PutResult> {
    const caller = this.#caller;
    if (options.signal !== undefined || !this.#takes(request))
      return caller.callFor(putCall(request), options, toPutResult);
    const limit = timeLimitOf(options, caller.settings);
    const { order } = caller.sender;
    const ticket = order.enter([request], 'light');
    DirectWrites.of(caller)?.forEach((writes) => writes.noteRequest(putCall(request).method.path, request));
    // This is quicker than Promise.withResolvers.
    return new Promise((resolve) => {
      if (ticket.blocker !== null && order.delays(ticket))
        this.#wait(new WaitingPut(request, ticket, limit, resolve));
      else this.#admit(request, ticket, limit, resolve);
    });
  }

  /** Most puts of a hot key pass here, so they go on together and without further promises. */
  #wait(put: WaitingPut): void {
    const { order } = this.#caller.sender;
    order.beginWait(put.ticket, put, (failure) => {
      if (failure !== undefined) put.resolve(failure.finally(() => order.leave(put.ticket, 'unserved')));
      else if (this.#woken.push(put) === 1) void Promise.resolve().then(() => this.#admitWoken());
    });
  }

  #admitWoken(): void {
    // Each put wakes the next one of its key, which makes the list longer.
    for (const put of this.#woken) this.#admit(put, put.ticket, put, put.resolve);
    this.#woken.length = 0;
  }

  #admit(entry: Entry, ticket: WriteTicket, limit: TimeLimit, resolve: BatchedPut['resolve']): void {
    const wait = this.#caller.admit(ticket, limit, undefined);
    if (wait === null) return this.#add(entry, ticket, limit, resolve);
    const kept = new WaitingPut(entry, ticket, limit, resolve);
    wait
      .then(() => this.#add(kept, ticket, limit, resolve))
      .catch((error: unknown) => resolve(rejected(error)));
  }

  /** Begins the waiting puts as calls of their own. */
  sendIndividually(): void {
    const batch = this.#batch;
    this.#batch = null;
    if (batch !== null) this.#beginEach(batch);
  }

  #takes({ key, value, lease, prevKv, ignoreValue, ignoreLease }: PutRequest): boolean {
    if (lease !== 0n || prevKv || ignoreValue || ignoreLease) return false;
    const maxBytes = Math.min(putMaxBytes, this.#caller.settings.requestMaxBytes - overheadMaxBytes);
    if (key.length + value.length > maxBytes) return false;
    return this.#batch !== null || this.#caller.sender.pick('leader').connection.takesPutMany === true;
  }

  #add(request: Entry, ticket: WriteTicket, limit: TimeLimit, resolve: BatchedPut['resolve']): void {
    const writeId = this.#caller.sessions.next();
    const { order } = this.#caller.sender;
    if (writeId === null || (ticket.blocker !== null && !this.#mayFollowInBatch(ticket))) {
      const call = new PreparedCall(putCall(PutRequest.create(request)), limit, undefined, Infinity);
      call.writeId = writeId;
      call.ticket = ticket;
      return resolve(this.#caller.begin(call, toPutResult));
    }
    if (this.#batch?.takes(request.key.length + request.value.length, writeId, limit) === false) this.#send();
    const batch = (this.#batch ??= this.#open());
    batch.add(request, new BatchedPut(writeId, ticket, limit, resolve));
    order.batched(ticket, writeId, batch);
    // A full batch does not wait, so that the member works on it while the callers make more puts.
    if (batch.isFull(this.#callsInFlight)) this.#send();
  }

  #mayFollowInBatch(ticket: WriteTicket): boolean {
    const { order } = this.#caller.sender;
    // Unless the cluster checks the order, a put stays in the message of the write that it follows.
    const goesAlone = ticket.barrier !== null || (ticket.blocker?.batch === null && !order.isChecked);
    return !goesAlone && order.maySend(ticket, null);
  }

  #open(): PutBatch {
    if (!this.#isSendScheduled) {
      this.#isSendScheduled = true;
      defer(this.#caller.settings.clock, () => {
        this.#isSendScheduled = false;
        this.#callsInFlight = this.#caller.limiter.active;
        this.#send();
      });
    }
    return new PutBatch();
  }

  /** Ordinary calls know how to wait for a connection and a login. */
  #send(): void {
    const batch = this.#batch;
    if (batch === null) return;
    this.#batch = null;
    if (batch.puts.length === 1) return this.#beginEach(batch);
    const route = this.#caller.sender.pick('leader');
    const { isReady, takesPutMany = false } = route.connection;
    const isPossible = isReady && takesPutMany && this.#caller.settings.login.isReady;
    if (isPossible && batch.maySend(this.#caller.sender.order, route)) void this.#attempt(batch, route);
    else this.#beginEach(batch);
  }

  #beginEach(batch: PutBatch): void {
    const { order } = this.#caller.sender;
    batch.puts.forEach((put, index) =>
      put.resolve(this.#caller.begin(batch.callAt(index, order), toPutResult)),
    );
  }

  async #attempt(batch: PutBatch, first: Route): Promise<void> {
    const { sender } = this.#caller;
    const { health, leader } = sender;
    const { puts } = batch;
    const named = sender.cluster.current;
    let delivery: Delivery;
    try {
      delivery = await sender.send(batch, first);
    } catch (fault) {
      for (const put of puts) this.#end(put, rejected(fault));
      return;
    }
    const { route, token, result, hasOpenCopy } = delivery;
    const continueAlone = (put: BatchedPut, index: number, failure: TransportFailure): void => {
      const call = batch.callAt(index, sender.order);
      const ended = sender.judge(call, new Delivery(route, token, { ok: false, failure }, hasOpenCopy));
      put.resolve(this.#caller.complete(call, ended).then(toPutResult));
    };
    if (!result.ok) {
      const { failure } = result;
      if (mayBeCausedByOnePut(failure) && !hasOpenCopy) this.#beginEach(batch);
      else puts.forEach((put, index) => continueAlone(put, index, failure));
      return;
    }
    const response = decodeResponse(result.body);
    const foreign = sender.cluster.check(route.endpoint, response.header, named);
    if (foreign !== null) return puts.forEach((put, index) => continueAlone(put, index, foreign));
    health.reportSuccess(route, response.failures.length < puts.length);
    leader.observe(route, response);
    const failures = new Map(response.failures.map(({ place: index, failure }) => [index, failure]));
    puts.forEach((put, index) => {
      const revision = response.revisions[index] ?? 0;
      if (revision !== 0) return this.#end(put, withJson({ revision, previous: null, lease: 0n }));
      const stated = failures.get(index);
      continueAlone(put, index, stated === undefined ? noResult : refusalOf(stated));
    });
  }

  #end(put: BatchedPut, result: PutResult | Promise<never>): void {
    this.#caller.end(put);
    put.resolve(result);
  }
}

const noResult = toFailure(localStatus(grpcStatus.internal, 'a put has neither a revision nor a failure'));

/** Whether a batch had no effect, and was refused perhaps for one of its puts, their size together, or its form. */
function mayBeCausedByOnePut({ statedOutcome, grpcCode }: TransportFailure): boolean {
  if (grpcCode === grpcStatus.unimplemented) return statedOutcome !== 'unknown';
  return (
    statedOutcome === 'none' &&
    (grpcCode === grpcStatus.invalidArgument || grpcCode === grpcStatus.permissionDenied)
  );
}

/** A malformed response has no result for any put. */
function decodeResponse(bytes: Uint8Array): PutManyResponse {
  try {
    return PutManyResponse.decode(bytes);
  } catch (error) {
    if (error instanceof WireError) return PutManyResponse.create();
    throw error;
  }
}
