import type { EventsNotice, QueuedNotice, SharedEvents, WatchRefusal } from '@quorate/kv';
import { BinaryWriter, type Event, type ResponseHeader, WatchResponse } from '@quorate/protocol';
import type { WatchFormat } from '../calls/watch-format.ts';
import { storeErrors } from '../errors/error-table.ts';
import { WatchPiece } from './watch-piece.ts';

/** Makes the header of a response for a revision. */
export type MakeHeader = (revision: number) => ResponseHeader;

/** The watcher id in responses about no particular watcher: refusals, and the progress of a whole stream. */
const noWatcher = -1n;
/** The watcher id in bookmarks. */
const bookmarkId = -2n;

/** The exact texts of etcd, where it has one. */
const refusalReasons: Readonly<Record<WatchRefusal, string>> = {
  'negative-revision': storeErrors.compacted.message,
  'empty-range': 'mvcc: watcher range is empty',
  'duplicate-id': 'mvcc: duplicate watch ID provided on the WatchStream',
  forbidden: `rpc error: code = PermissionDenied desc = ${storeErrors['permission-denied'].message}`,
  'too-many': 'etcdserver: too many requests',
};

type PlainNotice = Exclude<QueuedNotice, { readonly type: 'events' | 'login-ended' }>;

/** A notice whose response is short. */
export type SmallNotice = PlainNotice | EventsNotice<SharedEvents>;

/** Collects the short responses of a stream that are sent together. */
export interface WatchResponses {
  /** The length of the responses so far. */
  readonly bytes: number;
  add(notice: SmallNotice): void;
  /** Returns all responses. Nothing can be added any more. */
  finish(): WatchPiece;
}

/**
 * Encodes watch responses for gRPC. A protobuf message is a sequence of fields, so its parts can be encoded once and
 * joined. Many consecutive watchers get the same events at the same revision, and their responses differ only in the
 * watcher's id.
 */
export class GrpcResponses implements WatchResponses {
  readonly #writer = new BinaryWriter();
  readonly #makeHeader: MakeHeader;
  #count = 0;
  #shared: SharedParts | null = null;

  constructor(makeHeader: MakeHeader) {
    this.#makeHeader = makeHeader;
  }

  get bytes(): number {
    return this.#writer.length;
  }

  add(notice: SmallNotice): void {
    this.#count += 1;
    if (notice.type === 'events') this.#addEvents(notice);
    else WatchResponse.encode(toResponse(notice, this.#makeHeader), this.#writer.beginMessage()).endMessage();
  }

  finish(): WatchPiece {
    return new WatchPiece([this.#writer.finish()], this.#count, false);
  }

  #addEvents({ watcher, source: { events }, revision }: EventsNotice<SharedEvents>): void {
    if (this.#shared?.events !== events || this.#shared.revision !== revision) {
      const header = encodePart({ header: this.#makeHeader(revision) });
      this.#shared = { events, revision, header, parts: events.map(eventPart) };
    }
    const { header, parts } = this.#shared;
    const writer = this.#writer.beginMessage().encoded(header);
    WatchResponse.encode({ ...emptyResponse, watchId: watcher.id }, writer);
    for (const part of parts) writer.encoded(part);
    writer.endMessage();
  }
}

export class TextResponses implements WatchResponses {
  bytes = 0;
  readonly #makeHeader: MakeHeader;
  readonly #format: WatchFormat;
  readonly #parts: Uint8Array[] = [];

  constructor(makeHeader: MakeHeader, format: WatchFormat) {
    this.#makeHeader = makeHeader;
    this.#format = format;
  }

  add(notice: SmallNotice): void {
    if (notice.type !== 'events') {
      this.#add(this.#format.whole(toResponse(notice, this.#makeHeader)));
      return;
    }
    const [before, after] = this.#format.around(eventsResponse(notice, this.#makeHeader, false));
    this.#add(before);
    this.#add(notice.source.formatted(this.#format.lastEvents));
    this.#add(after);
  }

  finish(): WatchPiece {
    return new WatchPiece(this.#parts, 0, false);
  }

  #add(text: string | Uint8Array): void {
    if (text.length === 0) return;
    const part = typeof text === 'string' ? Buffer.from(text) : text;
    this.#parts.push(part);
    this.bytes += part.length;
  }
}

/** The response for a notice, without its events. */
export function eventsResponse(
  { watcher, revision }: EventsNotice,
  makeHeader: MakeHeader,
  isFragment: boolean,
): WatchResponse {
  return { ...emptyResponse, header: makeHeader(revision), watchId: watcher.id, fragment: isFragment };
}

/**
 * Encodes the beginning of a gRPC message: `response`, with a length that includes `eventBytes` of events to follow.
 */
export function responseHead(response: WatchResponse, eventBytes: number): Uint8Array {
  const head = new Uint8Array(
    WatchResponse.encode(response, new BinaryWriter().beginMessage()).endMessage().finish(),
  );
  const view = new DataView(head.buffer);
  view.setUint32(1, view.getUint32(1) + eventBytes);
  return head;
}

/** What the responses to several watchers have in common. */
type SharedParts = {
  readonly events: readonly Event[];
  readonly revision: number;
  readonly header: Uint8Array;
  readonly parts: readonly Uint8Array[];
};

/** Events are encoded once for all streams. */
const eventParts = new WeakMap<Event, Uint8Array>();

function eventPart(event: Event): Uint8Array {
  let part = eventParts.get(event);
  if (part === undefined) {
    // Copy the writer's result: it is a view of a larger buffer, which would stay in memory as long as the event.
    part = new Uint8Array(encodePart({ events: [event] }));
    eventParts.set(event, part);
  }
  return part;
}

function encodePart(fields: Partial<WatchResponse>): Uint8Array {
  return WatchResponse.encode({ ...emptyResponse, ...fields }).finish();
}

function toResponse(notice: PlainNotice, makeHeader: MakeHeader): WatchResponse {
  switch (notice.type) {
    case 'created':
      return response(makeHeader(notice.revision), { watchId: notice.watcher.id, created: true });
    case 'refused':
      return response(makeHeader(notice.revision), {
        watchId: noWatcher,
        created: true,
        canceled: true,
        cancelReason: refusalReasons[notice.reason],
      });
    case 'progress':
      return response(makeHeader(notice.revision), {
        watchId: notice.watcher?.id ?? (notice.isBookmark === true ? bookmarkId : noWatcher),
      });
    case 'cancelled':
      return response(makeHeader(notice.revision), { watchId: notice.watcher.id, canceled: true });
    case 'forbidden':
      return response(makeHeader(notice.revision), {
        watchId: notice.watcher.id,
        canceled: true,
        cancelReason: refusalReasons.forbidden,
      });
    case 'compacted':
      // Like etcd's, this response has no current revision and no reason.
      return response(makeHeader(0), {
        watchId: notice.watcher.id,
        canceled: true,
        compactRevision: notice.compactedRevision,
      });
  }
}

function response(header: ResponseHeader, fields: Partial<WatchResponse>): WatchResponse {
  return { ...WatchResponse.create(fields), header };
}

const emptyResponse = WatchResponse.create();
