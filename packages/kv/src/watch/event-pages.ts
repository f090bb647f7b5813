import { type Event, WatchResponse } from '@quorate/protocol';
import type { StoreGuard } from '../store-guard.ts';
import type { ChangeLog } from './change-log.ts';
import { type EventsFormat, formatEvents } from './shared-events.ts';

/** The most bytes of a page with several events. */
const pageMaxBytes = 32 * 1024;
/** The most bytes of an encoded event besides its keys and values. */
const eventOverheadBytes = 96;
/** The memory for the objects of a page. */
const pageOverheadBytes = 512;

/** Where a page begins, and the most changes that it may have. */
export type PageAddress = {
  readonly revision: number;
  readonly position: number;
  readonly maxChanges: number;
  readonly withPrevious: boolean;
};

/** The events of successive changes of one revision, at least one. Do not hold a page while waiting for a client. */
export type EventPage = {
  readonly count: number;
  /** The field `events` of a WatchResponse. */
  readonly encoded: Uint8Array;
};

type CachedPage = EventPage & {
  readonly isFull: boolean;
  formatted: Map<EventsFormat, Uint8Array> | null;
  bytes: number;
};

/** The pages of a revision, oldest first, and the number of notices that wait for them. */
type RevisionPages = { readonly pages: Map<number, CachedPage>; notices: number };

const emptyResponse = WatchResponse.create();

/**
 * Reads the events of large revisions page by page, and caches the pages for other streams. A revision's pages are
 * dropped when no notice waits for them. If the cache is full, the pages of the least recently used revision are
 * evicted first.
 */
export class EventPages {
  readonly log: ChangeLog;
  readonly maxBytes: number;
  readonly #guard: StoreGuard;
  readonly #revisions = new Map<number, RevisionPages>();
  /** The revisions that have pages, in the order of their last use. */
  readonly #used = new Set<RevisionPages>();
  #bytes = 0;
  #madeEvents = 0;
  #isClosed = false;

  /** A single page may be larger than `maxBytes`. */
  constructor(log: ChangeLog, maxBytes: number, guard: StoreGuard) {
    this.log = log;
    this.maxBytes = maxBytes;
    this.#guard = guard;
  }

  /** The number of events that were read or formatted so far. */
  get madeEvents(): number {
    return this.#madeEvents;
  }

  /** Null if the page is not cached, and the store no longer has its changes or their previous states. */
  get(address: PageAddress): EventPage | null {
    return this.#get(address);
  }

  /** Formats a page once for all streams. Null as with `get`. */
  formatted(address: PageAddress, format: EventsFormat): Uint8Array | null {
    const page = this.#get(address);
    if (page === null) return null;
    let text = page.formatted?.get(format);
    if (text === undefined) {
      text = formatEvents(WatchResponse.decode(page.encoded).events, format);
      (page.formatted ??= new Map()).set(format, text);
      page.bytes += text.length;
      this.#madeEvents += page.count;
      this.#grow(text.length, page);
    }
    return text;
  }

  retain(revision: number): void {
    this.#pagesOf(revision).notices += 1;
  }

  release(revision: number): void {
    const ofRevision = this.#pagesOf(revision);
    ofRevision.notices -= 1;
    if (ofRevision.notices === 0) this.#forget(revision, ofRevision);
  }

  /** Forgets the pages that were read ahead for watchers which have ended since. */
  forgetUnwanted(): void {
    for (const [revision, ofRevision] of this.#revisions) {
      if (ofRevision.notices === 0) this.#forget(revision, ofRevision);
    }
  }

  /** The content of the store is replaced, so the log must not be read any more. */
  close(): void {
    this.#isClosed = true;
    for (const { pages } of this.#used) pages.clear();
    this.#used.clear();
    this.#bytes = 0;
  }

  #get(address: PageAddress): CachedPage | null {
    const { revision, position, maxChanges, withPrevious } = address;
    const idOf = (changes: number): number =>
      2 * (position * (this.log.runMaxChanges + 1) + changes) + Number(withPrevious);
    // A full page is the same for all ranges that continue past it, wherever they end.
    const pages = this.#revisions.get(revision)?.pages;
    const full = pages?.get(idOf(0));
    const known = full !== undefined && full.count <= maxChanges ? full : pages?.get(idOf(maxChanges));
    if (known === undefined && !this.#canRead(address)) return null;
    const ofRevision = this.#pagesOf(revision);
    this.#used.delete(ofRevision);
    this.#used.add(ofRevision);
    if (known !== undefined) return known;
    const page = this.#guard.read(() => this.#read(address));
    ofRevision.pages.set(idOf(page.isFull ? 0 : maxChanges), page);
    this.#grow(page.bytes, page);
    return page;
  }

  #canRead({ revision, withPrevious }: PageAddress): boolean {
    if (this.#guard.failure !== null) throw this.#guard.failure;
    if (this.#isClosed || this.#guard.phase !== 'serving') return false;
    return revision - Number(withPrevious) >= this.log.compactedRevision;
  }

  #read({ position, maxChanges, withPrevious }: PageAddress): CachedPage {
    const events: Event[] = [];
    let bytes = 0;
    while (events.length < maxChanges && bytes < pageMaxBytes) {
      const change = this.log.read(position + events.length);
      const [event] = change.event(withPrevious);
      const { prevKv } = event;
      bytes += eventOverheadBytes + change.bytes + (prevKv?.key.length ?? 0) + (prevKv?.value.length ?? 0);
      if (bytes <= pageMaxBytes || events.length === 0) events.push(event);
    }
    this.#madeEvents += events.length;
    // The writer's result may be a part of a larger buffer.
    const encoded = new Uint8Array(WatchResponse.encode({ ...emptyResponse, events }).finish());
    const isFull = bytes >= pageMaxBytes;
    return {
      count: events.length,
      encoded,
      isFull,
      formatted: null,
      bytes: pageOverheadBytes + encoded.length,
    };
  }

  /** Adds `bytes` to the cache's size, and evicts pages other than `kept` until the size is within the limit. */
  #grow(bytes: number, kept: CachedPage): void {
    this.#bytes += bytes;
    for (const ofRevision of this.#used) {
      for (const [id, page] of ofRevision.pages) {
        if (this.#bytes <= this.maxBytes) return;
        if (page === kept) continue;
        ofRevision.pages.delete(id);
        this.#bytes -= page.bytes;
      }
      if (ofRevision.pages.size === 0) this.#used.delete(ofRevision);
    }
  }

  #pagesOf(revision: number): RevisionPages {
    let ofRevision = this.#revisions.get(revision);
    if (ofRevision === undefined) {
      ofRevision = { pages: new Map(), notices: 0 };
      this.#revisions.set(revision, ofRevision);
    }
    return ofRevision;
  }

  #forget(revision: number, ofRevision: RevisionPages): void {
    for (const page of ofRevision.pages.values()) this.#bytes -= page.bytes;
    this.#used.delete(ofRevision);
    this.#revisions.delete(revision);
  }
}
