import { type Advice, advice, flag, flags } from '@quorate/text';
import { BackupError } from '../format/backup-error.ts';
import type { Catalog, Chain, Span } from '../format/catalog.ts';
import { haveOtherTimelines } from '../format/timeline-record.ts';
import { chainStartMs, clockToleranceMs, type LogTimeMark, replaces } from '../format/object-name.ts';

/** What to restore. `index` is that of a log entry, which tells states of one revision apart. */
export type Target =
  | { readonly kind: 'newest' }
  | { readonly kind: 'time'; readonly wallMs: number }
  | { readonly kind: 'revision'; readonly revision: number }
  | { readonly kind: 'index'; readonly index: number };

/** Narrows a bucket that has several clusters or timelines. */
export type ChainFilter = { readonly clusterId?: bigint | undefined; readonly chain?: string | undefined };

export type ChainSpan = { readonly chain: Chain; readonly span: Span };

/** The clocks of two leaders may differ by this much before their chains count as concurrent. */
const clockSkewMs = 60_000;

/** Positive if the mark is after the target, and 0 if it is the target. */
export function compareMark(mark: LogTimeMark, target: Target): number {
  switch (target.kind) {
    case 'newest':
      return -1;
    case 'time':
      return mark.wallMs - target.wallMs;
    case 'revision':
      return mark.revision - target.revision;
    case 'index':
      return mark.index - target.index;
  }
}

export function describeMark({ revision, wallMs }: LogTimeMark): string {
  return `revision ${revision} (${new Date(wallMs).toISOString()})`;
}

/** The options of `quorate backup restore` for the state at a mark. */
export function optionsFor(chain: Chain, { index }: Pick<LogTimeMark, 'index'>): string {
  return String(flags({ chain: chain.chain, index }));
}

/** Describes the state at a mark, and how to ask for it. */
export function offer({ chain }: Chain, mark: LogTimeMark): Advice {
  return advice`${describeMark(mark)}, with ${flags({ chain, index: mark.index })}`;
}

/** Refuses a time for which the backup lacks the writes. */
export function inGap(chains: readonly Chain[], wallMs: number): BackupError {
  return new BackupError(
    'moment',
    `${new Date(wallMs).toISOString()} is in a gap of the backup. ${restorable(chains)}`,
  );
}

/**
 * Describes what a chain lacks, also since the chain before it among `all`. Segments before its oldest snapshot are no gap: they
 * wait for their removal.
 */
export function gapsOf(chain: Chain, all: readonly Chain[] = []): readonly string[] {
  return [...gapBefore(chain, withinTimeline(all, chain)), ...gapsWithin(chain)];
}

/** Leaves out the chains whose id shows that they are of another timeline than `own`. */
export function withinTimeline(chains: readonly Chain[], own: Chain): readonly Chain[] {
  return chains.filter((chain) => !haveOtherTimelines(chain, own));
}

function gapBefore({ clusterId, chain, spans }: Chain, all: readonly Chain[]): readonly string[] {
  const older = all.filter((other) => other.clusterId === clusterId && other.chain < chain);
  const start = spans[0]?.start;
  const end = older.flatMap((other) => other.spans).at(-1)?.end;
  if (start === undefined || end === undefined || start.revision <= end.revision + 1) return [];
  const previous = start.revision - 1;
  if (
    older.some((other) =>
      other.spans.some((span) => span.start.revision <= previous && previous <= span.end.revision),
    )
  )
    return [];
  // What retention has removed from the front of a chain is no gap. It removes a replaced chain first.
  const isWhole =
    older.some((other) => replaces(chain, other.chain)) || start.wallMs - chainStartMs(chain) < clockSkewMs;
  if (!isWhole) return [];
  return [
    `there is a gap between ${describeMark(end)} of chain ${end.chain} and ${describeMark(start)}: the revisions ${end.revision + 1} to ${start.revision - 1} are missing`,
  ];
}

function gapsWithin({ spans, stranded }: Chain): readonly string[] {
  if (spans.length === 0) return ['there is no snapshot, so nothing of it can be restored'];
  return spans.flatMap(({ end }, at) => {
    const next = spans[at + 1]?.start;
    const behind = stranded.find(({ index }) => index > end.index && index <= (next?.index ?? Infinity));
    const lastMissing = behind === undefined ? next?.index : behind.firstIndex - 1;
    if (lastMissing === undefined) return [];
    return `there is a gap after ${describeMark(end)}: the entries ${end.index + 1} to ${lastMissing} are missing`;
  });
}

/** The chains that a filter leaves, at least one. Throws a BackupError. */
export function filterChains(catalog: Catalog, url: string, filter: ChainFilter): readonly Chain[] {
  if (catalog.chains.length === 0) {
    const others = catalog.unknownObjects === 0 ? '' : ', only objects with other names';
    throw new BackupError(
      'missing',
      advice`${url} has no backup${others}. Give the URL that the cluster had as ${flag('backup-url')}`,
    );
  }
  const chains = catalog.chains.filter(
    ({ clusterId, chain }) =>
      clusterId === (filter.clusterId ?? clusterId) && chain === (filter.chain ?? chain),
  );
  if (chains.length > 0) return chains;
  const cluster = filter.clusterId === undefined ? [] : [`cluster ${filter.clusterId.toString(16)}`];
  const wanted = [...(filter.chain === undefined ? [] : [`chain ${filter.chain}`]), ...cluster].join(' of ');
  throw new BackupError('missing', `${url} has no ${wanted}. ${restorable(catalog.chains)}`);
}

