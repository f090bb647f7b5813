import { advice, adviceOf, joinAdvice, type Wording } from '@quorate/text';
import { BackupError } from '../format/backup-error.ts';
import type { Catalog, Chain } from '../format/catalog.ts';
import type { BackupObject, ChainPoint } from '../format/object-name.ts';
import { type BackupSource, fetchSegment, linkWithin, type ReadSegment } from './chain-reader.ts';
import {
  type ChainFilter,
  type ChainSpan,
  chooseSpan,
  compareMark,
  filterChains,
  offer,
  spansByAge,
  type Target,
  withinTimeline,
} from './choose-span.ts';
import { throwIfExpired } from './explain-expiry.ts';
import { precisionMs } from './legacy/logged-times.ts';
import { stateAtTime } from './legacy/state-at-time.ts';
import { followLine } from './lineage.ts';
import { locateTime } from './locate-time.ts';
import { Replay, type ReplayObserver } from './replay.ts';
import { ScratchStore } from './scratch-store.ts';

/** A state that a backup has. */
export type Moment = ChainSpan & {
  /** The last whole entry of the state, unless there is a `rest`. Its time and revision are the last that are known up to the state. */
  readonly point: ChainPoint;
  /** If the state is between two marks: the segment whose next writes lead to its revision. */
  readonly rest: { readonly segment: ReadSegment; readonly revision: number } | null;
  /** Set for a time whose `point.revision` is that of a much earlier state. See `BackupReader.revisionOf`. */
  readonly isRevisionOld?: boolean;
};

/** Reads a continuous backup, as it was listed at the start. All methods reject with a BackupError or a BucketError. */
export class BackupReader {
  readonly source: BackupSource;
  readonly catalog: Catalog;
  readonly #filter: ChainFilter;

  constructor(source: BackupSource, catalog: Catalog, filter: ChainFilter = {}) {
    this.source = source;
    this.catalog = catalog;
    this.#filter = filter;
  }

  /** The chains that the filter leaves, at least one. */
  chains(): readonly Chain[] {
    return filterChains(this.catalog, this.source.bucket.url, this.#filter);
  }

  /** Finds the state of a target. A time whose state is not known is refused. */
  async locate(target: Target): Promise<Moment> {
    const chains = followLine(this.catalog, this.chains(), this.#filter, target, this.source.nowMs);
    if (target.kind !== 'time') return this.#locateIn(chooseSpan(chains, target), target);
    const found = await locateTime(this.source, chains, anchorOf(chains, target), target.wallMs);
    if (found === null) return this.#locateInOlderFormat(chains, target);
    const {
      place,
      index,
      wallMs,
      marks: [low, high],
    } = found;
    const moment = await this.#locateIn(place, { kind: 'index', index });
    const isRevisionOld = low.revision < high.revision && Math.abs(target.wallMs - low.wallMs) > precisionMs;
    return { ...moment, point: { ...moment.point, wallMs }, isRevisionOld };
  }

  /** The revision of a time's moment, within 200 ms. If no mark is that near, as after a restart, it builds the state. */
  async revisionOf(moment: Moment, observer: ReplayObserver): Promise<number> {
    if (moment.isRevisionOld !== true) return moment.point.revision;
    await using scratchStore = await this.openStore(moment, observer);
    return scratchStore.store.revision;
  }

  async #locateInOlderFormat(
    chains: readonly Chain[],
    target: Target & { readonly kind: 'time' },
  ): Promise<Moment> {
    const place = chooseSpan(chains, target);
    const own = withinTimeline(chains, place.chain);
    const { index, revision, wallMs } = await stateAtTime(this.source, own, place, target.wallMs).catch(
      (error: unknown) => {
        if (error instanceof BackupError && (error.code === 'key' || error.code === 'moment')) throw error;
        const { start, segments } = place.span;
        throw withAlternative(
          error,
          place,
          segments.findLast((one) => compareMark(one, target) <= 0) ?? start,
        );
      },
    );
    const moment = await this.#locateIn(
      place,
      index === null ? { kind: 'revision', revision } : { kind: 'index', index },
    );
    return { ...moment, point: { ...moment.point, revision, wallMs } };
  }

