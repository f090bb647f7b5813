import { BackupError } from '../format/backup-error.ts';
import type { Catalog, Chain, Span } from '../format/catalog.ts';
import type { Mark } from '../format/object-name.ts';

/** What to restore. `index` is that of a log entry, which tells states of one revision apart. */
export type Target =
  | { readonly kind: 'newest' }
  | { readonly kind: 'time'; readonly wallMs: number }
  | { readonly kind: 'revision'; readonly revision: number }
  | { readonly kind: 'index'; readonly index: number };

/** Narrows a bucket that has several clusters or histories. */
export type ChainFilter = { readonly clusterId?: bigint | undefined; readonly chain?: string | undefined };

export type ChainSpan = { readonly chain: Chain; readonly span: Span };

/** The clocks of two leaders may differ by this much before their chains count as concurrent. */
const clockSkewMs = 60_000;

/** Positive if the mark is after the target, and 0 if it is the target. */
export function compareMark(mark: Mark, target: Target): number {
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

export function describeMark({ revision, wallMs }: Mark): string {
  return `revision ${revision} (${new Date(wallMs).toISOString()})`;
}

/** The options of `quorate backup restore` for the state at a mark. */
export function optionsFor(chain: Chain, { index }: Pick<Mark, 'index'>): string {
  return `--chain ${chain.chain} --index ${index}`;
}

/** Describes what a chain lacks. Segments before its oldest snapshot are no gap: they wait for their removal. */
export function gapsOf({ spans, stranded }: Chain): readonly string[] {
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
      `${url} has no backup${others}. Give the URL that the cluster had as --backup-url`,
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

/** Finds the one span that has a target. A time after the newest object means the newest state. Throws a BackupError. */
export function chooseSpan(chains: readonly Chain[], target: Target): ChainSpan {
  if (new Set(chains.map(({ clusterId }) => clusterId)).size > 1) {
    throw new BackupError(
      'ambiguous',
      `the backup has several clusters: choose one with --cluster. ${restorable(chains)}`,
    );
  }
  const spans = spansByAge(chains);
  const having = spans.filter(
    ({ span }) => compareMark(span.start, target) <= 0 && compareMark(span.end, target) >= 0,
  );
  const found = having.at(-1);
  if (found !== undefined) return unrivalled(found, having);
  const newest = spans.at(-1);
  if (newest === undefined)
    throw new BackupError('missing', 'the backup has no snapshot, so nothing can be restored');
  const isAfter = spans.every(({ span }) => compareMark(span.end, target) < 0);
  if (isAfter) expectNothingLater(chains, newest);
  if (isAfter && (target.kind === 'newest' || target.kind === 'time')) {
    // A cluster that was wiped and founded again has the same id, and its chain is the newest.
    const { start } = newest.chain.spans[0] ?? newest.span;
    const rivals = spans.filter(
      ({ span: { end } }) => end.revision > start.revision || end.wallMs > start.wallMs + clockSkewMs,
    );
    return unrivalled(newest, rivals);
  }
  const isBefore = spans.every(({ span }) => compareMark(span.start, target) > 0);
  const place = isBefore
    ? 'before the oldest backup'
    : isAfter
      ? 'after the newest backup'
      : 'in a gap of the backup';
  throw new BackupError('moment', `${describeTarget(target)} is ${place}. ${restorable(chains)}`);
}

function unrivalled(found: ChainSpan, others: readonly ChainSpan[]): ChainSpan {
  const chains = [...new Set([...others, found].map(({ chain }) => chain))];
  if (chains.length === 1) return found;
  throw new BackupError(
    'ambiguous',
    `the backup has several histories of this cluster, as after it was founded again or copied: choose one with --chain. ${restorable(chains)}`,
  );
}

function expectNothingLater(chains: readonly Chain[], { chain, span: { end } }: ChainSpan): void {
  for (const other of chains) {
    const later = other.stranded.filter((segment) =>
      other === chain ? segment.index > end.index : segment.wallMs > end.wallMs,
    );
    const [first, last] = [later[0], later.at(-1)];
    if (first === undefined || last === undefined) continue;
    const lack = other === chain ? `the entries ${end.index + 1} to ${first.firstIndex - 1}` : 'a snapshot';
    throw new BackupError(
      'missing',
      `the chain ${other.chain} goes on to ${describeMark(last)}, but has a gap: it lacks ${lack}. The newest state that can be restored is ${describeMark(end)}, with ${optionsFor(chain, end)}`,
    );
  }
}

function spansByAge(chains: readonly Chain[]): readonly ChainSpan[] {
  const endMs = (chain: Chain): number => chain.spans.at(-1)?.end.wallMs ?? 0;
  return chains
    .toSorted((a, b) => endMs(a) - endMs(b))
    .flatMap((chain) => chain.spans.map((span) => ({ chain, span })));
}

function restorable(chains: readonly Chain[]): string {
  const spans = spansByAge(chains).map(
    ({ chain, span }) =>
      `${describeMark(span.start)} to ${describeMark(span.end)} in chain ${chain.chain} of cluster ${chain.clusterId.toString(16)}`,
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