/** Finds the one span of a cluster that has a target. A time after the newest object means the newest state. Throws a BackupError. */
export function chooseSpan(chains: readonly Chain[], target: Target): ChainSpan {
  const spans = spansByAge(chains);
  const having = spans.filter(({ chain, span: { start, end } }, at) => {
    if (compareMark(start, target) > 0) return false;
    const next = spans.find((later, laterAt) => laterAt > at && !haveOtherTimelines(later.chain, chain))?.span
      .start;
    // If nothing was written between two spans, as around a change of the key, the first lasts until the second begins.
    const isJoined = next?.revision === end.revision && next.index >= end.index;
    if (isJoined && compareMark(next, target) <= 0)
      return target.kind === 'time' && compareMark(end, target) > 0;
    return compareMark(end, target) >= 0 || (isJoined && target.kind === 'time');
  });
  const found = having.at(-1);
  if (found !== undefined) return unrivalled(found, having, chains, target);
  const last = spans.at(-1);
  if (last === undefined)
    throw new BackupError('missing', 'the backup has no snapshot, so nothing can be restored');
  // A new leader may have continued the chain that the old one had just replaced.
  const newest = spans
    .filter(({ chain }) => isSameTimeline(chain, last.chain, chains))
    .reduce((a, b) => (b.span.end.index > a.span.end.index ? b : a), last);
  const isAfter = spans.every(({ span }) => compareMark(span.end, target) < 0);
  if (isAfter) expectNothingLater(chains, newest);
  if (isAfter && (target.kind === 'newest' || target.kind === 'time')) {
    // A cluster that was bootstrapped again or copied has the same cluster id, and its chain is the newest. Without history ids,
    // or with equal ones, only revisions and timestamps show that. A timeline without a write has nothing to lose.
    const { start } = newest.chain.spans[0] ?? newest.span;
    const skewMs = target.kind === 'time' ? clockToleranceMs : clockSkewMs;
    const rivals = spans.filter(({ chain, span: { end } }) =>
      haveOtherTimelines(chain, newest.chain)
        ? end.revision > 1
        : end.revision > start.revision || end.wallMs > start.wallMs + skewMs,
    );
    return unrivalled(newest, rivals, chains, target);
  }
  const isBefore = spans.every(({ span }) => compareMark(span.start, target) > 0);
  const place = isBefore
    ? 'before the oldest backup'
    : isAfter
      ? 'after the newest backup'
      : 'in a gap of the backup';
  throw new BackupError('moment', `${describeTarget(target)} is ${place}. ${restorable(chains)}`);
}

/** The spans that follow one, the oldest first. */
export function spansAfter(chains: readonly Chain[], place: ChainSpan): readonly Span[] {
  const spans = spansByAge(chains).map(({ span }) => span);
  return spans.slice(spans.indexOf(place.span) + 1);
}

/** The spans that may hold the timeline of one, itself among them, in the order of their entries. */
export function spansAround(chains: readonly Chain[], place: ChainSpan): readonly ChainSpan[] {
  const { chain: own, span } = place;
  // A chain may continue one that it does not name. If their indexes contradict their ages, they are of two timelines.
  const isInOrder = ({ chain, span: { start } }: ChainSpan): boolean =>
    chain.chain < own.chain ? start.index < span.start.index : start.index >= span.start.index;
  return spansByAge(withinTimeline(chains, own))
    .filter((other) => isInOrder(other) || isSameTimeline(other.chain, own, chains))
    .toSorted((a, b) => a.span.start.index - b.span.start.index);
}

/** `spansAround`, without those of a copy of the cluster, which has other entries at the same indexes. */
export function spansOfOneLog(chains: readonly Chain[], place: ChainSpan): readonly ChainSpan[] {
  return spansAround(chains, place).filter(
    ({ chain }) => isSameTimeline(chain, place.chain, chains) || !shareEntries(chain, place.chain),
  );
}

/** The next state after a span, if writes are missing between them. Throws a BackupError if none after the gap can be restored. */
export function stateAfterGap(chains: readonly Chain[], place: ChainSpan): Span['start'] | undefined {
  // A new leader may have continued the chain that this one had replaced.
  const continued = spansByAge(chains).find(
    ({ chain, span }) =>
      span.start.index > place.span.end.index && isSameTimeline(chain, place.chain, chains),
  );
  const next = (spansAfter(chains, place)[0] ?? continued?.span)?.start;
  if (next === undefined) expectNothingLater(chains, place);
  return next !== undefined && next.revision > place.span.end.revision ? next : undefined;
}

