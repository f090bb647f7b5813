import type { WatchNotice, WatchRefusal } from '@quorate/kv';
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

  /** Adds a notice whose events are encoded already, as `parts`. */
  addEncoded(notice: EventsNotice, parts: readonly Uint8Array[]): void {
    this.#addEvents(notice, parts);
  }

  /** Returns all responses. Nothing can be added any more. */
  finish(): JoinedMessages {
    return new JoinedMessages(this.#writer.finish(), this.#count);
  }

  #addEvents({ watcher, events, revision }: EventsNotice, encoded?: readonly Uint8Array[]): void {
    if (this.#shared?.events !== events || this.#shared.revision !== revision) {
      const header = encodePart({ header: this.#makeHeader(revision) });
      this.#shared = { events, revision, header, parts: encoded ?? events.map(eventPart) };
    }
    const { header, parts } = this.#shared;
    if (!watcher.allowsFragments) {
      this.#addResponse(header, watcher.id, parts, false);
      return;
    }
    const fragments = split(parts, this.#fragmentBytes - header.length - ownMaxBytes);
    const last = fragments.length - 1;
    for (const [index, fragment] of fragments.entries()) {
      this.#addResponse(header, watcher.id, fragment, index < last);
    }
  }

  #addResponse(header: Uint8Array, watchId: bigint, events: readonly Uint8Array[], fragment: boolean): void {
    const writer = this.#writer.beginMessage().encoded(header);
    WatchResponse.encode({ ...emptyResponse, watchId, fragment }, writer);
    for (const event of events) writer.encoded(event);
    writer.endMessage();
    this.#count += 1;
  }
}

/** What the responses to several watchers have in common. */
type SharedParts = {
  readonly events: readonly Event[];
  readonly revision: number;
  readonly header: Uint8Array;
  /** Each has one or more events. */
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
      return response(makeHeader(notice.revision), { watchId: notice.watcher?.id ?? noWatcher });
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

/** Splits events into parts of less than `maxBytes`. A larger event gets a part of its own. */
function split(events: readonly Uint8Array[], maxBytes: number): readonly Uint8Array[][] {
  const parts: Uint8Array[][] = [];
  let part: Uint8Array[] = [];
  let partBytes = 0;
  for (const bytes of events) {
    if (part.length > 0 && partBytes + bytes.length >= maxBytes) {
      parts.push(part);
      part = [];
      partBytes = 0;
    }
    part.push(bytes);
    partBytes += bytes.length;
  }
  parts.push(part);
  return parts;
}
