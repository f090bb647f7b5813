import { Buffer } from 'node:buffer';
import { grpcStatus } from '@quorate/grpc/client';
import {
  type KeyValue as WireKeyValue,
  kvService,
  RangeRequest,
  RangeResponse,
  WireError,
} from '@quorate/protocol';
import { asBuffer } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { PreparedCall, timeLimitOf, type UnaryCall } from '../calls/prepared-call.ts';
import { sendSoon } from '../clock.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import { Delivery } from '../endpoints/race.ts';
import { KeyValue } from '../keys/key-value.ts';
import { rejected } from '../quorate-error.ts';
import { streamRetryMs } from '../transport/operation-stream.ts';
import type { TransportFailure } from '../transport/transport-failure.ts';
import { BatchedGet, GetBatch } from './get-batch.ts';

type GetRoute = Route & {
  readonly connection: Route['connection'] & {
    /** Present if `unary` can send a GET_MANY. False if the current get must nevertheless be sent alone. */
    readonly takesGetMany?: boolean;
    /** The member runs in this thread. */
    readonly isLocal?: true;
  };
};

/** Larger batches would prevent pipelining: client and member would take turns being idle. */
const getsMax = 128;
/** For a member in this thread, a batch is faster than single gets only from this size on. */
const localGetsMin = 12;
/** Half of what a member puts into a response. Gets that do not fit need a second round trip. */
const responseBytes = 512 * 1024;
/** The factor by which the expected entry size decays with each entry. */
const sizeDecay = 0.99;
/** A get with a longer key is sent as a separate call, so that every batch fits into a message. */
const keyMaxBytes = 1024;
/** The most bytes for the tag and the length of a key. */
const overheadMaxBytes = 3;

/**
 * Batches the linearizable gets of one iteration of the event loop. The first get is sent at once, outside the batch.
 * Sending the batch counts as the first attempt of each get in it. A get that the batch leaves unanswered continues as
 * an ordinary call, with the usual retries and errors.
 */
