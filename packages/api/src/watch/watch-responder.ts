import type { WatchStream } from '@quorate/kv';
import {
  type JoinedMessages,
  type WatchCreateRequest,
  type WatchRequest,
  watchService,
} from '@quorate/protocol';
import type { Random, Timer } from '@quorate/replica';
import type { Auditor } from '../audit/audit-event.ts';
import { authFailure } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import type { MemberParts } from '../method.ts';
import { historyIdFor } from '../calls/history-metadata.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { Wakeup } from '../calls/wakeup.ts';
import type { BookmarkTimer } from './bookmark-timer.ts';
import { encodeInPieces } from './large-notice.ts';
import type { LargeResponseGate } from './large-response-gate.ts';
import { type EventsNotice, type MakeHeader, WatchResponses } from './watch-responses.ts';

export type WatchParts = MemberParts & {
  /** The interval of progress responses to watchers that request them, in milliseconds. */
  readonly watchProgressIntervalMs: number;
  /** Events of this size or more are split, for watchers that allow fragments. */
  readonly messageMaxBytes: number;
  readonly random: Random;
  readonly bookmarks: BookmarkTimer;
  readonly largeResponses: LargeResponseGate;
  /** Hears of watchers that are refused. */
  readonly audit?: Auditor | undefined;
};

/** Each interval is longer by a random part, up to this one, so that not all streams report at once. */
const progressJitter = 0.1;

/** Ready responses are sent together until they reach this size. */
const batchMaxBytes = 64 * 1024;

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
  /** Wakes the sending loop when there are notices, or when the stream is over. */
  readonly #sender = new Wakeup();
  /** Wakes the receiving loop when there is room for notices, or when the stream is over. */
  readonly #receiver = new Wakeup();
  #progressTimer: Timer | null = null;
  /** A notice with many events that was taken from the stream, and is sent next. */
  #large: EventsNotice | null = null;
  #fault: { readonly error: unknown } | null = null;

  /** Throws a StoreError if the member cannot serve watches now. */
  constructor(parts: WatchParts, context: StreamContext) {
    this.#member = parts.member;
    this.#parts = parts;
    this.#context = context;
    this.#stream = parts.member.store.watch(() => this.#sender.wake(), context.author);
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
        if (this.#large !== null) yield* this.#sendLarge();
      }
    } finally {
      signal.removeEventListener('abort', this.#onAbort);
      this.#progressTimer?.cancel();
      this.#parts.bookmarks.delete(this.#stream);
      this.#stream.close();
    }
  }

  /** Takes the waiting notices, up to `batchMaxBytes`. Returns null if there is none. */
  #takeBatch(): JoinedMessages | null {
    if (this.#stream.isEmpty) return null;
    const responses = this.#newResponses();
    while (responses.bytes < batchMaxBytes) {
      const notice = this.#stream.take();
      if (notice === null) break;
      if (notice.type === 'login-ended') {
        this.#fault = { error: authFailure('login-ended') };
        break;
      }
      if (notice.type === 'events' && notice.runs !== undefined) {
        this.#large = notice;
        break;
      }
      responses.add(notice);
    }
    if (responses.bytes === 0) return null;
    if (this.#stream.hasRoom) this.#receiver.wake();
    return responses.finish();
  }

  /** Sends `#large` in small fragments if the watcher allows that, and otherwise as one response. */
  async *#sendLarge(): AsyncGenerator<JoinedMessages> {
    const notice = this.#large;
    if (notice === null) return;
    this.#large = null;
    if (this.#stream.hasRoom) this.#receiver.wake();
    const { signal } = this.#context;
    const { allowsFragments } = notice.watcher;
    const parts: Uint8Array[] = [];
    let bytes = 0;
    for (const piece of encodeInPieces(notice)) {
      if (allowsFragments) yield await this.#join(notice, piece.parts, !piece.isLast);
      else parts.push(...piece.parts);
      bytes += piece.bytes;
      await this.#pause();
      if (signal.aborted) return;
    }
    if (allowsFragments) return;
    const leave = this.#context.sendsParts ? null : await this.#parts.largeResponses.enter(bytes, signal);
    try {
      if (!signal.aborted) yield await this.#join(notice, parts, false);
    } finally {
      leave?.();
    }
  }

  async #join(
    notice: EventsNotice,
    parts: readonly Uint8Array[],
    isFragment: boolean,
  ): Promise<JoinedMessages> {
    const responses = this.#newResponses();
    const { sendsParts } = this.#context;
    const slices = responses.addInSlices(notice, sendsParts ? [] : parts, isFragment);
    for (const _ of slices) await this.#pause();
    const joined = sendsParts ? responses.finish().append(parts) : responses.finish();
    return this.#parts.answers.run(() => joined, sizeOf);
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#member.clock.defer(resolve));
  }

  #newResponses(): WatchResponses {
    const { clusterId, memberId, term } = this.#member.status();
    const historyId = historyIdFor(this.#member, this.#context);
    const header: MakeHeader = (revision) => ({ clusterId, memberId, revision, raftTerm: term, historyId });
    return new WatchResponses(header, this.#parts.messageMaxBytes);
  }

  async #receive(requests: AsyncIterable<WatchRequest>): Promise<void> {
    for await (const { requestUnion } of requests) {
      // A client that does not read responses cannot send more requests.
      while (!this.#stream.hasRoom && !this.#context.signal.aborted) await this.#receiver.wait();
      if (this.#context.signal.aborted) return;
      switch (requestUnion?.$case) {
        case 'createRequest':
          await this.#catchUpBeforeRefusal(requestUnion.createRequest);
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
    }
  }

  /** This member may not have applied the latest permissions yet. Writes down what it will refuse. */
  async #catchUpBeforeRefusal(request: WatchCreateRequest): Promise<void> {
    if (this.#stream.mayWatch(request)) return;
    await this.#member.linearize(this.#context.call());
    if (this.#context.signal.aborted || this.#stream.mayWatch(request)) return;
    const { author, connection } = this.#context;
    this.#parts.audit?.record({
      user: author?.user ?? null,
      address: connection.remoteAddress,
      method: watchService.methods.watch.path,
      request,
      status: 'permission-denied',
    });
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
