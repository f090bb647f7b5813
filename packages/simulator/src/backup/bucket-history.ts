import { type BackupObject, parseObjectName, type Span, spansOf } from '@quorate/backup/internal';
import type { Violation } from '../cluster/run-observer.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { BucketChange } from './simulated-bucket.ts';

/** What can be restored from objects with these names. */
export function spansIn(names: Iterable<string>): readonly Span[] {
  return spansAmong([...names].flatMap((name) => parseObjectName(name) ?? []));
}

export function newestRevision(names: Iterable<string>): number {
  return Math.max(0, ...spansIn(names).map(({ end }) => end.revision));
}

function spansAmong(objects: readonly BackupObject[]): readonly Span[] {
  const sorted = objects.toSorted((a, b) => a.index - b.index);
  return [...Map.groupBy(sorted, ({ chain }) => chain).values()].flatMap(
    (chain) =>
      spansOf(
        chain.filter((object) => object.kind === 'snapshot'),
        chain.filter((object) => object.kind === 'segment'),
      ).spans,
  );
}

/**
 * No removal may take the newest state, or a state of the last `keptMsAt`, or the last one before them.
 * That period is negative if the members' dates, which the objects carry, are far ahead.
 */
export function checkRemovals(
  changes: readonly BucketChange[],
  keptMsAt: (atMs: number) => number,
): Violation | null {
  const objects = new Map<string, BackupObject>();
  for (const { atUs, name, bytes } of changes) {
    const object = parseObjectName(name);
    if (object === null)
      return { property: 'backup-names', explanation: `${name} is not the name of a backup` };
    if (bytes !== null) {
      objects.set(name, object);
      continue;
    }
    const cutoffMs = wallOriginMs + atUs / 1000 - keptMsAt(atUs / 1000);
    const ends = spansAmong([...objects.values()]).flatMap(({ snapshots, segments }) => [
      ...snapshots,
      ...segments,
    ]);
    const older = ends.filter(({ wallMs }) => wallMs <= cutoffMs).map(({ index }) => index);
    const neededFrom = Math.max(0, ...older);
    objects.delete(name);
    const spans = spansAmong([...objects.values()]);
    const lost = ends.find(
      ({ index }) =>
        index >= neededFrom && !spans.some(({ start, end }) => start.index <= index && index <= end.index),
    );
    if (lost !== undefined) {
      return {
        property: 'backup-retention',
        explanation: `without ${name}, entry ${lost.index} cannot be restored at ${atUs / 1000} ms`,
      };
    }
  }
  return null;
}
