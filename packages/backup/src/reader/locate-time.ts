import { termStartIn, timestampIn } from '@quorate/kv';
import { type Advice, advice, flags, joinAdvice } from '@quorate/text';
import { BackupError } from '../format/backup-error.ts';
import type { Chain } from '../format/catalog.ts';
import { chainStartMs, type LogTimeMark, type SegmentObject } from '../format/object-name.ts';
import { type BackupSource, fetchSegment, type ReadSegment, segmentsBetween } from './chain-reader.ts';
import { type ChainSpan, expectNothingLater, inGap, spansOfOneLog } from './choose-span.ts';

/** A state whose timestamp is not after a time, while that of the next entry is. */
export type Crossing = {
  /** `skipped`: the clock was set forward over the time. `gap`: the backup lacks the next entries. `end`: there are none. */
  readonly kind: 'passed' | 'skipped' | 'gap' | 'end';
  readonly place: ChainSpan;
  readonly index: number;
  readonly wallMs: number;
  /** The marks on both sides, between whose revisions the state is. */
  readonly marks: readonly [LogTimeMark, LogTimeMark];
};

/** The most states that a refusal lists. */
const offersMax = 8;

/**
 * Finds the state at which the timestamps of a log pass a time (FORMAT.md, "Times"). `anchor` is a span of that log. Null if they
 * do not reach back to the time. Rejects with a BackupError `moment` if they pass it twice, or skip it.
 */
export async function locateTime(
  source: BackupSource,
  chains: readonly Chain[],
  anchor: ChainSpan,
  wallMs: number,
): Promise<Crossing | null> {
  const search = new CrossingSearch(source, spansOfOneLog(chains, anchor), wallMs);
  const crossings = await search.run();
  if (crossings.length === 0) return null;
  if (search.unreadable !== null) throw search.unreadable;
  const passes = crossings.filter(({ kind }) => kind !== 'skipped');
  const [found] = passes;
  if (found === undefined || passes.length > 1) {
    const [why, offered] =
      found === undefined
        ? ['was set forward over that time. Before the step is', crossings]
        : ['has passed that time more than once, at', passes];
    const offers = joinAdvice(offered.slice(-offersMax).map(offerOf), ', and ');
    throw new BackupError(
      'moment',
      advice`the state at ${new Date(wallMs).toISOString()} is not known: the cluster's clock ${why} ${offers}`,
    );
  }
  if (found.kind === 'gap') throw inGap(chains, wallMs);
  if (found.kind === 'end') expectNothingLater(chains, found.place);
  return found;
}

function offerOf({ place, index, marks: [low, high] }: Crossing): Advice {
  const revision =
    low.revision === high.revision
      ? `revision ${low.revision}`
      : `a revision from ${low.revision} to ${high.revision}`;
  return advice`${revision}, with ${flags({ chain: place.chain.chain, index })}`;
}

/** Reads only the segments whose names say that they have timestamps on both sides of the time. */
class CrossingSearch {
  /** Why one of those could not be read. */
  unreadable: BackupError | null = null;
  readonly #source: BackupSource;
  readonly #places: readonly ChainSpan[];
  readonly #wallMs: number;

  constructor(source: BackupSource, places: readonly ChainSpan[], wallMs: number) {
    this.#source = source;
    this.#places = places;
    this.#wallMs = wallMs;
  }

