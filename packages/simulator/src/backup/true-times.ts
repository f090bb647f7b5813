import type { Segment } from '@quorate/backup/internal';
import { isAuthChange } from '@quorate/kv';
import type { Life } from '../host/life.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { RunPlan } from '../plan/plan.ts';
import type { RunParts } from '../workload/programs.ts';
import type { BucketChange } from './simulated-bucket.ts';

/** A restore by time from an older format may lack the writes of so long before it. */
const precisionMs = 200;
/** Wall-clock times are rounded to milliseconds. */
const toleranceMs = 2;

export const slowingFaults: ReadonlySet<string> = new Set([
  'disk-stall',
  'slow-disk',
  'disk-full',
  'stutter',
  'pause',
]);

/** When an entry or a revision first showed on any member, by the true time, and in which process if that led the entry's term. */
type Origin = { readonly dateMs: number; readonly life: Life | null };

type Birth = Origin & {
  readonly term: number;
  /** Null for an upload whose times a reader cannot use (FORMAT.md of the backup, "Limits"). */
  readonly uploaders: Set<Life | null>;
  /** Below cluster version 4, another process than its maker may have stamped it as late as this upload. */
  latestMs: number;
  /** If an uploader has only found it in its log: the wall-clock time of its mark, which says no more than that it existed by then. */
  foundMs?: number;
};

/** A change of users makes no revision, but a restore must put it on the right side of a time too. */
type UserChange = Origin & {
  /** The latest time by which an uploader says that it existed. */
  readonly markedMs: number;
  /** Whether each upload was by the process that made it, and has a time that a reader can use. */
  readonly isOwnUpload: boolean;
};

/** The true times of the revisions. They judge a restore by time from before the timestamps, while the clocks are right. */
export class TrueTimes {
  readonly areClocksRight: boolean;
  readonly #parts: RunParts;
  /** By revision. */
  readonly #births: Birth[] = [0, 1].map(() => birthOf(-Infinity, null, 0));
  /** By index. */
  readonly #origins: Origin[] = [{ dateMs: -Infinity, life: null }];
  /** Those that were uploaded, by index. */
  readonly #userChanges = new Map<number, UserChange>();
  /** The true times between which a member may have stood still. */
  readonly #stalls: readonly (readonly [number, number])[];
  /** The revisions with which segments end, by their wall-clock times. */
  readonly #segmentEnds = new Map<number, number>();

