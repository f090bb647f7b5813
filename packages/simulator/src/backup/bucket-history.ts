import {
  type BackupObject,
  isCheckedRecord,
  parseTimelineRecord,
  parseObjectName,
  replaces,
  type Span,
  spansOf,
} from '@quorate/backup';
import type { Violation } from '../cluster/run-observer.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { BucketChange } from './simulated-bucket.ts';

/** The objects of a bucket at one instant. */
export class Holdings {
  readonly spans: readonly Span[];
  /** The newest revision that can be restored. */
  readonly newest: number;
  /** Whether an object has later entries than any that can be restored. */
  readonly isEndStranded: boolean;
  readonly #objects: readonly BackupObject[];

  constructor(names: Iterable<string>) {
    this.#objects = objectsIn(names);
    this.spans = spansAmong(this.#objects);
    this.newest = Math.max(0, ...this.spans.map(({ end }) => end.revision));
    this.isEndStranded = this.#objects.some(({ index }) => this.spans.every(({ end }) => index > end.index));
  }

  /** Whether this is the refusal for a chain without a snapshot that seems to be the latest. It must offer the newest state. */
  explainsRefusal({ code, message }: { readonly code: string; readonly message: string }): boolean {
    const lastIndex = Math.max(...this.spans.map(({ end }) => end.index));
    const offersNewest = new RegExp(`lacks a snapshot.*--index ${lastIndex}\\b`).test(message);
    return code === 'missing' && offersNewest && this.#objects.some((object) => this.#seemsLatest(object));
  }

  /** Whether the object's chain has no snapshot, and a clock that went back has dated all restorable later entries before it. */
  #seemsLatest({ chain, index, wallMs }: BackupObject): boolean {
    const marks = this.spans.flatMap(({ snapshots, segments }) => [...snapshots, ...segments]);
    return marks.every((mark) => mark.chain !== chain && (mark.index < index || mark.wallMs < wallMs));
  }

  /** Whether one span has both revisions. */
  has(first: number, last: number): boolean {
    return this.spans.some(({ start, end }) => start.revision <= first && last <= end.revision);
  }

  /** Whether a chain that began by this wall-clock time overlaps with an older one, which its leader could not prove to be its own. */
  hasRivalsAt(dateMs: number): boolean {
    return this.spans.some(({ start }) =>
      this.spans.some(
        ({ end }) =>
          end.chain < start.chain &&
          start.wallMs <= dateMs &&
          (start.wallMs <= end.wallMs || start.index < end.index) &&
          !replaces(start.chain, end.chain),
      ),
    );
  }

  /** `after-gap`: it is whole, but revisions are missing between an older chain and its start. */
  stateOf(chain: string): 'whole' | 'after-gap' | 'no-snapshot' | 'gap' {
    const span = this.spans.find(({ start }) => start.chain === chain);
    if (span === undefined) return 'no-snapshot';
    if (this.#objects.some((object) => object.chain === chain && object.index > span.end.index)) return 'gap';
    const previous = span.start.revision - 1;
    return this.spans.some(({ start }) => start.chain < chain) && !this.has(previous, previous)
      ? 'after-gap'
      : 'whole';
  }
}

function objectsIn(names: Iterable<string>): readonly BackupObject[] {
  return [...names].flatMap((name) => parseObjectName(name) ?? []);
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
 * That period is negative if the members' wall-clock times, which the objects carry, are far ahead.
 */
export function checkRemovals(
  changes: readonly BucketChange[],
  keptMsAt: (atMs: number) => number,
): Violation | null {
  const objects = new Map<string, BackupObject>();
  for (const { atUs, name, bytes } of changes) {
    if (parseTimelineRecord(name) !== null || isCheckedRecord(name)) continue;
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