  async #locateIn({ chain, span }: ChainSpan, target: Exclude<Target, { kind: 'time' }>): Promise<Moment> {
    const next = span.segments.find((segment) => compareMark(segment, target) > 0);
    const named = [...span.snapshots, ...span.segments]
      .filter((object) => compareMark(object, target) <= 0 && object.index < (next?.index ?? Infinity))
      .reduce<BackupObject>((a, b) => (b.index > a.index ? b : a), span.start);
    const isExact = target.kind === 'index' && named.index === target.index;
    if (next === undefined || isExact) return { chain, span, point: named, rest: null };
    const segment = await fetchSegment(this.source, next).catch((error: unknown) => {
      // A key that does not open this object opens no other of its chain.
      if (error instanceof BackupError && error.code === 'key') throw error;
      throw withAlternative(error, { chain, span }, named);
    });
    const tooLate = segment.marks.findIndex((mark) => compareMark(mark, target) > 0);
    const before = segment.marks[tooLate - 1];
    const mark = before !== undefined && before.index > named.index ? before : named;
    const index = target.kind === 'index' ? target.index : mark.index;
    const link = index === named.index ? named.link : linkWithin(segment, index);
    const point = { index, link, revision: mark.revision, wallMs: mark.wallMs };
    const isBetween = target.kind === 'revision' && mark.revision < target.revision;
    return { chain, span, point, rest: isBetween ? { segment, revision: target.revision } : null };
  }

  /**
   * Builds the state of a moment in a scratch engine. The caller closes the result. If a snapshot is damaged,
   * it warns and starts from an older one.
   */
  async openStore(moment: Moment, observer: ReplayObserver): Promise<ScratchStore> {
    const { span, point, rest } = moment;
    const scratchStore = await ScratchStore.open(this.source);
    const replay = new Replay(this.source, span, scratchStore, observer);
    try {
      await installNewest(replay, moment, observer);
      await replay.advance(point);
      if (rest !== null) {
        const { segment, revision } = rest;
        const skipped = point.index + 1 - segment.object.firstIndex;
        const isLinked = skipped >= 0 && linkWithin(segment, point.index) === point.link;
        if (isLinked) await scratchStore.applyThroughRevision(segment.entries.slice(skipped), revision);
        if (scratchStore.store.revision !== revision) {
          throw new BackupError(
            'damaged',
            `the entries after ${point.index} do not lead to revision ${revision}`,
          );
        }
      }
      return scratchStore;
    } catch (error) {
      await scratchStore.close();
      await throwIfExpired(this, moment.chain, point.index, error);
      throw withAlternative(error, moment, replay.reached);
    }
  }
}

/** A span of the log in which to look for a time. Timestamps that go back can reach a time that the ends of no span enclose. */
function anchorOf(chains: readonly Chain[], target: Target): ChainSpan {
  try {
    return chooseSpan(chains, target);
  } catch (error) {
    const newest = spansByAge(chains).at(-1);
    if (newest !== undefined && error instanceof BackupError && error.code === 'moment') return newest;
    throw error;
  }
}

async function installNewest(
  replay: Replay,
  { span, point }: Moment,
  observer: ReplayObserver,
): Promise<void> {
  for (const snapshot of span.snapshots.filter(({ index }) => index <= point.index).reverse()) {
    try {
      return await replay.install(snapshot);
    } catch (error) {
      const isOwnFault =
        error instanceof BackupError && (error.code === 'damaged' || error.code === 'missing');
      if (!isOwnFault || snapshot === span.start) throw error;
      observer.warn(`${error.message}. An older snapshot is used instead`);
    }
  }
}

/** Adds to the error of an object what does not need that object. `reached` is the last state before it, if any. */
function withAlternative(error: unknown, { chain, span }: ChainSpan, reached: ChainPoint | null): unknown {
  if (!(error instanceof BackupError) || (error.code === 'key' && reached === null)) return error;
  const after = span.snapshots.find(({ index }) => index > (reached ?? span.start).index);
  const parts: Wording[] = [
    ...(reached === null ? [] : [advice`The last state before it is ${offer(chain, reached)}`]),
    ...(after === undefined ? [] : [advice`The next snapshot has ${offer(chain, after)}`]),
  ];
  if (parts.length === 0)
    parts.push('No other snapshot leads to this moment. "quorate backup list" shows the other spans');
  return new BackupError(error.code, joinAdvice([adviceOf(error), ...parts], '. '), { cause: error });
}
