import { type Event, WatchResponse } from '@quorate/protocol';
import type { ChangeRun } from './change-run.ts';
import type { EventPage, EventPages, PageAddress } from './event-pages.ts';
import { type BufferAccount, eventBytes, type EventsFormat } from './shared-events.ts';

/** The memory for the two ends of an interval. */
const intervalBytes = 16;

/**
 * The changes of one large revision for a group of equal watchers. A span stores only their positions in the log. A
 * stream reads the events page by page, as fast as its client does, so a client that stalls holds no events.
 */
export class ChangeSpan {
  readonly revision: number;
  /** The number of changes. */
  count = 0;
  /** The approximate memory that the events would take in a list. */
  bytes = 0;
  readonly #pages: EventPages;
  readonly #account: BufferAccount;
  readonly #withPrevious: boolean;
  /** The intervals of positions, in ascending order. An end is the position after the last change. */
  readonly #begins: number[] = [];
  readonly #ends: number[] = [];
  #notices = 0;

  constructor(revision: number, wantsPrevious: boolean, pages: EventPages, account: BufferAccount) {
    this.revision = revision;
    this.#pages = pages;
    this.#account = account;
    this.#withPrevious = wantsPrevious && revision > pages.log.compactedRevision;
  }

  /** The position of the first page. */
  get start(): number {
    return this.#begins[0] as number;
  }

  /** See `EventPages.madeEvents`. Its growth tells how much work a call was. */
  get madeEvents(): number {
    return this.#pages.madeEvents;
  }

  /** Adds the next changes. Call it only before the span is in a notice. */
  add(run: ChangeRun): void {
    const { position, changes } = run;
    if (this.#ends.at(-1) === position) this.#ends.pop();
    else this.#begins.push(position);
    this.#ends.push(position + changes.length);
    this.count += changes.length;
    this.bytes += changes.length * eventBytes + run.bytes(false, Infinity);
  }

  /**
   * The page at `position`, which is `start` or a result of `after`. Null if the page is lost to a compaction or a
   * snapshot installation.
   */
  page(position: number): EventPage | null {
    return this.#pages.get(this.#addressOf(position));
  }

  /** The same page in another format. */
  formatted(position: number, format: EventsFormat): Uint8Array | null {
    return this.#pages.formatted(this.#addressOf(position), format);
  }

  /** The position of the page that follows the one at `position`; null after the last. */
  after(position: number, { count }: EventPage): number | null {
    const interval = this.#intervalOf(position);
    const next = position + count;
    return next < (this.#ends[interval] as number) ? next : (this.#begins[interval + 1] ?? null);
  }

  /** Reads page after page, and yields each. Returns false if one is lost. */
  *pages(): Generator<EventPage, boolean, undefined> {
    for (let position: number | null = this.start; position !== null; ) {
      const page = this.page(position);
      if (page === null) return false;
      position = this.after(position, page);
      yield page;
    }
    return true;
  }

  /** All events at once, in a list for each page. Null if a page is lost. */
  readAll(): readonly (readonly Event[])[] | null {
    const lists: Event[][] = [];
    const pages = this.pages();
    for (let step = pages.next(); ; step = pages.next()) {
      if (step.done === true) return step.value ? lists : null;
      lists.push(WatchResponse.decode(step.value.encoded).events);
    }
  }

  retain(): void {
    if (this.#notices === 0) {
      this.#account.buffered(this.#begins.length * intervalBytes);
      this.#pages.retain(this.revision);
    }
    this.#notices += 1;
  }

  release(): void {
    this.#notices -= 1;
    if (this.#notices > 0) return;
    this.#account.buffered(-this.#begins.length * intervalBytes);
    this.#pages.release(this.revision);
  }

  /** Pages end at multiples of `runMaxChanges`, so spans with different starts share all but their first page. */
  #addressOf(position: number): PageAddress {
    const { runMaxChanges } = this.#pages.log;
    const end = this.#ends[this.#intervalOf(position)] as number;
    const maxChanges = Math.min(end - position, runMaxChanges - (position % runMaxChanges));
    return { revision: this.revision, position, maxChanges, withPrevious: this.#withPrevious };
  }

  #intervalOf(position: number): number {
    let low = 0;
    let high = this.#ends.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#ends[middle] as number) <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
