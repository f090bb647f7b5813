import { grpcStatus, localStatus } from '@quorate/grpc/client';
import {
  OperationMethod,
  operationsService,
  PutManyRequest,
  PutManyResponse,
  PutRequest,
  WireError,
} from '@quorate/protocol/internal';
import { defer } from '../clock.ts';
import type { CallLimiter } from './call-limiter.ts';
import type { Settings } from './client-options.ts';
import type { UnaryResult } from '../transport/connection.ts';
import type { EndpointSet, Route } from './endpoint-set.ts';
import type { LeaderTracker } from './leader-tracker.ts';
import type { PutResult } from './put-result.ts';
import { attemptTimeoutMs, type TimeLimit } from './prepared-call.ts';
import { BatchedPut, PutBatch } from './put-batch.ts';
import { rejected } from '../quorate-error.ts';
import { noRoutes } from './round.ts';
import { refusalOf, toFailure, type TransportFailure } from '../transport/transport-failure.ts';
import type { WritePlace, WriteSessions } from './write-sessions.ts';

/** A larger put is a call of its own. Few would fit into a batch, and it would be copied more often. */
const putMaxBytes = 64 * 1024;
/** The most bytes for the tags and the lengths of key and value. */
const overheadMaxBytes = 12;

/** Each put has its place in the session, and the operation has none. */
const putMany = {
  path: operationsService.methods.execute.path,
  operation: OperationMethod.PUT_MANY,
  session: null,
  signal: undefined,
};

/** An attempt that has ended, and the token that it had. */
export type EndedAttempt = {
  readonly route: Route;
  readonly token: string | null;
  readonly result: UnaryResult;
};

/** Takes over the puts that a PUT_MANY has not completed. */
export interface PutCaller {
  /**
   * Completes a put as a call of its own, and gives its slot and its place back. `first` is its first attempt if that was
   * made.
   */
  completePut(
    request: PutRequest,
    limit: TimeLimit,
    place: WritePlace | null,
    first: EndedAttempt | null,
  ): Promise<PutResult>;
}

/** What the batcher shares with the caller. */
export type PutBatcherParts = {
  readonly caller: PutCaller;
  readonly endpoints: EndpointSet;
  readonly leader: LeaderTracker;
  readonly limiter: CallLimiter;
  readonly sessions: WriteSessions;
  readonly settings: Pick<Settings, 'clock' | 'login' | 'requestMaxBytes'>;
};

/**
 * Sends the puts of one turn of the event loop that set a value and do nothing else together, in as few PUT_MANY as they
 * fit into. That is their common first attempt. Each put that does not succeed with it continues as an ordinary call, so it is
 * repeated, and fails, like one.
 */
export class PutBatcher {
  readonly #parts: PutBatcherParts;
  #batch: PutBatch | null = null;
  #isSendScheduled = false;

  constructor(parts: PutBatcherParts) {
    this.#parts = parts;
  }

  /** Whether this put can travel in a PUT_MANY. */
  takes({ key, value, lease, prevKv, ignoreValue, ignoreLease }: PutRequest): boolean {
    if (lease !== 0n || prevKv || ignoreValue || ignoreLease) return false;
    const maxBytes = Math.min(putMaxBytes, this.#parts.settings.requestMaxBytes - overheadMaxBytes);
    if (key.length + value.length > maxBytes) return false;
    return this.#batch !== null || this.#route().connection.takesPutMany === true;
  }

  /** Makes a put that `takes` has accepted. */
  put({ key, value }: PutRequest, limit: TimeLimit): Promise<PutResult> {
    const wait = this.#parts.limiter.acquire(limit.deadlineMs, undefined);
    if (wait === null) return this.#add(key, value, limit);
    // The caller may fill its arrays again at once.
    const [keptKey, keptValue] = [Buffer.from(key), Buffer.from(value)];
    return wait.then(() => this.#add(keptKey, keptValue, limit));
  }

  /** Begins the waiting puts as calls of their own. Called before any other write, which would overtake them. */
  dissolve(): void {
    const batch = this.#batch;
    this.#batch = null;
    if (batch !== null) this.#continue(batch.puts, batch.finish(), null);
  }

  #add(key: Uint8Array, value: Uint8Array, limit: TimeLimit): Promise<PutResult> {
    const { sessions, caller } = this.#parts;
    const place = sessions.next();
    if (place === null) return caller.completePut(PutRequest.create({ key, value }), limit, null, null);
    if (this.#batch?.takes(key.length + value.length, place, limit) === false) this.#send();
    const batch = (this.#batch ??= this.#open());
    // This is quicker than Promise.withResolvers.
    const promise = new Promise<PutResult>((resolve) =>
      batch.add(key, value, new BatchedPut(place, limit, resolve)),
    );
    // A full batch does not wait, so that the member works on it while the callers make more puts.
    if (batch.isFull) this.#send();
    return promise;
  }

  #open(): PutBatch {
    if (!this.#isSendScheduled) {
      this.#isSendScheduled = true;
      defer(this.#parts.settings.clock, () => {
        this.#isSendScheduled = false;
        this.#send();
      });
    }
    return new PutBatch();
  }

  #route(): Route {
    return this.#parts.endpoints.pick(this.#parts.leader.route(), noRoutes);
  }

