import { grpcStatus } from '@quorate/grpc/client';
import {
  type Event,
  WatchCreateRequest,
  WatchCreateRequest_FilterType as FilterType,
  WatchRequest,
  WatchResponse,
  watchService,
} from '@quorate/protocol';
import { recognizeAcrossCopies } from '@quorate/protocol/internal';
import { type Bytes, toBytes } from './bytes.ts';
import { type Advice, isForUser } from './call-failure.ts';
import type { Caller, OpenedStream } from './caller.ts';
import type { MessageStream } from './connection.ts';
import type { Route } from './endpoint-set.ts';
import { type KeyRange, toWireRange } from './key-range.ts';
import { loginsMax } from './login.ts';
import { noOptions } from './option-names.ts';
import { QuorateError } from './quorate-error.ts';
import { natural } from './read-options.ts';
import type { TransportFailure } from './transport-failure.ts';
import { toBatches, type WatchBatch, type WatchEvent } from './watch-event.ts';

export type WatchOptions = {
  /** The first revision to watch, in the past or in the future. Default: the next one. */
  readonly startRevision?: number;
  /** Include the state before each change. Default false. */
  readonly previous?: boolean;
  /** Watch only puts or only deletions. Default: both. */
  readonly only?: 'puts' | 'deletions';
  /** Let the server report progress from time to time, as batches without events. Default false. */
  readonly progress?: boolean;
  /** How long the watch may be without a member that serves it, in milliseconds. Default: without a limit. */
  readonly patienceMs?: number;
  /** Ends the watch with `cancelled` when aborted. */
  readonly signal?: AbortSignal | undefined;
};

/** The id of the only watcher on a stream. Messages about the stream as a whole have the id -1. */
const watchId = 1n;

/** How a stream ended, and what follows: another attempt as for a call, or the end of the watch (`give-up`). */
type StreamEnd = { readonly advice: Advice; readonly error: QuorateError };

/**
 * Delivers every change in a range of keys exactly once, in the order of revisions.
 *
 * Iterate either over the watch, for single events, or over `batches()`, for all events of a revision together. The
 * watch starts with the iteration, and ends with it, with `close`, or with the client. If the connection breaks, or the
 * member fails or loses its leader, the watch continues at another endpoint after the last event. Events that were not
 * consumed wait at the server, so a slow consumer needs little memory on both sides.
 *
 * If no member can be reached because of the settings for TLS, the watch fails, unless it was served before.
 *
 * The watch fails with `compacted` if the next changes have been compacted. `compactedRevision` of the error is then
 * the oldest revision at which a new watch can start. A member that has not applied a compaction yet still delivers
 * the changes before it.
 */
export class Watch implements AsyncIterable<WatchEvent>, AsyncDisposable {
  static {
    recognizeAcrossCopies(Watch, 'Watch');
  }

  readonly #caller: Caller;
  readonly #request: WatchCreateRequest;
  readonly #patienceMs: number;
  readonly #signal: AbortSignal | undefined;
  /** Aborted by `close`. */
  readonly #ended = new AbortController();
  readonly #batches: AsyncGenerator<WatchBatch, void, undefined>;
  #stream: MessageStream | null = null;
  /** The next revision to deliver. 0 means that it is not known yet, because the watch starts with the next change. */
  #next: number;
  /** How often the client has logged in again since a member served the watch. */
  #logins = 0;
  /** The time of the last message from a member. */
  #servedMs: number;
  #wasServed = false;
  #endsWithClient = false;

