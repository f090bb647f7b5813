// Reads the times of backups from before cluster version 6. Its rules are frozen, like the formats that it reads.
import { isAuthChange, type StoreEntry } from '@quorate/kv';
import { advice, flag, flags, joinAdvice } from '@quorate/text';
import { BackupError } from '../../format/backup-error.ts';
import type { Chain } from '../../format/catalog.ts';
import {
  type BackupObject,
  clockToleranceMs,
  type LogTimeMark,
  type SegmentObject,
} from '../../format/object-name.ts';
import type { SegmentTimeMark } from '../../format/segment.ts';
import { type BackupSource, fetchSegment, type ReadSegment, segmentsBetween } from '../chain-reader.ts';
import { type ChainSpan, spansAfter, spansAround, stateAfterGap } from '../choose-span.ts';
import { firstMarkWithEarliest } from './first-earliest.ts';
import { hiddenStepsBack } from './hidden-steps.ts';
import { LoggedTimes, precisionMs } from './logged-times.ts';

/** The state had `revision` at `wallMs`. `index` is null if no mark has that revision. */
export type TimedState = Omit<LogTimeMark, 'index'> & { readonly index: number | null };

/** A mark with the entries since the one before it. */
type Step = Required<SegmentTimeMark> & {
  readonly entries: readonly StoreEntry[];
  readonly segment: ReadSegment;
};

/** A timestamp that is later than the reader's by more than this is from a wrong clock. */
const futureToleranceMs = 5_000;

/** Finds the state that a span of `chains` had at a time (FORMAT.md, "Times of older formats"). Rejects with a BackupError `moment` rather than guess. */
export function stateAtTime(
  source: BackupSource,
  chains: readonly Chain[],
  place: ChainSpan,
  wallMs: number,
): Promise<TimedState> {
  return new TimeSearch(source, chains, place, wallMs).run();
}

class TimeSearch {
  readonly #source: BackupSource;
  readonly #chains: readonly Chain[];
  readonly #place: ChainSpan;
  readonly #wallMs: number;
  readonly #segments: readonly SegmentObject[];
  /** The first snapshot, and the segments. */
  readonly #objects: readonly BackupObject[];
  #fetched: ReadSegment | null = null;

  constructor(source: BackupSource, chains: readonly Chain[], place: ChainSpan, wallMs: number) {
    const { start, end, segments } = place.span;
    this.#source = source;
    this.#chains = chains;
    this.#place = place;
    this.#wallMs = wallMs;
    this.#segments = segmentsBetween(segments, start.index, end);
    this.#objects = [start, ...this.#segments];
  }