  /** Ordinary calls know how to wait for a connection and a login. */
  #send(): void {
    const batch = this.#batch;
    if (batch === null) return;
    const route = this.#route();
    const { isReady, takesPutMany = false } = route.connection;
    if (batch.puts.length > 1 && isReady && takesPutMany && this.#parts.settings.login.isReady) {
      this.#batch = null;
      void this.#attempt(batch, route);
    } else {
      this.dissolve();
    }
  }

  async #attempt(batch: PutBatch, route: Route): Promise<void> {
    const { endpoints, settings } = this.#parts;
    const { puts, deadlineMs } = batch;
    const { token } = settings.login;
    const body = batch.finish();
    const timeoutMs = attemptTimeoutMs(deadlineMs - settings.clock.nowMs(), endpoints.routes.length === 1);
    let attempt: EndedAttempt;
    try {
      attempt = { route, token, result: await route.connection.unary({ ...putMany, body, timeoutMs }) };
    } catch (fault) {
      for (const put of puts) this.#end(put, rejected(fault));
      return;
    }
    const { result } = attempt;
    if (result.ok) this.#takeResponse(puts, body, attempt, result.body);
    else this.#continue(puts, body, isOfSome(result.failure) ? null : attempt);
  }

  #takeResponse(
    puts: readonly BatchedPut[],
    body: Uint8Array,
    attempt: EndedAttempt,
    bytes: Uint8Array,
  ): void {
    const response = decodeResponse(bytes);
    this.#parts.endpoints.succeeded(attempt.route);
    this.#parts.leader.observe(attempt.route, response);
    const failures = new Map(response.failures.map(({ place, failure }) => [place, failure]));
    let request: PutManyRequest | null = null;
    puts.forEach((put, at) => {
      const revision = response.revisions[at] ?? 0;
      if (revision !== 0) {
        this.#end(put, { revision, previous: null, lease: 0n });
        return;
      }
      const stated = failures.get(at);
      const failure = stated === undefined ? noResult : refusalOf(stated);
      request ??= PutManyRequest.decode(body);
      this.#continueOne(put, request, at, { ...attempt, result: { ok: false, failure } });
    });
  }

  #continue(puts: readonly BatchedPut[], body: Uint8Array, first: EndedAttempt | null): void {
    const request = PutManyRequest.decode(body);
    puts.forEach((put, at) => this.#continueOne(put, request, at, first));
  }

  #continueOne(
    put: BatchedPut,
    { keys, values }: PutManyRequest,
    at: number,
    first: EndedAttempt | null,
  ): void {
    const request = PutRequest.create({ key: keys[at] as Uint8Array, value: values[at] as Uint8Array });
    put.resolve(this.#parts.caller.completePut(request, put, put.place, first));
  }

  #end(put: BatchedPut, result: PutResult | Promise<never>): void {
    put.place.release();
    this.#parts.limiter.release();
    put.resolve(result);
  }
}

const noResult = toFailure(localStatus(grpcStatus.internal, 'a put has neither a revision nor a failure'));

/** Whether a PUT_MANY had no effect, and was refused perhaps for one of its puts, their size together, or its form. */
function isOfSome({ statedOutcome, grpcCode }: TransportFailure): boolean {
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