  /** `QuorateClient.watch` calls it. */
  constructor(caller: Caller, target: Bytes | KeyRange, options: WatchOptions) {
    const { only, patienceMs = Number.POSITIVE_INFINITY } = options;
    this.#caller = caller;
    this.#next = natural('startRevision', options.startRevision);
    this.#request = WatchCreateRequest.create({
      ...toWireRange(isRange(target) ? target : { key: toBytes(target) }),
      watchId,
      prevKv: options.previous ?? false,
      progressNotify: options.progress ?? false,
      filters: only === undefined ? [] : [only === 'puts' ? FilterType.NODELETE : FilterType.NOPUT],
      fragment: true,
    });
    this.#patienceMs =
      patienceMs === Number.POSITIVE_INFINITY ? patienceMs : natural('patienceMs', patienceMs);
    this.#signal = options.signal;
    this.#servedMs = caller.settings.clock.nowMs();
    this.#batches = this.#run();
  }

  /** All changes up to this revision have been delivered, or are in the current batch. 0 before the watch is served. */
  get revision(): number {
    return Math.max(0, this.#next - 1);
  }

  /** Yields the events of each revision together. Batches without events report progress. */
  batches(): AsyncIterableIterator<WatchBatch> {
    noOptions.check('watch.batches', arguments[0], arguments[1]);
    return this.#batches;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void, undefined> {
    for await (const { events } of this.#batches) yield* events;
  }

  /** Requests a progress report, which `batches` yields as a batch without events. The request may be lost. */
  requestProgress(): void {
    this.#stream?.send(
      WatchRequest.encode({ requestUnion: { $case: 'progressRequest', progressRequest: {} } }).finish(),
    );
  }

  /**
   * Lets the iteration end without the error `client-closed` when the client is closed. It has no effect if the client is
   * closed already, so that a loop that opens one watch after another still ends.
   */
  endWithClient(): this {
    this.#endsWithClient ||= !this.#caller.isClosed;
    return this;
  }

  /** Ends the watch and its iteration. */
  async close(): Promise<void> {
    this.#ended.abort();
    this.#stream?.cancel();
    await this.#batches.return();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async *#run(): AsyncGenerator<WatchBatch, void, undefined> {
    const end = this.#ended.signal;
    const signal = this.#signal === undefined ? end : AbortSignal.any([end, this.#signal]);
    const onAbort = (): void => this.#stream?.cancel();
    signal.addEventListener('abort', onAbort);
    const tried = new Set<Route>();
    let pauses = 0;
    /** Whether an endpoint that was tried since the last pause failed for a reason that may pass. */
    let mayRecover = false;
    try {
      for (;;) {
        this.#throwIfEnded();
        if (end.aborted) return;
        const before = this.#servedMs;
        const { advice, error } = yield* this.#runStream(tried, signal);
        this.#throwIfEnded();
        if (end.aborted) return;
        if (advice === 'give-up') throw error;
        if (this.#servedMs > before) {
          pauses = 0;
          this.#logins = 0;
          tried.clear();
        }
        if (this.#caller.settings.clock.nowMs() - this.#servedMs >= this.#patienceMs) throw error;
        if (advice === 'log-in') {
          this.#logins += 1;
          if (this.#logins > loginsMax) throw error;
          continue;
        }
        mayRecover ||= !isSettingsProblem(error);
        if (advice === 'next-endpoint' && tried.size < this.#caller.endpoints.routes.length) continue;
        // Settings that have never worked are wrong. Later, somebody may be renewing the certificates.
        if (!mayRecover && !this.#wasServed) throw error;
        mayRecover = false;
        tried.clear();
        pauses += 1;
        await this.#caller.pauseBefore(pauses, signal);
      }
    } finally {
      signal.removeEventListener('abort', onAbort);
      this.#ended.abort();
      this.#stream?.cancel();
      this.#stream = null;
    }
  }

  /** Watches at one endpoint until the stream ends. */
  async *#runStream(
    tried: Set<Route>,
    signal: AbortSignal,
  ): AsyncGenerator<WatchBatch, StreamEnd, undefined> {
    const opened = await this.#caller.openStream(watchService.methods.watch.path, tried, signal);
    const { route, stream } = opened;
    tried.add(route);
    if (stream === null) return opened.failure;
    this.#stream = stream;
    if (signal.aborted) stream.cancel();
    stream.send(this.#createRequest());
    const messages = stream.messages();
    let fragments: Event[] = [];
    let fragmentBytes = 0;
    try {
      for (;;) {
        const message = await messages.next();
        if (message.done === true) return this.#endOf(opened, message.value);
        const response = decode(message.value, route);
        if (response.canceled) {
          // etcd puts the status of some refusals into the text.
          const cancelReason = response.cancelReason.replace(/^rpc error: code = \w+ desc = /, '');
          if (isForUser(cancelReason)) return this.#endOf(opened, this.#refusedUser(cancelReason, opened));
          return { advice: 'give-up', error: refusal(response, route) };
        }
        this.#servedMs = this.#caller.settings.clock.nowMs();
        this.#wasServed = true;
        // Push them one by one: as arguments of a single call, many events would overflow the stack.
        for (const event of response.events) fragments.push(event);
        if (response.fragment) {
          fragmentBytes += message.value.length;
          this.#limitFragments(fragmentBytes, route);
          continue;
        }
        yield* this.#deliver(response, fragments);
        fragments = [];
        fragmentBytes = 0;
      }
    } finally {
      stream.cancel();
    }
  }

  /** Yields the events as batches. Advances `#next` before each batch, so that no batch is delivered twice. */
  *#deliver(response: WatchResponse, events: readonly Event[]): Generator<WatchBatch, void, undefined> {
    const revision = response.header?.revision ?? 0;
    if (events.length === 0) {
      // Ignore progress before the start of the watch: a member that lags behind may report it, and so does etcd before
      // 3.6 if the start is in the future.
      if (revision < this.#next - 1) return;
      this.#next = this.#next === 0 || !response.created ? revision + 1 : this.#next;
      if (!response.created) yield { revision, events: [] };
      return;
    }
    for (const batch of toBatches(events)) {
      if (batch.revision < this.#next) continue;
      this.#next = batch.revision + 1;
      yield batch;
    }
  }

  #createRequest(): Uint8Array {
    const createRequest = { ...this.#request, startRevision: this.#next };
    return WatchRequest.encode({ requestUnion: { $case: 'createRequest', createRequest } }).finish();
  }

  #endOf(opened: OpenedStream, failure: TransportFailure | null): StreamEnd {
    const { address } = opened.route.endpoint;
    if (failure === null) {
      const message = `${address} ended the watch`;
      const error = new QuorateError('unavailable', message, { endpoint: address });
      return { advice: 'next-endpoint', error };
    }
    const judged = this.#caller.streamFailed(opened, failure);
    // The member cancelled the stream because it shuts down, since a cancellation by this side is handled elsewhere.
    return failure.grpcCode === grpcStatus.cancelled ? { ...judged, advice: 'next-endpoint' } : judged;
  }

  /** The failure of a watch that is refused because of its user. The stream as such does not fail. */
  #refusedUser(reason: string, { token }: OpenedStream): TransportFailure {
    // Before version 3.5, etcd says "permission denied" also if the token has ended: try another one first.
    const isUncertain = token !== null && this.#logins === 0;
    const details = isUncertain ? 'etcdserver: invalid auth token' : reason;
    const stated = { isStated: true, statedOutcome: null, neverSent: false };
    return { grpcCode: grpcStatus.permissionDenied, details, ...stated };
  }

  #limitFragments(bytes: number, route: Route): void {
    const { responseMaxBytes } = this.#caller.settings;
    if (bytes <= responseMaxBytes) return;
    const message = `the events of one revision take more than ${responseMaxBytes} bytes`;
    throw new QuorateError('response-too-large', message, { endpoint: route.endpoint.address });
  }

  #throwIfEnded(): void {
    if (this.#ended.signal.aborted) return;
    if (this.#signal?.aborted === true) {
      throw new QuorateError('cancelled', 'the watch was cancelled', { cause: this.#signal.reason });
    }
    if (!this.#caller.isClosed) return;
    if (!this.#endsWithClient)
      throw new QuorateError('client-closed', 'the client was closed during the watch');
    this.#ended.abort();
  }
}

function isRange(target: Bytes | KeyRange): target is KeyRange {
  return typeof target === 'object' && !(target instanceof Uint8Array);
}

/** Whether the client and the member do not fit together, so that waiting does not help. */
function isSettingsProblem({ code }: QuorateError): boolean {
  return (
    code === 'tls-mismatch' ||
    code === 'unknown-authority' ||
    code === 'wrong-server-name' ||
    code === 'certificate-expired' ||
    code === 'certificate-required'
  );
}

function decode(body: Uint8Array, route: Route): WatchResponse {
  try {
    return WatchResponse.decode(body);
  } catch (cause) {
    const endpoint = route.endpoint.address;
    throw new QuorateError('server-error', `${endpoint} answered with a malformed message`, {
      endpoint,
      cause,
    });
  }
}

/** The error for a watch that the server refused or ended. */
function refusal({ compactRevision, cancelReason }: WatchResponse, route: Route): QuorateError {
  const endpoint = route.endpoint.address;
  if (compactRevision !== 0) {
    const message = `the next changes of the watch have been compacted; it can start at revision ${compactRevision}`;
    return new QuorateError('compacted', message, { endpoint, compactedRevision: compactRevision });
  }
  const text = cancelReason.replace(/^etcdserver: /, '');
  if (text === 'too many requests')
    return new QuorateError('overloaded', 'the member has too many watchers', { endpoint });
  return new QuorateError('server-error', text === '' ? `${endpoint} ended the watch` : text, { endpoint });
}