export class GetBatcher {
  readonly #caller: Caller;
  #batch: GetBatch | null = null;
  /** Whether this iteration has had its first get, and whether the later ones can travel in a batch. */
  #iteration: 'new' | 'batches' | 'single' = 'new';
  /** Where the first get of this iteration has gone. */
  #route: Route | null = null;
  /** When to try a batch again, after a server has answered one with `unimplemented`. */
  #retryAtMs = -Infinity;
  /** The size of the largest recent entry. */
  #entryBytes = 0;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /**
   * Reads a key that includes its namespace prefix. Strips `prefixBytes` from the key of the result. Throws
   * `invalid-argument`.
   */
  get(key: Uint8Array, options: CallOptions, prefixBytes = 0): Promise<KeyValue | null> {
    const caller = this.#caller;
    const isShort = key.length <= Math.min(keyMaxBytes, caller.settings.requestMaxBytes - overheadMaxBytes);
    if (options.signal || !isShort)
      return caller.callFor(getCall(key), options, ({ kvs }) => toEntry(kvs[0], prefixBytes));
    const limit = timeLimitOf(options, caller.settings);
    return new Promise((resolve) => {
      const get = new BatchedGet(limit, prefixBytes, resolve);
      const wait = caller.admit(null, get, undefined);
      if (wait === null) return this.#add(key, get);
      const copy = Buffer.from(key);
      wait.then(() => this.#add(copy, get)).catch((error: unknown) => resolve(rejected(error)));
    });
  }

  #add(key: Uint8Array, get: BatchedGet): void {
    const route: GetRoute = this.#route ?? this.#caller.sender.pick('leader');
    // Such a get begins no iteration either, because the batch would run in its asynchronous context.
    if (route.connection.takesGetMany === false) return this.#begin(key, get);
    if (this.#iteration !== 'batches') {
      if (this.#iteration === 'new') this.#beginIteration(route);
      return this.#begin(key, get);
    }
    if (this.#batch?.takes(get) === false) this.#send();
    const batch = (this.#batch ??= new GetBatch());
    batch.add(key, get);
    // A full batch does not wait, so that the member works on it while the callers make more gets.
    if (batch.gets.length >= Math.min(getsMax, responseBytes / this.#entryBytes)) this.#send();
  }

  /**
   * Schedules the batch. Unless the stream has already deferred its message, the batch joins the first get in that
   * message, and both share a read index.
   */
  #beginIteration(route: GetRoute): void {
    this.#route = route;
    this.#iteration = this.#takesBatch(route) ? 'batches' : 'single';
    const end = (): void => {
      this.#iteration = 'new';
      this.#route = null;
      this.#send();
    };
    // A member in this thread could commit a later write before the event loop returns here, and the gets would see it.
    if (route.connection.isLocal) void Promise.resolve().then(end);
    else sendSoon(this.#caller.settings.clock, end);
  }

  /** Whether a batch can be sent now. Only an ordinary call can wait for a connection or a login. */
  #takesBatch({ connection }: Route): boolean {
    const { login, clock } = this.#caller.settings;
    return (
      'takesGetMany' in connection && connection.isReady && login.isReady && clock.nowMs() >= this.#retryAtMs
    );
  }

  #send(): void {
    const batch = this.#batch;
    if (batch === null) return;
    this.#batch = null;
    const route: GetRoute = this.#caller.sender.pick('leader');
    const getsMin = route.connection.isLocal ? localGetsMin : 2;
    if (batch.gets.length >= getsMin && this.#takesBatch(route)) void this.#attempt(batch, route);
    else this.#beginFrom(batch, 0);
  }

  #begin(key: Uint8Array, get: BatchedGet): void {
    get.resolve(this.#caller.begin(prepare(key, get), ({ kvs }) => this.#entryFor(get, kvs[0])));
  }

  #entryFor({ prefixBytes }: BatchedGet, wire: WireKeyValue | undefined): KeyValue | null {
    const bytes = (wire?.key.length ?? 0) + (wire?.value.length ?? 0);
    this.#entryBytes = Math.max(bytes, this.#entryBytes * sizeDecay);
    return toEntry(wire, prefixBytes);
  }

  #beginFrom(batch: GetBatch, first: number): void {
    if (first >= batch.gets.length) return;
    const keys = batch.keys();
    batch.gets.forEach((get, index) => index >= first && this.#begin(keys[index] as Uint8Array, get));
  }

  async #attempt(batch: GetBatch, first: Route): Promise<void> {
    const { sender, limiter } = this.#caller;
    const named = sender.cluster.current;
    let delivery: Delivery;
    try {
      delivery = await sender.send(batch, first);
    } catch (fault) {
      for (const get of batch.gets) {
        limiter.release();
        get.resolve(rejected(fault));
      }
      return;
    }
    const { route, result } = delivery;
    if (!result.ok) return this.#fail(batch, delivery, result.failure);
    const response = decodeResponse(result.body);
    const foreign = sender.cluster.check(route.endpoint, response.header, named);
    if (foreign !== null) return this.#fail(batch, delivery, foreign);
    sender.health.reportSuccess(route, true);
    sender.leader.observe(route, response);
    const { kvs } = response;
    for (const [index, get] of batch.gets.entries()) {
      if (index === kvs.length) break;
      limiter.release();
      get.resolve(this.#entryFor(get, kvs[index]));
    }
    this.#beginFrom(batch, kvs.length);
  }

  #fail(batch: GetBatch, { route, token }: Delivery, failure: TransportFailure): void {
    const { sender, settings } = this.#caller;
    if (failure.grpcCode === grpcStatus.unimplemented) {
      this.#retryAtMs = settings.clock.nowMs() + streamRetryMs;
      return this.#beginFrom(batch, 0);
    }
    const keys = batch.keys();
    batch.gets.forEach((get, index) => {
      const call = prepare(keys[index] as Uint8Array, get);
      const ended = sender.judge(call, new Delivery(route, token, { ok: false, failure }, false));
      get.resolve(this.#caller.complete(call, ended).then(({ kvs }) => toEntry(kvs[0], get.prefixBytes)));
    });
  }
}

function getCall(key: Uint8Array): UnaryCall<RangeRequest, RangeResponse> {
  return {
    method: kvService.methods.range,
    request: RangeRequest.create({ key }),
    kind: 'read',
    to: 'leader',
  };
}

function prepare(key: Uint8Array, get: BatchedGet): PreparedCall<RangeResponse> {
  return new PreparedCall(getCall(key), get, undefined, Infinity);
}

/** A batch has an empty entry for a key that does not exist. */
function toEntry(wire: WireKeyValue | undefined, prefixBytes: number): KeyValue | null {
  if (wire === undefined || wire.key.length === 0) return null;
  return new KeyValue(prefixBytes === 0 ? wire : { ...wire, key: wire.key.subarray(prefixBytes) });
}

/** A malformed response answers no get. */
function decodeResponse(bytes: Uint8Array): RangeResponse {
  try {
    return RangeResponse.decode(asBuffer(bytes));
  } catch (error) {
    if (error instanceof WireError) return RangeResponse.create();
    throw error;
  }
}