  constructor({ clockRates, faults }: RunPlan, parts: RunParts) {
    this.areClocksRight = clockRates.every((rate) => rate === 1) && !faults.some((fault) => 'byMs' in fault);
    this.#parts = parts;
    this.#stalls = faults.flatMap((fault) =>
      'forMs' in fault && slowingFaults.has(fault.kind)
        ? [[wallOriginMs + fault.atMs, wallOriginMs + fault.atMs + 2 * fault.forMs]]
        : [],
    );
  }

  get nowMs(): number {
    return wallOriginMs + this.#parts.kernel.nowUs / 1000;
  }

  get revision(): number {
    return this.#births.length - 1;
  }

  /** Call it after every event. */
  observe(): void {
    for (const { life, store, replica } of this.#parts.cluster.members) {
      if (store === null || store.isInstalling) continue;
      if (this.#origins.length > store.appliedIndex && this.revision >= store.revision) continue;
      const status = replica?.status();
      const proposer = status?.role === 'leader' && status.term === store.appliedTerm ? life : null;
      while (this.#origins.length <= store.appliedIndex)
        this.#origins.push({ dateMs: this.nowMs, life: proposer });
      while (this.revision < store.revision)
        this.#births.push(birthOf(this.nowMs, proposer, store.appliedTerm));
    }
  }

  /** `previous` is the revision before the segment. Uploads must be told in their order. */
  uploadedSegment(upload: BucketChange, { entries, marks }: Segment, previous: number): void {
    const { life, atUs } = upload;
    const { revision = 0, wallMs = 0, earliestMs } = marks.at(-1) ?? {};
    const isOlderFormat = earliestMs === undefined;
    for (const [at, birth] of this.#births.slice(previous + 1, revision + 1).entries()) {
      const hasTime = !isOlderFormat || birth.term === entries.at(-1)?.term;
      birth.uploaders.add(hasTime ? life : null);
      const mark = marks.find((one) => one.revision > previous + at);
      if (mark !== undefined && (!hasTime || mark.earliestMs === 0))
        birth.foundMs = Math.max(birth.foundMs ?? 0, mark.wallMs);
      if (!isOlderFormat || !hasTime || life === birth.life) continue;
      birth.latestMs = wallOriginMs + atUs / 1000;
    }
    for (const mark of isOlderFormat ? marks : []) {
      // A true time that the end of an earlier segment has, too, looks like one that release 0.2.0 has held back.
      const birth = this.#births[mark.revision];
      const isRepeated = mark.revision > (this.#segmentEnds.get(mark.wallMs) ?? Infinity);
      if (isRepeated && Math.abs(mark.wallMs - (birth?.dateMs ?? 0)) <= precisionMs)
        birth?.uploaders.add(null);
    }
    this.#segmentEnds.set(wallMs, revision);
    this.#noteUserChanges(life, { entries, marks });
  }

  /** A revision from `first` through `last` that is on the wrong side of a time, if that is given the state at `revision`. */
  misplaced(first: number, last: number, timeMs: number, revision: number): number | undefined {
    const at = this.#births
      .slice(first, last + 1)
      .findIndex(({ dateMs, latestMs, foundMs = timeMs }, offset) => {
        if (first + offset <= revision) return dateMs - toleranceMs > timeMs;
        return (
          latestMs + toleranceMs <= timeMs - precisionMs &&
          (first + offset === revision + 1 || foundMs <= timeMs)
        );
      });
    return at < 0 ? undefined : first + at;
  }

  /** The oldest revision that may stand for a true time, and the first that is too late for it. */
  around(dateMs: number): { readonly first: number; readonly last: number } {
    return {
      first: this.#revisionAt(dateMs - precisionMs - toleranceMs),
      last: this.#revisionAt(dateMs + toleranceMs) + 1,
    };
  }

  describe(dateMs: number): string {
    const witness = this.isWitnessed(dateMs) ? 'with' : 'without';
    return `${dateMs - wallOriginMs} ms had ${this.describeRevision(this.#revisionAt(dateMs))}, ${witness} a witness`;
  }

  describeRevision(revision: number): string {
    const bornMs = (one: number): number =>
      Math.round((this.#births[one]?.dateMs ?? Infinity) - wallOriginMs);
    return `revision ${revision}, the latest from ${bornMs(revision)} to ${bornMs(revision + 1)} ms`;
  }

  /**
   * Whether one leader with a right clock made and uploaded the revisions on both sides of a time, and no change of users
   * leaves it open.
   */
  isWitnessed(dateMs: number): boolean {
    const births = this.#births.slice(
      this.#revisionAt(dateMs - precisionMs),
      this.#revisionAt(dateMs + precisionMs) + 2,
    );
    const [first] = births;
    return (
      !births.some((birth) => this.#isInStall(birth)) &&
      !this.#hasOpenUserChange(dateMs) &&
      births.every(
        ({ life, term, uploaders }) =>
          life === first?.life &&
          term === first.term &&
          life !== null &&
          uploaders.size === 1 &&
          uploaders.has(life),
      )
    );
  }

  #isInStall({ dateMs }: Origin): boolean {
    return this.#stalls.some(([fromMs, toMs]) => fromMs <= dateMs && dateMs <= toMs + precisionMs);
  }

  /** Whether a change of users lacks a witness, and neither its mark nor another change shows on which side of a time it is. */
  #hasOpenUserChange(dateMs: number): boolean {
    const changes = [...this.#userChanges.values()];
    const previousMs = this.#births[this.#revisionAt(dateMs - precisionMs)]?.dateMs ?? -Infinity;
    const nextMs = [...changes, ...this.#births]
      .filter((change) => change.dateMs > dateMs + toleranceMs)
      .reduce((firstMs, change) => Math.min(firstMs, change.dateMs), Infinity);
    return changes
      .filter((change) => previousMs <= change.dateMs && change.dateMs <= nextMs && change.markedMs > dateMs)
      .some((change) => !change.isOwnUpload || this.#isInStall(change));
  }

  #noteUserChanges(uploader: Life, { entries, marks }: Segment): void {
    for (const { index, term, data } of entries) {
      if (data === null || !isAuthChange(data)) continue;
      const [origin, mark] = [this.#origins[index], marks.find((one) => one.index >= index)];
      if (origin === undefined || mark === undefined) continue;
      const hasTime = mark.earliestMs !== undefined || term === entries.at(-1)?.term;
      const { markedMs = 0, isOwnUpload = true } = this.#userChanges.get(index) ?? {};
      this.#userChanges.set(index, {
        ...origin,
        markedMs: Math.max(markedMs, mark.wallMs),
        isOwnUpload: isOwnUpload && hasTime && uploader === origin.life,
      });
    }
  }

  #revisionAt(dateMs: number): number {
    return this.#births.findLastIndex((birth) => birth.dateMs <= dateMs);
  }
}

function birthOf(dateMs: number, life: Life | null, term: number): Birth {
  return { dateMs, life, term, uploaders: new Set(), latestMs: dateMs };
}
