import type { ChangeSpan, EventsNotice } from '@quorate/kv';
import type { WatchFormat } from '../calls/watch-format.ts';
import { pieceMaxBytes, WatchPiece } from './watch-piece.ts';
import { eventsResponse, type MakeHeader, responseHead } from './watch-responses.ts';

export type SpanWriterOptions = {
  readonly makeHeader: MakeHeader;
  /** The largest response for a watcher that allows fragments, unless a single event is larger. */
  readonly messageMaxBytes: number;
  /** Undefined for gRPC. */
  readonly format: WatchFormat | undefined;
};

/** A revision with more events than this gets small fragments, so that a client can decode them between other work. */
const manyEvents = 2048;
/** The most bytes of a response besides its events. */
const headMaxBytes = 128;
/** The maximum number of pages that one step measures. */
const measuredPagesMax = 64;

/** A response that is being measured or sent. */
type Response = {
  /** The position of the first page after this response. Null if the response includes all remaining pages. */
  end: number | null;
  /** The size of its encoded events. */
  bytes: number;
  isMeasured: boolean;
  /** The bytes that follow the response's events. Null until the response's beginning is sent. */
  tail: Uint8Array | null;
};

/**
 * Splits the events of a large revision into responses, and the responses into pieces. Between two steps it keeps only
 * positions, so it holds no events while a client stalls. gRPC sends the length of a response first, so each response
 * is measured before it is sent.
 */
export class SpanWriter {
  /** Whether a step has returned a piece. */
  hasSent = false;
  readonly #notice: EventsNotice<ChangeSpan>;
  readonly #options: SpanWriterOptions;
  readonly #responseMaxBytes: number;
  /** The page that is sent next, and how many bytes of it were sent. */
  #position: number | null;
  #offset = 0;
  #response: Response | null = null;

  constructor(notice: EventsNotice<ChangeSpan>, options: SpanWriterOptions) {
    const { source: span, watcher } = notice;
    const fragmentBytes = span.count > manyEvents ? pieceMaxBytes : options.messageMaxBytes - headMaxBytes;
    this.#notice = notice;
    this.#options = options;
    this.#responseMaxBytes = watcher.allowsFragments ? fragmentBytes : Infinity;
    this.#position = span.start;
  }

  get isDone(): boolean {
    return this.#position === null;
  }

  /** Does a bounded amount of work. `lost` means that a compaction or a snapshot has removed unsent events. */
  step(): WatchPiece | 'measuring' | 'lost' {
    this.#response ??= { end: this.#position, bytes: 0, isMeasured: false, tail: null };
    const response = this.#response;
    if (!response.isMeasured && !this.#measure(response)) return 'lost';
    if (!response.isMeasured) return 'measuring';
    const parts: Uint8Array[] = [];
    const isFirst = response.tail === null;
    response.tail ??= this.#begin(response, parts);
    if (!this.#addEvents(response, parts)) return 'lost';
    const isPartial = this.#position !== response.end;
    if (!isPartial) {
      parts.push(response.tail);
      this.#response = null;
    }
    this.hasSent = true;
    const messages = isFirst && this.#options.format === undefined ? 1 : 0;
    return new WatchPiece(
      parts.filter(({ length }) => length > 0),
      messages,
      isPartial,
    );
  }

  /** Adds some pages to the response. Returns false if a page is lost. */
  #measure(response: Response): boolean {
    const span = this.#notice.source;
    const { madeEvents } = span;
    for (let pages = 0; response.end !== null; pages += 1) {
      if (pages === measuredPagesMax || span.madeEvents > madeEvents) return true;
      const page = span.page(response.end);
      if (page === null) return false;
      if (response.bytes > 0 && response.bytes + page.encoded.length > this.#responseMaxBytes) break;
      response.bytes += page.encoded.length;
      response.end = span.after(response.end, page);
    }
    response.isMeasured = true;
    return true;
  }

  /** Adds what comes before the events, and returns what comes after them. */
  #begin({ end, bytes }: Response, parts: Uint8Array[]): Uint8Array {
    const { makeHeader, format } = this.#options;
    const response = eventsResponse(this.#notice, makeHeader, end !== null);
    if (format === undefined) {
      parts.push(responseHead(response, bytes));
      return new Uint8Array(0);
    }
    const [before, after] = format.around(response);
    parts.push(Buffer.from(before));
    return Buffer.from(after);
  }

  /** Adds whole pages while they fit into a piece, or else a slice of a page. Returns false if a page is lost. */
  #addEvents({ end }: Response, parts: Uint8Array[]): boolean {
    const span = this.#notice.source;
    const { format } = this.#options;
    for (let bytes = 0; this.#position !== null && this.#position !== end; ) {
      const page = span.page(this.#position);
      if (page === null) return false;
      const next = span.after(this.#position, page);
      const asText = next === null ? format?.lastEvents : format?.someEvents;
      const all = asText === undefined ? page.encoded : span.formatted(this.#position, asText);
      if (all === null) return false;
      if (bytes > 0 && bytes + all.length > pieceMaxBytes) break;
      // A slice is a copy, because a view would keep the whole page in memory.
      const sliceEnd = Math.min(all.length, this.#offset + pieceMaxBytes);
      const part = all.length <= pieceMaxBytes ? all : new Uint8Array(all.subarray(this.#offset, sliceEnd));
      parts.push(part);
      bytes += part.length;
      this.#offset = sliceEnd < all.length ? sliceEnd : 0;
      if (this.#offset > 0) break;
      this.#position = next;
      if (next !== end && format !== undefined) parts.push(Buffer.from(format.separator));
    }
    return true;
  }
}
