import type { MessageStream } from '@quorate/client';
import {
  type Event,
  type WatchCreateRequest,
  WatchCreateRequest_FilterType as FilterType,
  WatchRequest,
  WatchResponse,
  watchService,
} from '@quorate/protocol';
import type { Interceptor } from '../clients/client-process.ts';
import type { Trace } from '../kernel/trace.ts';
import { toText } from './requests.ts';
import {
  describeNotice,
  type ToldNotice,
  toToldEvent,
  type WatchRecord,
  type Watched,
  type WatchSession,
} from './watch-record.ts';

/** The id in responses about all watchers of a stream. */
const allWatchers = -1n;
/** The id in bookmarks, which are about all watchers that have started. */
const bookmarkId = -2n;

/**
 * Records the watch streams of a client as the members send them. The client drops duplicates and regroups events, so what
 * it delivers would hide faults of a member.
 */
export class WatchRecorder implements Interceptor {
  /** Resolves when a slow client has handled a message. Null for a fast one. */
  pace: (() => Promise<void>) | null = null;
  readonly #name: string;
  readonly #trace: Trace;
  readonly #records: WatchRecord[];
  readonly #streams = new Set<MessageStream>();

  /** Adds a record to `records` for each watcher that the client asks a member for. */
  constructor(name: string, trace: Trace, records: WatchRecord[]) {
    this.#name = name;
    this.#trace = trace;
    this.#records = records;
  }

  /** Breaks the streams, so that the client continues its watches at another member. */
  breakStreams(): void {
    for (const stream of this.#streams) stream.cancel();
  }

  opened(stream: MessageStream, path: string, host: number): MessageStream {
    if (path !== watchService.methods.watch.path) return stream;
    const [name, member] = [this.#name, `n${host + 1}`];
    const sessions = new Map<bigint, WatchSession>();
    const send = (body: Uint8Array): void => {
      const { requestUnion } = WatchRequest.decode(body);
      // A request with an id that is in use is a ping. The member refuses it, and that id's watcher goes on.
      if (requestUnion?.$case === 'createRequest' && !sessions.has(requestUnion.createRequest.watchId)) {
        const request = requestUnion.createRequest;
        const session: WatchSession = { member, asked: request.startRevision, start: null, told: [] };
        sessions.set(request.watchId, session);
        this.#records.push({ name, watched: toWatched(request), listing: null, sessions: [session] });
        this.#trace.detail(name, () => `watches at ${member} from ${session.asked}`);
      }
      stream.send(body);
    };
    return {
      send,
      end: () => stream.end(),
      setIdle: (isIdle) => stream.setIdle(isIdle),
      cancel: () => stream.cancel(),
      messages: () => this.#receive(stream, sessions),
    };
  }

  async *#receive(
    stream: MessageStream,
    sessions: Map<bigint, WatchSession>,
  ): ReturnType<MessageStream['messages']> {
    const messages = stream.messages();
    this.#streams.add(stream);
    try {
      // The fragments of a response follow each other.
      for (let fragments: Event[] = []; ; ) {
        const message = await messages.next();
        if (message.done === true) return message.value;
        const response = WatchResponse.decode(message.value);
        const events = [...fragments, ...response.events];
        fragments = response.fragment ? events : [];
        if (!response.fragment) this.#note({ ...response, events }, sessions);
        yield message.value;
        if (this.pace !== null) await this.pace();
      }
    } finally {
      this.#streams.delete(stream);
    }
  }

  #note(response: WatchResponse, sessions: Map<bigint, WatchSession>): void {
    const { watchId, created, canceled } = response;
    const revision = response.header?.revision ?? 0;
    const notice = toNotice(response);
    for (const [id, session] of sessions) {
      const isForAll = watchId === allWatchers || (watchId === bookmarkId && session.asked <= revision);
      if (id !== watchId && (!isForAll || session.start === null || created)) continue;
      if (created) session.start = session.asked === 0 ? revision + 1 : session.asked;
      if (canceled) sessions.delete(id);
      if (notice === null) continue;
      session.told.push(notice);
      this.#trace.detail(this.#name, () => `is told by ${session.member}: ${describeNotice(notice)}`);
    }
  }
}

function toNotice({ header, created, canceled, compactRevision, events }: WatchResponse): ToldNotice | null {
  if (compactRevision !== 0) return { type: 'compacted', compactedRevision: compactRevision };
  if (created || canceled) return null;
  const revision = header?.revision ?? 0;
  if (events.length === 0) return { type: 'progress', revision };
  const told = events.map(({ type, kv, prevKv }) => toToldEvent(type === 0 ? 'put' : 'delete', kv, prevKv));
  return { type: 'events', revision, events: told };
}

function toWatched({ key, rangeEnd, prevKv, filters }: WatchCreateRequest): Watched {
  const [start, end] = [toText(key), toText(rangeEnd)];
  return {
    start,
    end: end === '\0' ? null : end || `${start}\0`,
    wantsPrevious: prevKv,
    without: filters.length === 0 ? null : filters[0] === FilterType.NOPUT ? 'put' : 'delete',
  };
}
