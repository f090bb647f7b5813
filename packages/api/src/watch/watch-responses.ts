import type { SlicedRead, WatchNotice, WatchRefusal } from '@quorate/kv';
import {
  BinaryWriter,
  type Event,
  JoinedMessages,
  type ResponseHeader,
  WatchResponse,
} from '@quorate/protocol';
import { storeErrors } from '../errors/error-table.ts';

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

/** The most bytes of a watcher's id and of the mark of a fragment. */
const ownMaxBytes = 13;
const sliceBytes = 1024 * 1024;

export type EventsNotice = Extract<WatchNotice, { readonly type: 'events' }>;

/**
 * Encodes the responses of a stream that are sent together.
 *
 * A protobuf message is a sequence of fields, so its parts can be encoded once and joined. Many watchers in succession
 * get the same events at the same revision, and their responses differ only in the watcher's id.
 */
export class WatchResponses {
  readonly #writer = new BinaryWriter();
  readonly #makeHeader: MakeHeader;
  readonly #fragmentBytes: number;
  #count = 0;
  #shared: SharedParts | null = null;

  /** If the events of a watcher that allows fragments take `fragmentBytes` or more, there are several responses. */
  constructor(makeHeader: MakeHeader, fragmentBytes: number) {
    this.#makeHeader = makeHeader;
    this.#fragmentBytes = fragmentBytes;
  }

  /** The length of the responses so far. */
  get bytes(): number {
    return this.#writer.length;
  }

  add(notice: Exclude<WatchNotice, { readonly type: 'login-ended' }>): void {
    if (notice.type === 'events') {
      this.#addEvents(notice);
      return;
    }
    WatchResponse.encode(toResponse(notice, this.#makeHeader), this.#writer.beginMessage()).endMessage();
    this.#count += 1;
  }

  /** Adds one response with encoded events of a notice. It pauses after each `sliceBytes`. */
  *addInSlices(
    { watcher, revision }: EventsNotice,
    parts: readonly Uint8Array[],
    isFragment: boolean,
  ): SlicedRead<void> {
    const header = encodePart({ header: this.#makeHeader(revision) });
    const writer = this.#beginResponse(header, watcher.id, isFragment);
    let pauseAt = sliceBytes;
    for (const part of parts) {
      if (writer.length >= pauseAt) {
        pauseAt = writer.length + sliceBytes;
        yield;
      }
      writer.encoded(part);
    }
    writer.endMessage();
  }

  /** Returns all responses. Nothing can be added any more. */
  finish(): JoinedMessages {
    return new JoinedMessages(this.#writer.finish(), this.#count);
  }

  #addEvents({ watcher, events, revision }: EventsNotice): void {
    if (this.#shared?.events !== events || this.#shared.revision !== revision) {
      const header = encodePart({ header: this.#makeHeader(revision) });
      this.#shared = { events, revision, header, parts: events.map(eventPart) };
    }
    const { header, parts } = this.#shared;
    if (watcher.allowsFragments) this.#addFragments(header, watcher.id, parts);
    else this.#addResponse(header, watcher.id, parts, false);
  }

  /** A part that is larger than a fragment gets one of its own. */
  #addFragments(header: Uint8Array, watchId: bigint, parts: readonly Uint8Array[]): void {
    const maxBytes = this.#fragmentBytes - header.length - ownMaxBytes;
    let fragment: Uint8Array[] = [];
    let bytes = 0;
    for (const part of parts) {
      if (fragment.length > 0 && bytes + part.length >= maxBytes) {
        this.#addResponse(header, watchId, fragment, true);
        fragment = [];
        bytes = 0;
      }
      fragment.push(part);
      bytes += part.length;
    }
    this.#addResponse(header, watchId, fragment, false);
  }

  #addResponse(header: Uint8Array, watchId: bigint, events: readonly Uint8Array[], fragment: boolean): void {
    const writer = this.#beginResponse(header, watchId, fragment);
    for (const event of events) writer.encoded(event);
    writer.endMessage();
  }

  #beginResponse(header: Uint8Array, watchId: bigint, fragment: boolean): BinaryWriter {
    this.#count += 1;
    const writer = this.#writer.beginMessage().encoded(header);
    return WatchResponse.encode({ ...emptyResponse, watchId, fragment }, writer);
  }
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
    part = encodePart({ events: [event] });
    eventParts.set(event, part);
  }
  return part;
}

function encodePart(fields: Partial<WatchResponse>): Uint8Array {
  return WatchResponse.encode({ ...emptyResponse, ...fields }).finish();
}

function toResponse(
  notice: Exclude<WatchNotice, { readonly type: 'events' | 'login-ended' }>,
  makeHeader: MakeHeader,
): WatchResponse {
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