/** Whether two chains descend from one, and were not both written for longer than a change of the leader explains. */
function isSameTimeline(one: Chain, other: Chain, all: readonly Chain[]): boolean {
  if (one === other) return true;
  if (haveOtherTimelines(one, other)) return false;
  const rootOf = ({ chain }: Chain): string =>
    all.reduceRight((later, older) => (replaces(later, older.chain) ? older.chain : later), chain);
  if (rootOf(one) !== rootOf(other)) return false;
  const sharedMs =
    Math.min(...[one, other].map(({ spans }) => spans.at(-1)?.end.wallMs ?? 0)) -
    Math.max(chainStartMs(one.chain), chainStartMs(other.chain));
  return sharedMs <= clockSkewMs || !shareEntries(one, other);
}

function shareEntries(one: Chain, other: Chain): boolean {
  return one.spans.some((a) =>
    other.spans.some((b) => a.start.index < b.end.index && b.start.index < a.end.index),
  );
}

function unrivalled(
  found: ChainSpan,
  others: readonly ChainSpan[],
  all: readonly Chain[],
  target: Target,
): ChainSpan {
  const chains = [...new Set([...others, found].map(({ chain }) => chain))];
  const rivals = chains.filter((chain) => chain !== found.chain);
  if (rivals.every((chain) => isSameTimeline(chain, found.chain, all))) {
    if (target.kind !== 'time' || rivals.every((chain) => shareEntries(chain, found.chain))) return found;
    throw new BackupError(
      'moment',
      `the state at ${describeTarget(target)} is not known: the clocks that stamped the chains disagree. ${restorable(chains)}`,
    );
  }
  throw new BackupError(
    'ambiguous',
    advice`the backup has several histories of this cluster, as after it was bootstrapped again or copied: choose one with ${flag('chain')}. ${restorable(chains)}`,
  );
}

/** Throws a BackupError `missing` if there are entries after a span that no snapshot leads to. */
export function expectNothingLater(chains: readonly Chain[], { chain, span }: ChainSpan): void {
  const { end } = span;
  const isPassed = (other: Chain, segment: LogTimeMark): boolean =>
    witnessesFor(other, chains, { chain, span }).some(
      (mark) => hasReached(mark, segment) && mark.wallMs >= segment.wallMs && hasReached(end, mark),
    );
  for (const other of chains) {
    // Retention leaves segments before a snapshot, and they are no gap.
    const beyond = other.stranded.filter(({ index }) => index > (other.spans[0]?.start.index ?? 0));
    const later = beyond.filter((segment) =>
      other === chain
        ? segment.index > end.index
        : (segment.wallMs > end.wallMs && !isPassed(other, segment)) ||
          (other.chain > chain.chain && segment.index > end.index),
    );
    const [first, last] = [later[0], later.at(-1)];
    if (first === undefined || last === undefined) continue;
    const lack = other === chain ? `the entries ${end.index + 1} to ${first.firstIndex - 1}` : 'a snapshot';
    throw new BackupError(
      'missing',
      advice`the chain ${other.chain} goes on to ${describeMark(last)}, but has a gap: it lacks ${lack}. The newest state that can be restored is ${offer(chain, end)}`,
    );
  }
}

/**
 * The objects that can show that the backup has passed the chain `other` on its way to a span. Timestamps may go back, so the latest
 * need not be at the span's end. If the span's chain began after `other`, it may be in an earlier span. Another timeline shows nothing.
 */
function witnessesFor(other: Chain, chains: readonly Chain[], place: ChainSpan): readonly LogTimeMark[] {
  if (haveOtherTimelines(other, place.chain)) return [];
  const spans =
    other.chain < place.chain.chain
      ? withinTimeline(withinTimeline(chains, place.chain), other).flatMap((chain) => chain.spans)
      : [place.span];
  return spans.flatMap(({ snapshots, segments }) => [...snapshots, ...segments]);
}

function hasReached(mark: LogTimeMark, { index, revision }: LogTimeMark): boolean {
  return mark.index >= index && mark.revision >= revision;
}

export function spansByAge(chains: readonly Chain[]): readonly ChainSpan[] {
  // A chain is named after all earlier ones, whatever the clock says.
  return chains
    .toSorted((a, b) => chainStartMs(a.chain) - chainStartMs(b.chain))
    .flatMap((chain) => chain.spans.map((span) => ({ chain, span })));
}

function restorable(chains: readonly Chain[]): string {
  const spans = spansByAge(chains).map(
    ({ chain, span }) =>
      `${describeMark(span.start)} to ${describeMark(span.end)} in chain ${chain.chain} of cluster ${chain.clusterId.toString(16)}${chain.historyId === undefined ? '' : ` (history ${chain.historyId.toString(16)})`}`,
  );
  if (spans.length === 0) return 'Nothing can be restored';
  const more = spans.length > 5 ? '; and older ones, which "quorate backup list" shows' : '';
  return `It can restore ${spans.slice(-5).join('; ')}${more}`;
}

function describeTarget(target: Target): string {
  if (target.kind === 'time') return new Date(target.wallMs).toISOString();
  if (target.kind === 'revision') return `revision ${target.revision}`;
  return target.kind === 'index' ? `index ${target.index}` : 'the newest state';
}
