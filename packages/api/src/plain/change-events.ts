import { kvService, RangeRequest, WatchCreateRequest, type WatchResponse } from '@quorate/protocol';
import type { WatchFormat } from '../calls/watch-format.ts';
import type { ApiError } from '../errors/api-error.ts';
import { storeErrors, toApiError } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import type { WatchPiece } from '../watch/watch-piece.ts';
import { failureText, lastEventsText, progressText, someEventsText } from './event-text.ts';
import { isPathOfKeys, withoutAlias } from './path-aliases.ts';
import type { PlainCall } from './plain-call.ts';
import { plainFailureOf, Refusal } from './plain-failure.ts';
import { guardHeaders, headerOf, type PlainAnswer, type PlainMessage } from './plain-message.ts';
import { parseRequest, type PlainRequest } from './plain-request.ts';

/**
 * The charset is explicit: the standard allows only UTF-8, but not every client knows that. `x-accel-buffering` keeps
 * nginx from buffering events.
 */
const eventHeaders = {
  ...guardHeaders,
  'content-type': 'text/event-stream; charset=utf-8',
  'x-accel-buffering': 'no',
};

/** The HTTP statuses of transient failures: the same request may succeed later. */
const passingStatuses: ReadonlySet<number> = new Set([429, 500, 503, 504]);

/** Answers with the changes of a key or prefix as server-sent events, once the watch has begun. Rejects if it cannot begin. */
export async function followChanges(
  call: PlainCall,
  { key, rangeEnd, revision }: PlainRequest,
  member: Member,
): Promise<PlainAnswer> {
  // The read makes this member catch up, so that a future revision is refused before the HTTP status is sent.
  const { header } = await call.ask(kvService.methods.range, RangeRequest.create({ key, countOnly: true }));
  const latest = header?.revision ?? 0;
  const after = revision || latest;
  if (after > latest) throw new Refusal(410, storeErrors['future-revision'].message);
  if (after + 1 < member.store.compactedRevision) throw new Refusal(410, storeErrors.compacted.message);
  const format = new EventStreamFormat(after);
  // Copy the bytes: the stream keeps its request, and the views `key` and `rangeEnd` would pin their larger buffers.
  const range = { key: new Uint8Array(key), rangeEnd: new Uint8Array(rangeEnd) };
  const options = { ...range, startRevision: after + 1, fragment: true, progressNotify: true };
  const pieces = call.watch(WatchCreateRequest.create(options), format);
  const first = await pieces.next();
  if (format.refusal !== null && !format.hasBegun) {
    await pieces.return(undefined);
    throw format.refusal;
  }
  return { status: 200, headers: eventHeaders, events: new EventStream(first, pieces, format) };
}

/**
 * Answers a transient failure of a watch with a stream that contains only an error event. An `EventSource` gives up for
 * good at any status but 200, but reconnects when a stream ends. Returns null for other requests and other failures.
 */
export function passingFailureAnswer(message: PlainMessage, error: ApiError): PlainAnswer | null {
  const { status, json } = plainFailureOf(error);
  const isEventSource = headerOf(message, 'accept')?.toLowerCase().includes('text/event-stream') === true;
  const after = isEventSource && passingStatuses.has(status) ? watchedAfter(message) : null;
  if (after === null) return null;
  const body = Buffer.from(failureText(json, after));
  return { status: 200, headers: { ...eventHeaders, 'content-length': body.length }, body };
}

/** The revision after which a watch begins, or 0. Null if the request is not a valid watch request. */
function watchedAfter(message: PlainMessage): number | null {
  if (!isPathOfKeys(message.url.split('?', 1)[0] ?? '')) return null;
  try {
    const { operation, revision } = parseRequest(withoutAlias(message));
    return operation === 'watch' ? revision : null;
  } catch (error) {
    if (error instanceof Refusal) return null;
    throw error;
  }
}

/**
 * The text of a watch that has begun. This is not a generator, because a generator would keep the last piece in memory
 * while the stream is idle.
 */
class EventStream implements AsyncIterableIterator<Uint8Array> {
  readonly #pieces: AsyncGenerator<WatchPiece>;
  readonly #format: EventStreamFormat;
  #first: IteratorResult<WatchPiece> | null;
  #isWithinEvent = false;

  constructor(
    first: IteratorResult<WatchPiece>,
    rest: AsyncGenerator<WatchPiece>,
    format: EventStreamFormat,
  ) {
    this.#first = first;
    this.#pieces = rest;
    this.#format = format;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Uint8Array>> {
    const first = this.#first;
    this.#first = null;
    if (first === null && this.#format.refusal !== null) return this.return();
    try {
      const piece = first ?? (await this.#pieces.next());
      if (piece.done === true) return piece;
      const text = piece.value.joined;
      this.#isWithinEvent = !endsWithEmptyLine(text);
      return { done: false, value: text };
    } catch (error) {
      const failure = toApiError(error);
      if (failure === null) throw error;
      // A client drops an incomplete event at the end of a stream, but the error's empty line would complete it.
      return this.#isWithinEvent
        ? this.return()
        : { done: false, value: Buffer.from(failureText(plainFailureOf(failure).json)) };
    }
  }

  async return(): Promise<IteratorResult<Uint8Array>> {
    await this.#pieces.return(undefined);
    return { done: true, value: undefined };
  }
}

/**
 * Whether a piece of an event stream ends an event, so that another event may follow. A piece of a single byte can only
 * be the rest of a large event.
 */
export function endsWithEmptyLine(text: Uint8Array): boolean {
  return text.at(-1) === 0x0a && (text.length === 1 || text.at(-2) === 0x0a);
}

/** Formats the responses for one watcher, and records whether the watcher was created and why it has ended. */
class EventStreamFormat implements WatchFormat {
  readonly lastEvents = lastEventsText;
  readonly someEvents = someEventsText;
  readonly separator = '';
  hasBegun = false;
  refusal: Refusal | null = null;
  readonly #after: number;

  constructor(after: number) {
    this.#after = after;
  }

  whole(response: WatchResponse): string {
    if (response.canceled) {
      this.refusal = refusalOf(response);
      return failureText(plainFailureOf(this.refusal).json);
    }
    this.hasBegun = true;
    return progressText(response.created ? this.#after : (response.header?.revision ?? this.#after));
  }

  around(): readonly [string, string] {
    return ['', ''];
  }
}

function refusalOf({ compactRevision, cancelReason }: WatchResponse): Refusal {
  if (compactRevision > 0) return new Refusal(410, storeErrors.compacted.message);
  const { message } = storeErrors['permission-denied'];
  return cancelReason.endsWith(message) ? new Refusal(403, message) : new Refusal(429, cancelReason);
}