  /** In the order of the log. Where spans overlap, the later one counts. */
  async run(): Promise<readonly Crossing[]> {
    const found = new Map<number, Crossing>();
    for (const place of this.#places) {
      const { start, segments, end } = place.span;
      let previous: LogTimeMark = start;
      for (const object of segmentsBetween(segments, start.index, end)) {
        // A snapshot from just before the first timestamp is named by its uploader, and may seem later than that timestamp.
        const fromMs = Math.min(previous.wallMs, previous === start ? chainStartMs(start.chain) : Infinity);
        const { lowMs, highMs } = object.range ?? { lowMs: fromMs, highMs: object.wallMs };
        const segment = lowMs <= this.#wallMs && this.#wallMs < highMs ? await this.#fetch(object) : null;
        const crossings =
          segment instanceof BackupError
            ? this.#withoutReading(place, segment)
            : segment === null
              ? []
              : this.#within(place, previous, segment);
        for await (const each of crossings) found.set(each.index, each);
        previous = object;
      }
      const kind = end.wallMs <= this.#wallMs ? this.#after(place) : null;
      if (kind !== null && (await this.#hasTimestamps(end.index)))
        found.set(end.index, { kind, place, index: end.index, wallMs: end.wallMs, marks: [end, end] });
    }
    return [...found.values()].sort((a, b) => a.index - b.index).map((each) => this.#inChainOfItsTime(each));
  }

  async *#within(
    place: ChainSpan,
    previous: LogTimeMark,
    { entries, marks }: ReadSegment,
  ): AsyncGenerator<Crossing> {
    let { wallMs } = previous;
    let followsCommand = false;
    // A new leader calls its timestamp the first if it has not yet applied those of its predecessor.
    const isVeryFirst = async (index: number): Promise<boolean> =>
      entries.find(({ data }) => timestampIn(data) !== null)?.index === index &&
      !(await this.#hasTimestamps(previous.index));
    for (const entry of entries) {
      if (entry.index <= previous.index || entry.data === null) continue;
      const next = timestampIn(entry.data);
      // The commands before the first timestamp may be on either side of the time.
      if (
        next !== null &&
        wallMs <= this.#wallMs &&
        // Before a step back, the clock may have gone on beyond the next timestamp.
        this.#wallMs < next.wallMs - Math.min(0, next.stepMs) &&
        !(next.isFirst && followsCommand && (await isVeryFirst(entry.index)))
      ) {
        // The step was somewhere between the two. The clock ran before it and after it, so only the middle was certainly skipped.
        const isSkipped = next.wallMs - next.stepMs <= this.#wallMs && this.#wallMs < wallMs + next.stepMs;
        const index = entry.index - 1;
        const low = marks.findLast((mark) => previous.index < mark.index && mark.index <= index) ?? previous;
        const high = low.index === index ? low : (marks.find((mark) => mark.index > index) ?? low);
        yield { kind: isSkipped ? 'skipped' : 'passed', place, index, wallMs, marks: [low, high] };
      }
      wallMs = next?.wallMs ?? wallMs;
      followsCommand = next === null && (followsCommand || termStartIn(entry.data) === null);
    }
  }

  /** A chain that began after the time has no write from before it, so its key is not needed. */
  #withoutReading(place: ChainSpan, error: BackupError): readonly Crossing[] {
    const { start } = place.span;
    if (error.code === 'key' && start.wallMs <= this.#wallMs && this.#wallMs < chainStartMs(start.chain))
      return [{ kind: 'passed', place, index: start.index, wallMs: start.wallMs, marks: [start, start] }];
    this.unreadable ??= error;
    return [];
  }

  /** What follows a span that ends before the time. Null if the log goes on in another one, still before the time. */
  #after({ chain, span: { end } }: ChainSpan): Crossing['kind'] | null {
    // A cluster that was told to keep its old copies has left the rest of this chain.
    const isLeft = ({ chain: other, span: { start } }: ChainSpan): boolean =>
      other.chain > chain.chain && start.index < end.index && start.wallMs > end.wallMs;
    if (this.#places.some(isLeft)) return null;
    const next = this.#places.find(({ span }) => span.end.index > end.index)?.span.start;
    if (next === undefined) return 'end';
    if (next.index <= end.index || next.wallMs <= this.#wallMs) return null;
    return next.revision === end.revision ? 'passed' : 'gap';
  }

  /** Where a chain begins with the state at which another ends, as with a new key, the time says whose key the reader has. */
  #inChainOfItsTime(crossing: Crossing): Crossing {
    if (chainStartMs(crossing.place.chain.chain) <= this.#wallMs) return crossing;
    const { kind, index, wallMs, marks } = crossing;
    const place = this.#places.findLast(
      ({ chain, span: { end } }) =>
        chainStartMs(chain.chain) <= this.#wallMs &&
        end.index <= index &&
        end.wallMs === wallMs &&
        end.revision === marks[1].revision,
    );
    if (place === undefined || place === crossing.place || kind === 'skipped' || kind === 'gap')
      return crossing;
    const { end } = place.span;
    return { kind: 'passed', place, index: end.index, wallMs, marks: [end, end] };
  }

  /** Whether the log had timestamps by this entry. The segment in which the names last change their time shows that. */
  async #hasTimestamps(index: number): Promise<boolean> {
    const segments = this.#places
      .flatMap(({ chain, span }) => [...chain.stranded, ...span.segments])
      .filter((object) => object.index <= index)
      .sort((a, b) => a.index - b.index);
    const last = segments.findLast(({ wallMs }, at) => wallMs !== segments[at - 1]?.wallMs);
    const segment = last === undefined ? null : await this.#fetch(last);
    return (
      !(segment instanceof BackupError) &&
      segment?.entries.some(({ data }) => timestampIn(data) !== null) === true
    );
  }

  /** The error is returned, because the older formats may not need that segment. */
  async #fetch(object: SegmentObject): Promise<ReadSegment | BackupError> {
    try {
      return await fetchSegment(this.#source, object);
    } catch (error) {
      if (error instanceof BackupError) return error;
      throw error;
    }
  }
}
