import { type Chain, type Span, undisputed } from '@quorate/backup';
import { type BackupSource, fetchSegments, segmentsBetween, snapshotContent } from '@quorate/backup/reader';
import { extendLineage, termStartIn } from '@quorate/kv';
import type { BackupOptions } from '../backup/backup-options.ts';
import { openReader } from '../backup/open-reader.ts';
import type { Context } from '../context.ts';
import type { LogCopy } from './position.ts';
import { lineageInSnapshot } from './stored-lineage.ts';

/**
 * Reads how far each chain of a backup can be restored. It leaves out the clusters that a restore has replaced, unless one of
 * `directories` belongs to them. Rejects with a BackupError or a BucketError.
 */
export async function readBackup(
  url: string,
  options: BackupOptions,
  directories: readonly LogCopy[],
  context: Context,
): Promise<LogCopy[]> {
  const reader = await openReader(url, options, context, context.signal);
  const replaced = new Set(undisputed(reader.catalog.restores).map(({ replacedId }) => replacedId));
  for (const { clusterId } of directories) replaced.delete(clusterId);
  const copies: LogCopy[] = [];
  for (const chain of reader.chains()) {
    const span = chain.spans.at(-1);
    if (span !== undefined && !replaced.has(chain.clusterId))
      copies.push(await readSpan(reader.source, chain, span));
  }
  return copies;
}

/** Reads the beginning of the last snapshot, and the segments after it. */
async function readSpan(source: BackupSource, chain: Chain, span: Span): Promise<LogCopy> {
  const snapshot = span.snapshots.at(-1) ?? span.start;
  const stored = await lineageInSnapshot(snapshotContent(source, snapshot));
  let { lineage } = stored;
  let last = { index: snapshot.index, term: stored.appliedTerm };
  const runs = [last];
  const segments = segmentsBetween(span.segments, snapshot.index, span.end);
  for await (const { entries } of fetchSegments(source, segments)) {
    for (const { index, term, data } of entries) {
      if (index <= last.index) continue;
      if (term !== last.term) runs.push({ index, term });
      const start = data === null ? null : termStartIn(data);
      if (start !== null) lineage = extendLineage(lineage, start);
      last = { index, term };
    }
  }
  return {
    kind: 'backup',
    source: chain.chain,
    member: null,
    clusterId: chain.clusterId,
    historyId: chain.historyId,
    lastTerm: last.term,
    lastIndex: last.index,
    commitIndex: last.index,
    lineage,
    termAt: (at) => (at > last.index ? null : (runs.findLast(({ index }) => index <= at)?.term ?? null)),
    notes: [],
  };
}
