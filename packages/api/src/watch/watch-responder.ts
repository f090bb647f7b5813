import { ChangeSpan, type EventsNotice, type NoticeQueue, queueOf, type WatchStream } from '@quorate/kv';
import { JoinedMessages, type WatchCreateRequest, type WatchRequest, watchService } from '@quorate/protocol';
import type { Random, Timer } from '@quorate/replica';
import type { Auditor } from '../audit/audit-event.ts';
import type { ConnectedClients } from '../clients/connected-clients.ts';
import { ApiError } from '../errors/api-error.ts';
import { authFailure, streamFailure } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import type { MemberParts } from '../method.ts';
import { historyIdFor } from '../calls/history-metadata.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { Wakeup } from '../calls/wakeup.ts';
import type { BookmarkTimer } from './bookmark-timer.ts';
import { SpanWriter } from './span-writer.ts';
import { pieceMaxBytes, type WatchPiece } from './watch-piece.ts';
import { GrpcResponses, type MakeHeader, type SmallNotice, TextResponses } from './watch-responses.ts';

export type WatchParts = MemberParts & {
  /** The interval of progress responses to watchers that request them, in milliseconds. */
  readonly watchProgressIntervalMs: number;
  /** Events of this size or more are split, for watchers that allow fragments. */
  readonly messageMaxBytes: number;
  readonly random: Random;
  readonly bookmarks: BookmarkTimer;
  /** Receives an audit event for each watcher that is refused. */
  readonly audit?: Auditor | undefined;
  readonly clients?: ConnectedClients | undefined;
};

/** The largest random fraction that is added to each progress interval, so that not all streams report at once. */
const progressJitter = 0.1;

/** Ready responses are batched until they reach this size. The last response may add at most the same size again. */
const batchMaxBytes = pieceMaxBytes / 2;
/** Reading or formatting an event takes about as long as sending this many bytes. */
const eventWorkBytes = 2048;

const sizeOf = (responses: JoinedMessages | null): number => responses?.contentBytes ?? 0;

/**
 * One client's watch stream. It passes requests to the state machine, and sends notices as fast as the client reads
 * them.
 */
export class WatchResponder {
  readonly #member: Member;
  readonly #parts: WatchParts;
  readonly #context: StreamContext;
  readonly #stream: WatchStream;
  readonly #queue: NoticeQueue;
  /** Wakes the sending loop when there are notices, or when the stream is over. */
  readonly #sender = new Wakeup();
  /** Wakes the receiving loop when there is room for notices, or when the stream is over. */
  readonly #receiver = new Wakeup();
  #progressTimer: Timer | null = null;
  /** A notice with many events that was taken from the stream, and is sent next. */
  #large: EventsNotice<ChangeSpan> | null = null;
  #fault: { readonly error: unknown } | null = null;

  /** Throws a StoreError if the member cannot serve watches now. */
  constructor(parts: WatchParts, context: StreamContext) {
    this.#member = parts.member;
    this.#parts = parts;
    this.#context = context;
    this.#stream = parts.member.store.watch(() => this.#sender.wake(), context.author);
    this.#queue = queueOf(this.#stream);
  }