  async run(): Promise<TimedState> {
    const named = this.#objects.findLast(({ wallMs }) => wallMs <= this.#wallMs) ?? this.#place.span.start;
    const later = this.#segments.filter(({ index }) => index > named.index);
    const hidden = await hiddenStepsBack(later, this.#wallMs - named.wallMs, (object) => this.#fetch(object));
    const before = await this.#lastMarkBefore(named, later, hidden);
    if (await this.#seemsTooEarly(before)) throw this.#clocksDisagree();
    for await (const step of this.#stepsAfter(before)) {
      if (step.earliestMs > this.#wallMs - precisionMs) {
        const uncertain = this.#lastUncertainFrom(step) ?? (await this.#stepBackOver(step, hidden));
        if (uncertain !== undefined) throw this.#clocksDisagree();
        return before;
      }
      const hasChange =
        step.revision > before.revision ||
        step.entries.some(({ data }) => data !== null && isAuthChange(data));
      if (hasChange) return this.#byLoggedTimes(before);
    }
    const mayBeInGap = before.index < this.#place.span.end.index && this.#afterGap() !== undefined;
    if (mayBeInGap) return this.#byLoggedTimes(before);
    await this.#expectNextSpanLater(before);
    return before;
  }

  /** A span lasts until the one that continues it begins. But that one may be named by a clock that was ahead. */
  async #expectNextSpanLater(before: LogTimeMark): Promise<void> {
    const next = spansAfter(this.#chains, this.#place).find(({ end }) => end.revision > before.revision);
    if (next?.start.revision !== before.revision) return;
    const { start, end } = next;
    const segments = segmentsBetween(next.segments, start.index, end);
    const isUncertain =
      start.wallMs > (this.#source.nowMs ?? Infinity) + futureToleranceMs ||
      segments.some(({ wallMs }) => wallMs + clockToleranceMs < start.wallMs) ||
      (segments[0] !== undefined && (await this.#mayBeginBefore(segments[0]))) ||
      (await this.#earlyMarkAfter(start)) !== null;
    if (isUncertain) throw this.#clocksDisagree();
  }

  async #mayBeginBefore(object: SegmentObject): Promise<boolean> {
    try {
      const { marks } = await this.#fetch(object);
      return marks.some(({ earliestMs = 0 }) => earliestMs > 0 && earliestMs <= this.#wallMs - precisionMs);
    } catch (error) {
      // After a change of the key, only the names can be read.
      if (error instanceof BackupError && error.code === 'key') return false;
      throw error;
    }
  }

  /** The first mark after `from` that has an earliest time, also in a later span, if it may be before the time. Otherwise null. */
  async #earlyMarkAfter(from: LogTimeMark): Promise<Required<SegmentTimeMark> | null> {
    const later = this.#searches()
      .flatMap((search) => search.#segments)
      .filter(({ firstIndex }) => firstIndex > from.index);
    const mark = await firstMarkWithEarliest(this.#source, later);
    return mark !== null && mark.earliestMs <= this.#wallMs - precisionMs ? mark : null;
  }

  /** A span that ends with entries that were applied late may have ended before the time, whatever its name says. */
  #afterGap(): LogTimeMark | undefined {
    return stateAfterGap(this.#chains, this.#place);
  }

  /** `named` is the last object whose name is not after the time, and `later` are the segments after it. */
  async #lastMarkBefore(
    named: LogTimeMark,
    later: readonly SegmentObject[],
    hidden: ReadonlySet<SegmentObject>,
  ): Promise<LogTimeMark> {
    const isBefore = (mark: LogTimeMark): boolean => mark.wallMs <= this.#wallMs;
    // A segment that ends too late may begin in time if it is the next one, or if the timestamp has gone back before it.
    const candidates = later.filter(
      (object, at) => hidden.has(object) || object.wallMs < (later[at - 1]?.wallMs ?? Infinity),
    );
    for (const object of candidates.toReversed()) {
      const mark = (await this.#fetch(object)).marks.findLast(isBefore);
      if (mark !== undefined && mark.index > named.index) return mark;
    }
    return named;
  }

  /** The searches in all spans of this timeline, in the order of their entries. */
  #searches(): readonly TimeSearch[] {
    return spansAround(this.#chains, this.#place).map((place) =>
      place.span === this.#place.span
        ? this
        : new TimeSearch(this.#source, this.#chains, place, this.#wallMs),
    );
  }

  /**
   * The newest state that the time may mean, which is at least `from`. Only an entry that is known to be later ends the search,
   * and that may be in another span: the timestamp of a snapshot does not show whether its writer was certain of it.
   */
  async #lastCandidate(from: LogTimeMark): Promise<LogTimeMark> {
    const searches = this.#searches();
    let last = searches
      .flatMap((search) => search.#objects)
      .reduce((a: LogTimeMark, b) => (b.index > a.index && b.wallMs <= this.#wallMs ? b : a), from);
    for (const search of searches) {
      const { start, end } = search.#place.span;
      if (end.index <= last.index) continue;
      last = await search.#reachFrom(start.index > last.index ? start : last);
      if (last.index < end.index) break;
    }
    return last;
  }

  /** The last state of this span before an entry that is known to be later than the time. */
  async #reachFrom(from: LogTimeMark): Promise<LogTimeMark> {
    let last: LogTimeMark & { readonly chain?: string } = from;
    let firstMs: number | undefined;
    try {
      for await (const step of this.#stepsAfter(from)) {
        // In the older format, what an uploader has found at its start looks like a burst of new writes.
        if (step.earliestMs > 0) firstMs ??= step.wallMs;
        const mayBeFound = lacksEarliest(step.segment) && step.wallMs - (firstMs ?? 0) < precisionMs;
        if (step.earliestMs > this.#wallMs && !mayBeFound) break;
        last = { ...step, chain: this.#place.chain.chain };
      }
    } catch (error) {
      // After a change of the key, only the names can be read.
      if (!(error instanceof BackupError) || error.code !== 'key') throw error;
    }
    return last;
  }

  /** Whether an earlier entry is known to have a later timestamp. */
  async #seemsTooEarly(mark: LogTimeMark): Promise<boolean> {
    const limitMs = mark.wallMs + clockToleranceMs;
    const earlier = this.#objects.filter(({ index }) => index < mark.index);
    const isLater = (at: number): boolean => (earlier[at]?.wallMs ?? 0) > limitMs;
    // Of a run of later timestamps, both ends are read: their writer may have distrusted its clock.
    for (const object of earlier.filter((_, at) => isLater(at) && !(isLater(at - 1) && isLater(at + 1)))) {
      if (object.kind === 'snapshot') return true;
      const { earliestMs = 0 } = (await this.#fetch(object)).marks.at(-1) ?? {};
      if (earliestMs === 0 || earliestMs > limitMs) return true;
    }
    const [previous, own] = [earlier.at(-1), this.#segments.find(({ index }) => index >= mark.index)];
    if (previous === undefined || own === undefined || !isHeldAt(previous, mark)) return false;
    return lacksEarliest(await this.#fetch(own));
  }

  /** If the reader's clock or a later entry contradicts the timestamp of `step`: how far the state at the time may reach. */
  #lastUncertainFrom(step: Step): LogTimeMark | undefined {
    const later = this.#segments.filter(({ index }) => index > step.segment.object.index);
    const isFuture = step.earliestMs > (this.#source.nowMs ?? Infinity) + futureToleranceMs;
    return (
      later.find(({ wallMs }) => wallMs + clockToleranceMs < step.earliestMs) ??
      later.findLast((one) => lacksEarliest(step.segment) && isHeldAt(step, one)) ??
      (isFuture ? this.#place.span.end : undefined)
    );
  }

  /**
   * The first segment with which the timestamps go back, if entries on either side of that may precede `step`. Their timestamps count
   * without a tolerance, because one of two clocks is known to be wrong.
   */
  async #stepBackOver(step: Step, hidden: ReadonlySet<SegmentObject>): Promise<LogTimeMark | undefined> {
    const isEarly = ({ earliestMs = 0 }: Partial<SegmentTimeMark> = {}): boolean =>
      earliestMs > 0 && earliestMs <= this.#wallMs - precisionMs;
    for (const [at, object] of this.#segments.entries()) {
      const previous = this.#segments[at - 1];
      if (previous === undefined || previous.index < step.index) continue;
      if (object.wallMs + clockToleranceMs >= previous.wallMs && !hidden.has(object)) continue;
      if (isEarly((await this.#fetch(previous)).marks.at(-1))) return object;
      const first = (await this.#fetch(object)).marks.find(({ index }) => index > previous.index);
      if (isEarly(first) || (first ?? object).wallMs < step.earliestMs) return object;
    }
    return undefined;
  }

  /** The uploader does not know on which side of the time the entries after `before` lie. The cluster's log may. */
  async #byLoggedTimes(before: LogTimeMark): Promise<TimedState> {
    const times = new LoggedTimes(before, this.#wallMs);
    const open: LogTimeMark[] = [before];
    let isClockUncertain = false;
    let after: Step | null = null;
    for await (const step of this.#stepsAfter(before)) {
      const { index, revision, wallMs, earliestMs, segment } = step;
      // Times are logged a second after their writes, so they may be in the next segment.
      if (after !== null && segment.object.firstIndex > after.segment.object.index + 1) break;
      if (earliestMs > this.#wallMs) after ??= step;
      times.read(step.entries, wallMs, after === null);
      if (after !== null) continue;
      open.push({ index, revision, wallMs });
      isClockUncertain ||= earliestMs > 0;
    }
    const isOpenEnded = after === null && times.nextMs === 0;
    const last = (isOpenEnded ? this.#afterGap() : undefined) ?? open.at(-1) ?? before;
    const isFuture = times.nextMs > (this.#source.nowMs ?? Infinity) + futureToleranceMs;
    if (isClockUncertain || isFuture || !times.isInOrder) throw this.#clocksDisagree();
    const { revision, wallMs, highest, isKnown } = times.conclude(last.revision);
    if (isKnown) {
      if (isOpenEnded) await this.#expectNextSpanLater(last);
      return { revision, wallMs, index: open.find((mark) => mark.revision === revision)?.index ?? null };
    }
    if (this.#hasWrongNameAfter(before)) throw this.#clocksDisagree();
    const reach = isOpenEnded ? await this.#lastCandidate(last) : last;
    const upper = reach.revision > this.#place.span.end.revision ? reach : { revision: highest };
    const sides = revision === highest ? [before, reach] : [{ revision }, upper];
    throw this.#unrecorded(sides);
  }

  /** Whether a later object is stamped in the reader's future, or before the one that it follows. */
  #hasWrongNameAfter(mark: LogTimeMark): boolean {
    const later = this.#searches()
      .flatMap((search) => search.#objects)
      .filter(({ index }) => index > mark.index);
    return later.some(
      ({ wallMs }, at) =>
        wallMs > (this.#source.nowMs ?? Infinity) + futureToleranceMs ||
        wallMs + clockToleranceMs < (later[at - 1] ?? mark).wallMs,
    );
  }

  async *#stepsAfter(from: LogTimeMark): AsyncGenerator<Step, void> {
    let { index } = from;
    let foundMs: number | null = null;
    let early: Required<SegmentTimeMark> | null | undefined;
    for (const object of this.#segments.filter((segment) => segment.index > from.index)) {
      const segment = await this.#fetch(object);
      // The older format has only the upper bound of an uncertain time. But no entry took effect after one that follows it.
      if (early && early.index <= object.index) early = undefined;
      if (early === undefined && lacksEarliest(segment)) early = await this.#earlyMarkAfter(object);
      for (const mark of segment.marks) {
        if (mark.index <= index) continue;
        const entries = segment.entries.slice(
          index + 1 - object.firstIndex,
          mark.index + 1 - object.firstIndex,
        );
        // The older format does not say what the uploader has only found in its log. That is from before its own term.
        if (entries[0]?.term !== segment.entries.at(-1)?.term) foundMs = mark.wallMs;
        // What it has found at once has one timestamp, also where it fills several segments.
        const isFound = mark.wallMs === foundMs;
        const earliestMs = isFound ? 0 : Math.min(mark.wallMs, early?.earliestMs ?? Infinity);
        yield { earliestMs, ...mark, entries, segment };
        index = mark.index;
      }
    }
  }

  async #fetch(object: SegmentObject): Promise<ReadSegment> {
    if (this.#fetched?.object !== object) this.#fetched = await fetchSegment(this.#source, object);
    return this.#fetched;
  }

  /** It offers no revision, because contradictory timestamps do not show which of them are wrong, or by how much. */
  #clocksDisagree(): Error {
    return new BackupError(
      'moment',
      advice`the state at ${new Date(this.#wallMs).toISOString()} is not known: the clocks that stamped the backup disagree. Choose a state with ${flag('revision')}, and check its keys`,
    );
  }

  #unrecorded(
    sides: readonly { readonly revision: number; readonly index?: number; readonly chain?: string }[],
  ): Error {
    const offers = sides
      .toSorted((a, b) => a.revision - b.revision)
      .map(
        ({ revision, index, chain = this.#place.chain.chain }) =>
          advice`revision ${revision}, with ${flags({ chain, ...(index === undefined ? { revision } : { index }) })}`,
      );
    return new BackupError(
      'moment',
      advice`the state at ${new Date(this.#wallMs).toISOString()} is not known: the times of the changes around it were not recorded. On its two sides are ${joinAdvice(offers, ', and ')}`,
    );
  }
}

function lacksEarliest({ marks }: ReadSegment): boolean {
  return marks[0]?.earliestMs === undefined;
}

/** Release 0.2.0 gave a write the last timestamp of its chain if the clock was behind that, by whatever amount. */
function isHeldAt(earlier: LogTimeMark, later: LogTimeMark): boolean {
  return later.wallMs === earlier.wallMs && later.revision > earlier.revision;
}
