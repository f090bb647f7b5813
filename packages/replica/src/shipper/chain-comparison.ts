import {
  BackupError,
  type BackupObject,
  type ChainId,
  type ChainPoint,
  decodeEntry,
  linkAfter,
  readSegment,
  type SegmentObject,
} from '@quorate/backup';
import { type CommandBody, lineageOf, type StoreEntry, termStartIn } from '@quorate/kv';
import { tellEffects } from '@quorate/protocol';
import type { Driver } from '../driver/driver.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import type { AppliedLog } from './applied-log.ts';
import { allOf, listObjects } from './chain-names.ts';
import type { Attempt } from './job.ts';
import { isWriteWithoutRevision } from './write-times.ts';

/** How a chain of this cluster's timeline relates to the cluster's log. */
type Relation =
  /** Nothing shows that it has an entry which the cluster lacks. */
  | 'consistent'
  /** It has a write that the cluster lacks. */
  | 'lost-writes'
  /** It ends with entries that the cluster lacks, and none of them is known to be a write. */
  | 'foreign-tail'
  /** All its segments are such a tail. So an earlier chain may show where the two logs part. */
  | 'foreign';

export type Comparison = { readonly kind: Relation; readonly end: ChainPoint };

/**
 * At most this many segments of a chain are compared with the log. Usually the names decide, or the last segment does.
 */
const comparedMax = 8;

/**
 * Looks in a chain for proof of writes that the cluster lacks. Two logs that differ at an index share nothing after it.
 * So the chain has such a write if its last revision is higher than the revision that either log had just before that
 * index.
 */
export class ChainComparison {
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  readonly #log: AppliedLog;

  constructor(driver: Driver, options: BackupOptions, log: AppliedLog) {
    this.#driver = driver;
    this.#options = options;
    this.#log = log;
  }

