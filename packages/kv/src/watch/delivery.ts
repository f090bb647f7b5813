import type { Event } from '@quorate/protocol';
import type { SlicedRead } from '../sliced-read.ts';
import type { ChangeRun } from './change-run.ts';
import { ChangeSpan } from './change-span.ts';
import { type Change, listMaxBytes } from './change.ts';
import type { EventPages } from './event-pages.ts';
import { type BufferAccount, SharedEvents } from './shared-events.ts';
import { queueOf } from './watch-stream.ts';
import type { WatcherGroup, WatcherIndex } from './watcher-index.ts';
import type { Watcher } from './watcher.ts';

/** How much is read at once. A larger revision is read in several steps, and its events are sent together. */
export type SliceLimits = {
  /** The most changes, and bytes of their keys and values. */
  readonly maxChanges: number;
  readonly maxBytes: number;
};

/** What deliveries need of their hub. */
export type DeliveryParts = {
  readonly pages: EventPages;
  readonly account: BufferAccount;
  readonly slice: SliceLimits;
};

/** The approximate size of an event on the wire, without its keys and values. */
const wireOverheadBytes = 32;
/**
 * After reading this many slices, a delivery stores further changes only as spans, even if a group wants just a few.
 */
const heldSlicesMax = 4;
/** The cost of finding a cached page, relative to reading one change. */
const lookUpWork = 1 / 4;

/** Runs that become one list of events. */
type RunList = { readonly runs: ChangeRun[]; events: number; bytes: number };

/** The changes collected for a group. Each item of `complete` becomes a notice, and `open` may still grow. */
type Collected = {
  readonly first: Change;
  readonly complete: (RunList | ChangeSpan)[];
  /** The runs of the latest revision; a span if they are too many. */
  open: RunList | ChangeSpan;
  revision: number;
};

/** Collects changes for the watchers of an index, once for each group of equal watchers, and gives them to their streams. */
export class Delivery {
  readonly #watchers: WatcherIndex;
  readonly #parts: DeliveryParts;
  /** Null until a change is watched. */
  #groups: Map<WatcherGroup, Collected> | null = null;
  readonly #readBytesBefore: number;
  #spans: { readonly span: ChangeSpan; readonly group: WatcherGroup }[] | null = null;

  constructor(watchers: WatcherIndex, parts: DeliveryParts) {
    this.#watchers = watchers;
    this.#parts = parts;
    this.#readBytesBefore = parts.pages.log.readBytes;
  }

  /** The memory for the changes that were read since the delivery began. */
  get readBytes(): number {
    return this.#parts.pages.log.readBytes - this.#readBytesBefore;
  }

  /** Whether `readAhead` has work. */
  get hasSpans(): boolean {
    return this.#spans !== null;
  }