  /** Serves until the stream is over. It goes on sending after the client's last request. */
  async *serve(requests: AsyncIterable<WatchRequest>): AsyncGenerator<JoinedMessages> {
    const { signal } = this.#context;
    signal.addEventListener('abort', this.#onAbort);
    this.#receive(requests).catch((error: unknown) => {
      this.#fault = { error };
      this.#sender.wake();
    });
    if (this.#context.metadata('quorate-bookmarks') === 'true') this.#parts.bookmarks.add(this.#stream);
    const traffic = this.#parts.clients?.trafficOf(this.#context);
    traffic?.watchStreams.add(this.#stream);
    try {
      while (!signal.aborted) {
        if (this.#fault !== null) throw this.#fault.error;
        if (this.#stream.isEmpty) {
          await this.#sender.wait();
          continue;
        }
        const made = this.#parts.answers.run(() => this.#takeBatch(), sizeOf);
        const responses = made instanceof Promise ? await made : made;
        if (responses !== null) yield responses;
        if (this.#large !== null) yield* this.#sendLarge(this.#large);
      }
    } finally {
      signal.removeEventListener('abort', this.#onAbort);
      this.#progressTimer?.cancel();
      this.#parts.bookmarks.delete(this.#stream);
      traffic?.watchStreams.delete(this.#stream);
      this.#large?.source.release();
      this.#stream.close();
    }
  }

  /** Takes the waiting notices, up to `batchMaxBytes`. Returns null if there is none. */
  #takeBatch(): WatchPiece | null {
    if (this.#stream.isEmpty) return null;
    const { watchFormat } = this.#context;
    const makeHeader = this.#headers();
    const responses =
      watchFormat === undefined ? new GrpcResponses(makeHeader) : new TextResponses(makeHeader, watchFormat);
    while (responses.bytes < batchMaxBytes) {
      const notice = this.#queue.take();
      if (notice === null) break;
      if (notice.type === 'login-ended') {
        this.#fault = { error: authFailure('login-ended') };
        break;
      }
      if (notice.type === 'events' && notice.source instanceof ChangeSpan) {
        this.#large = notice as EventsNotice<ChangeSpan>;
        break;
      }
      responses.add(notice as SmallNotice);
    }
    if (this.#stream.hasRoom) this.#receiver.wake();
    const piece = responses.finish();
    return piece.bytes.length === 0 ? null : piece;
  }

  /** Sends `#large` piece by piece. For a front that accepts only whole messages, it joins the pieces. */
  async *#sendLarge(notice: EventsNotice<ChangeSpan>): AsyncGenerator<JoinedMessages> {
    const { signal, sendsParts, watchFormat: format } = this.#context;
    const { messageMaxBytes, answers } = this.#parts;
    const span = notice.source;
    const writer = new SpanWriter(notice, { makeHeader: this.#headers(), messageMaxBytes, format });
    const step = () => {
      const { madeEvents } = span;
      const piece = signal.aborted ? 'measuring' : writer.step();
      return { piece, workBytes: pieceMaxBytes + (span.madeEvents - madeEvents) * eventWorkBytes };
    };
    const message: Uint8Array[] = [];
    while (!writer.isDone && !signal.aborted) {
      const { piece } = await answers.run(step, ({ workBytes }) => workBytes);
      if (piece === 'measuring') continue;
      if (piece === 'lost') {
        if (writer.hasSent) throw streamFailure('events-lost');
        this.#queue.retry(notice);
        break;
      }
      if (sendsParts || format !== undefined) yield piece;
      else message.push(...piece.parts);
      if (message.length > 0 && !piece.isPartial)
        yield new JoinedMessages(Buffer.concat(message.splice(0)), 1);
    }
    this.#large = null;
    span.release();
  }

  #headers(): MakeHeader {
    const { clusterId, memberId, term } = this.#member.status();
    const historyId = historyIdFor(this.#member, this.#context);
    return (revision) => ({ clusterId, memberId, revision, raftTerm: term, historyId });
  }

  async #receive(requests: AsyncIterable<WatchRequest>): Promise<void> {
    for await (const { requestUnion } of requests) {
      // A client that does not read responses cannot send more requests.
      while (!this.#stream.hasRoom && !this.#context.signal.aborted) await this.#receiver.wait();
      if (this.#context.signal.aborted) return;
      let refusal: ApiError | null = null;
      switch (requestUnion?.$case) {
        case 'createRequest':
          refusal = await this.#catchUpBeforeRefusal(requestUnion.createRequest);
          this.#stream.create(requestUnion.createRequest);
          if (requestUnion.createRequest.progressNotify) this.#tellProgress();
          break;
        case 'cancelRequest':
          this.#stream.cancel(requestUnion.cancelRequest.watchId);
          break;
        case 'progressRequest':
          this.#stream.requestProgress();
          break;
        case undefined:
          break; // Like etcd, ignore an empty request.
      }
      this.#parts.clients?.count(this.#context, this.#member.clock.monotonicMs(), 1, refusal);
    }
  }

  /**
   * Catches up before a watcher is refused, because this member may not have applied the latest permissions yet. Writes
   * an audit event and returns the error if the watcher is still forbidden.
   */
  async #catchUpBeforeRefusal(request: WatchCreateRequest): Promise<ApiError | null> {
    if (this.#stream.mayWatch(request)) return null;
    await this.#member.linearize(this.#context.call());
    if (this.#context.signal.aborted || this.#stream.mayWatch(request)) return null;
    const { author, connection } = this.#context;
    this.#parts.audit?.record({
      user: author?.user ?? null,
      address: connection.remoteAddress,
      method: watchService.methods.watch.path,
      request,
      status: 'permission-denied',
    });
    return new ApiError('permission-denied', 'the watcher is forbidden', 'none');
  }

  /** Starts to report progress at intervals, unless it has started already. */
  #tellProgress(): void {
    if (this.#progressTimer !== null) return;
    const { watchProgressIntervalMs: progressIntervalMs, random } = this.#parts;
    const delayMs = progressIntervalMs + random.integer(Math.ceil(progressIntervalMs * progressJitter) + 1);
    this.#progressTimer = this.#member.clock.setTimer(delayMs, () => {
      this.#progressTimer = null;
      this.#stream.tellProgress();
      this.#tellProgress();
    });
  }

  readonly #onAbort = (): void => {
    this.#sender.wake();
    this.#receiver.wake();
  };
}