  /** Null for a chain without objects. Rejects with a ReplicaError if the chain is ahead and no majority confirms the leader. */
  async compare(id: ChainId, attempt: Attempt): Promise<Comparison | null> {
    const { store, clock, electionTimeoutMs } = this.#driver;
    const { bucket } = this.#options;
    const snapshots = await allOf(listObjects(bucket, id, { kind: 'snapshot' }, attempt));
    // Start at the second newest snapshot, because the segments since the newest may contain no write.
    const fromIndex = snapshots.at(-2)?.index ?? 0;
    const line = lineOf(await allOf(listObjects(bucket, id, { kind: 'segment', fromIndex }, attempt)));
    const points = [...line, ...snapshots].toSorted((left, right) => left.index - right.index);
    const [first, end] = [points[0], points.at(-1)];
    if (first === undefined || end === undefined) return null;
    // A member that has caught up after the listing has applied all that its cluster can have uploaded.
    if (end.index > store.appliedIndex)
      await this.#driver.catchUp({ deadlineMs: clock.monotonicMs() + 5 * electionTimeoutMs });
    attempt.progressed();
    // The logs differ at this index, and maybe before.
    let foreignIndex = end.index > store.appliedIndex ? store.appliedIndex + 1 : Infinity;
    let writeIndex = 0;
    const hasLostWrites = (): boolean =>
      writeIndex >= foreignIndex ||
      end.revision > this.#revisionAtMost(Math.min(foreignIndex - 1, end.index)) ||
      points.some(({ index, revision }) => index >= foreignIndex - 1 && revision < end.revision);
    for (const segment of line.filter((each) => this.#isComparable(each)).slice(0, comparedMax)) {
      const verdict =
        segment.index > store.appliedIndex ? 'foreign' : await this.#log.judge(segment, attempt);
      if (verdict === 'own' && segment.index === end.index) return { end, kind: 'consistent' };
      if (verdict === 'foreign') foreignIndex = Math.min(foreignIndex, segment.index);
      if (verdict === 'own' || hasLostWrites()) break;
      const { entries, lastWrite } = await this.#read(segment, attempt);
      foreignIndex = Math.min(foreignIndex, await this.#firstForeign(entries, attempt));
      writeIndex = Math.max(writeIndex, lastWrite);
    }
    if (hasLostWrites()) return { end, kind: 'lost-writes' };
    if (foreignIndex === Infinity) return { end, kind: 'consistent' };
    const firstIndex = Math.min(first.index + 1, line.at(-1)?.firstIndex ?? Infinity);
    return { end, kind: foreignIndex <= firstIndex ? 'foreign' : 'foreign-tail' };
  }

  /** An upper bound on the cluster's revision after the entry at `index`. */
  #revisionAtMost(index: number): number {
    const { store } = this.#driver;
    return lineageOf(store).starts.find((start) => start.index > index)?.revision ?? store.revision;
  }

  /** Where the log is compacted, only the starts of its terms are left. */
  #isComparable({ firstIndex, index }: SegmentObject): boolean {
    const { starts } = lineageOf(this.#driver.store);
    return (
      index >= this.#log.firstIndex ||
      starts.some((start) => firstIndex <= start.index && start.index <= index)
    );
  }

  /**
   * A segment that is damaged, has another encryption key or is from a later release yields no entries. Its name still
   * counts.
   */
  async #read(
    segment: SegmentObject,
    attempt: Attempt,
  ): Promise<{ entries: readonly StoreEntry[]; lastWrite: number }> {
    try {
      const { entries } = await readSegment(this.#options, segment, attempt.signal);
      attempt.progressed();
      const write = entries.findLast((entry) => {
        const command = decodeEntry(entry);
        return command !== undefined && (isWriteWithoutRevision(command) || mayPutKey(command.body));
      });
      return { entries, lastWrite: write?.index ?? 0 };
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      const { logger = this.#driver.logger } = this.#options;
      logger.info({ chain: segment.chain }, `compares a segment only by its name: ${error.message}`);
      return { entries: [], lastWrite: 0 };
    }
  }

  /**
   * The index of the first of these consecutive entries that is known to differ from the cluster's log, or Infinity.
   */
  async #firstForeign(entries: readonly StoreEntry[], attempt: Attempt): Promise<number> {
    const { store } = this.#driver;
    const firstIndex = entries[0]?.index;
    if (firstIndex === undefined) return Infinity;
    const { starts, isPartial } = lineageOf(store);
    const knownFrom = isPartial ? (starts[0]?.index ?? Infinity) : 0;
    const ids = new Map(starts.map(({ index, id }) => [index, id]));
    // Either log may begin a term that the other lacks.
    const start = entries.find(
      ({ index, data }) =>
        index >= knownFrom && (data === null ? undefined : termStartIn(data)?.id) !== ids.get(index),
    );
    const lastIndex = Math.min(firstIndex + entries.length - 1, store.appliedIndex, start?.index ?? Infinity);
    for await (const piece of this.#log.read(
      Math.max(firstIndex, this.#log.firstIndex),
      lastIndex,
      attempt,
    )) {
      const differing = piece.find((own) => {
        const other = entries[own.index - firstIndex];
        return other !== undefined && linkAfter(0, [own]) !== linkAfter(0, [other]);
      });
      if (differing !== undefined) return differing.index;
    }
    return start?.index ?? Infinity;
  }
}

/**
 * Object names have revisions only for the ends of segments, so they cannot tell whether a put lies before or after the
 * point where the logs diverge.
 */
function mayPutKey(body: CommandBody): boolean {
  let mayPut = false;
  tellEffects(body, { write: () => (mayPut = true) });
  return mayPut;
}

/** The last segment and those that lead to it, the newest first. */
function lineOf(objects: readonly BackupObject[]): SegmentObject[] {
  const line: SegmentObject[] = [];
  for (const object of objects.toReversed()) {
    const next = line.at(-1);
    const leadsOn =
      next === undefined || (object.index + 1 === next.firstIndex && object.link === next.previousLink);
    if (object.kind === 'segment' && leadsOn) line.push(object);
  }
  return line;
}