  /** Adds the next changes. Returns the number of groups that watch some of their keys. */
  add(run: ChangeRun): number {
    let groups = 0;
    this.#watchers.visit(run, (group, part) => {
      groups += 1;
      if (part.first.isDeletion ? group.wantsDeletions : group.wantsPuts) this.#collect(group, part);
    });
    return groups;
  }

  /**
   * Reads the spans' pages into the cache while it has room, because a compaction may come before the clients read
   * them.
   */
  *readAhead(): SlicedRead<void> {
    const { pages, slice } = this.#parts;
    let bytes = 0;
    let work = 0;
    for (const { span, group } of this.#spans ?? []) {
      if (!group.watchers.values().some(({ stream }) => stream.hasRoom)) continue;
      let { madeEvents } = pages;
      for (const { encoded } of span.pages()) {
        const isNew = pages.madeEvents > madeEvents;
        if (isNew) bytes += encoded.length;
        if (bytes >= pages.maxBytes) return;
        work += isNew ? pages.madeEvents - madeEvents + encoded.length / 1024 : lookUpWork;
        if (work >= slice.maxChanges) {
          work = 0;
          yield;
        }
        madeEvents = pages.madeEvents;
      }
    }
  }

  /**
   * Sends the collected events, which bring the watchers up to `revision`. No watcher's start revision may lie between
   * two of the changes. Returns the watchers whose streams had no room.
   */
  send(revision: number): Watcher[] {
    const refused: Watcher[] = [];
    if (this.#groups === null) return refused;
    let isAllSent = true;
    // A span holds no events, so all watchers of a stream get it at once. Otherwise it would be read again for each
    // watcher.
    const admitted = this.hasSpans ? new Set<Watcher['stream']>() : null;
    for (const [{ watchers, wantsPrevious }, collected] of this.#groups) {
      closeRevision(collected);
      let sources: readonly (SharedEvents | ChangeSpan)[] | null = null;
      const isOnlySpans = admitted !== null && collected.complete.every((each) => each instanceof ChangeSpan);
      for (const watcher of watchers) {
        if (!watcher.wants(collected.first)) continue;
        if (watcher.stream.hasRoom || (isOnlySpans && admitted.has(watcher.stream))) {
          admitted?.add(watcher.stream);
          sources ??= collected.complete.map((each) => this.#sourceOf(each, wantsPrevious));
          queueOf(watcher.stream).tell(watcher, sources, revision);
        } else refused.push(watcher);
      }
      isAllSent &&= sources !== null;
    }
    if (!isAllSent && this.hasSpans) this.#parts.pages.forgetUnwanted();
    return refused;
  }

  #collect(group: WatcherGroup, run: ChangeRun): void {
    const { revision } = run.first;
    this.#groups ??= new Map();
    let collected = this.#groups.get(group);
    if (collected === undefined) {
      collected = { first: run.first, complete: [], open: emptyList(), revision };
      this.#groups.set(group, collected);
    } else if (collected.revision !== revision) {
      closeRevision(collected);
      collected.open = emptyList();
      collected.revision = revision;
    }
    const { open } = collected;
    if (open instanceof ChangeSpan) {
      open.add(run);
      return;
    }
    const { slice, pages, account } = this.#parts;
    open.runs.push(run);
    open.events += run.changes.length;
    if (open.events <= 2 * slice.maxChanges && this.readBytes <= heldSlicesMax * slice.maxBytes) {
      // This reads the previous states now: a compaction may remove them before they are sent.
      open.bytes += run.bytes(group.wantsPrevious, listMaxBytes);
      if (wireBytesOf(open) <= listMaxBytes) return;
    }
    const span = new ChangeSpan(revision, group.wantsPrevious, pages, account);
    for (const each of open.runs) span.add(each);
    collected.open = span;
    (this.#spans ??= []).push({ span, group });
  }

  #sourceOf(collected: RunList | ChangeSpan, withPrevious: boolean): SharedEvents | ChangeSpan {
    if (collected instanceof ChangeSpan) return collected;
    return new SharedEvents(joined(collected.runs, withPrevious), collected.bytes, this.#parts.account);
  }
}

function emptyList(): RunList {
  return { runs: [], events: 0, bytes: 0 };
}

function wireBytesOf({ events, bytes }: RunList): number {
  return events * wireOverheadBytes + bytes;
}

/** Small revisions share a list as long as it has room. */
function closeRevision({ complete, open }: Collected): void {
  const last = complete.at(-1);
  const areLists = last !== undefined && !(last instanceof ChangeSpan) && !(open instanceof ChangeSpan);
  if (!areLists || wireBytesOf(last) + wireBytesOf(open) > listMaxBytes) {
    complete.push(open);
    return;
  }
  last.runs.push(...open.runs);
  last.events += open.events;
  last.bytes += open.bytes;
}

function joined(runs: readonly ChangeRun[], withPrevious: boolean): readonly Event[] {
  if (runs.length === 1) return (runs[0] as ChangeRun).events(withPrevious);
  const events: Event[] = [];
  for (const run of runs) for (const event of run.events(withPrevious)) events.push(event);
  return events;
}
