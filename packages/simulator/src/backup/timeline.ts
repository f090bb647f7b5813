import type { Segment } from '@quorate/backup/internal';
import type { Life } from '../host/life.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { RunPlan } from '../plan/plan.ts';
import type { RunParts } from '../workload/programs.ts';

/** A leader takes its date for right within a second and half a round trip. */
export const unnoticedSkewMs = 1500;
export const slowingFaults: ReadonlySet<string> = new Set([
  'disk-stall',
  'slow-disk',
  'disk-full',
  'stutter',
  'pause',
]);
/** A restore by time gives a state that was the latest at most this long before. */
const precisionMs = 200;

/** When a revision first showed on any member, by the true date, and in which process if that led the entry's term. */
type Birth = {
  readonly dateMs: number;
  readonly life: Life | null;
  readonly term: number;
  /** Null for an upload in the older format after a change of the term, whose times do not count. */
  readonly uploaders: Set<Life | null>;
  /** Whether another process uploaded it in the format that cannot tell so (FORMAT.md of the backup, "Limits"). */
  mayBeDatedLate?: true;
  /** Whether it was uploaded in the older format, which has no range for a date that is in doubt. */
  hasOneDate?: true;
};

/** A clock has jumped ahead, by a fault or by its correction, and has skipped the dates in between. */
type Skip = {
  /** The true date of the jump. */
  readonly dateMs: number;
  readonly fromOffsetMs: number;
  readonly toOffsetMs: number;
  /** The processes that ran then, and so can know of it. */
  readonly lives: ReadonlySet<Life | null>;
};

/** The true dates of the revisions, and how well the members could know them. */
export class Timeline {
  readonly areClocksRight: boolean;
  readonly #parts: RunParts;
  /** By revision. */
  readonly #births: Birth[] = [0, 1].map(() => ({
    dateMs: -Infinity,
    life: null,
    term: 0,
    uploaders: new Set(),
  }));
  /** The errors of the date that no majority of right clocks contradicted. */
  readonly #believedOffsetsMs = new Set([0]);
  /** By host, the error of its date after the last event. */
  readonly #offsetsMs = new Map<number, number>();
  readonly #skips: Skip[] = [];
  /** The true dates between which a member may have stood still. */
  readonly #stalls: readonly (readonly [number, number])[];
  /** The last revision of those with which the backup began under a date that was behind. */
  #backdated: number | null = null;
  #hasOtherDates = false;
  /** The revisions with which segments end, by their dates. */
  readonly #segmentEnds = new Map<number, number>();
  /** The same revisions, each with the lower date if its uploader had two. */
  readonly #lowerEnds: { readonly revision: number; readonly dateMs: number }[] = [];
  /** The true dates that a mark in the older format shares with the end of an earlier segment. */
  readonly #repeatedDates: number[] = [];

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
    if (!this.areClocksRight) this.#noteSkips();
    for (const { life, store, replica } of this.#parts.cluster.members) {
      if (store === null || store.isInstalling) continue;
      while (this.revision < store.revision) {
        const status = replica?.status();
        const isProposer = status?.role === 'leader' && status.term === store.appliedTerm;
        this.#births.push({
          dateMs: this.nowMs,
          life: isProposer ? life : null,
          term: store.appliedTerm,
          uploaders: new Set(),
        });
        this.noteClocks();
      }
    }
  }

  /** `previous` is the revision before the segment. */
  uploaded(life: Life, { entries, marks }: Segment, previous: number): void {
    for (const mark of marks) {
      this.#hasOtherDates ||= mark.wallMs + unnoticedSkewMs >= (this.#births[mark.revision]?.dateMs ?? 0);
      if (!this.#hasOtherDates) this.#backdated = mark.revision;
      const repeatsDate = mark.revision > (this.#segmentEnds.get(mark.wallMs) ?? Infinity);
      const isTrue = Math.abs(mark.wallMs - (this.#births[mark.revision]?.dateMs ?? 0)) <= precisionMs;
      if (repeatsDate && isTrue && mark.earliestMs === undefined) this.#repeatedDates.push(mark.wallMs);
    }
    const { revision = 0, wallMs = 0, earliestMs } = marks.at(-1) ?? {};
    this.#segmentEnds.set(wallMs, revision);
    this.#lowerEnds.push({
      revision,
      dateMs: earliestMs === undefined || earliestMs === 0 ? wallMs : earliestMs,
    });
    for (const birth of this.#births.slice(previous + 1, revision + 1)) {
      const seemsWitnessed = earliestMs === undefined && birth.term === entries.at(-1)?.term;
      birth.uploaders.add(earliestMs !== undefined || seemsWitnessed ? life : null);
      if (seemsWitnessed && life !== birth.life) birth.mayBeDatedLate = true;
      if (earliestMs === undefined) birth.hasOneDate = true;
    }
  }

  noteClocks(): void {
    const { members, plan } = this.#parts.cluster;
    const wrong = members.map(({ skew }) => skew.wallOffsetMs).filter((offsetMs) => offsetMs !== 0);
    if (plan.spares === 0 && 2 * wrong.length < plan.members) return;
    for (const offsetMs of wrong) this.#believedOffsetsMs.add(offsetMs);
  }

  /** The oldest revision that may stand for a date, and the first that is too late for it. */
  around(dateMs: number): { readonly first: number; readonly last: number } {
    const { tickMs, electionTimeoutTicks } = this.#parts.cluster.plan;
    const errorMs = this.areClocksRight ? 2 : unnoticedSkewMs;
    const handoverMs = this.isWitnessed(dateMs) ? 0 : tickMs * electionTimeoutTicks;
    return {
      first: this.#revisionAt(dateMs - precisionMs - handoverMs - errorMs),
      last: this.#revisionAt(dateMs + errorMs) + 1,
    };
  }

  /** Null if `revision` is the state of that date, or of the end of a backup that goes to `newest`. */
  wrongRevision(dateMs: number, revision: number, newest: number): string | null {
    // The correction of such a date looks like a time without writes, and no earlier object contradicts it.
    const seemsToLast = revision === this.#backdated && revision >= this.around(dateMs).first;
    for (const offsetMs of this.#believedOffsetsMs) {
      const { first, last } = this.around(dateMs - offsetMs);
      if ((this.reaches(revision, Math.min(first, newest)) || seemsToLast) && revision < last) return null;
    }
    if (this.#skips.some((skip) => this.#standsForSkipped(revision, dateMs, skip))) return null;
    return `gave ${this.#describeRevision(revision)}, but ${this.describe(dateMs)}`;
  }

  /** Whether `revision` is at least `wanted`, or must seem so because the write after it is dated late. */
  reaches(revision: number, wanted: number): boolean {
    return revision >= wanted || this.#births[revision + 1]?.mayBeDatedLate === true;
  }

  /** Whether the writes of a date look like those under a clock that was behind (FORMAT.md of the backup, "Limits"). */
  looksHeld(dateMs: number): boolean {
    const { first, last } = this.around(dateMs);
    return this.#repeatedDates
      .map((one) => this.around(one))
      .some((one) => first < one.last && one.first < last);
  }

  describe(dateMs: number): string {
    const witness = this.isWitnessed(dateMs) ? 'with' : 'without';
    return `${dateMs - wallOriginMs} ms had ${this.#describeRevision(this.#revisionAt(dateMs))}, ${witness} a witness`;
  }

  /** Whether one leader with a right clock made and uploaded the revisions on both sides of a date. */
  isWitnessed(dateMs: number): boolean {
    const births = this.#births.slice(
      this.#revisionAt(dateMs - precisionMs),
      this.#revisionAt(dateMs + precisionMs) + 2,
    );
    const [first] = births;
    return (
      this.areClocksRight &&
      !this.#stalls.some(([fromMs, toMs]) =>
        births.some((birth) => fromMs <= birth.dateMs && birth.dateMs <= toMs + precisionMs),
      ) &&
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

  #noteSkips(): void {
    const { members } = this.#parts.cluster;
    for (const { identity, skew } of members) {
      const [fromOffsetMs, toOffsetMs] = [this.#offsetsMs.get(identity.host) ?? 0, skew.wallOffsetMs];
      this.#offsetsMs.set(identity.host, toOffsetMs);
      if (toOffsetMs <= fromOffsetMs) continue;
      const lives = new Set(members.map(({ life }) => (life?.alive === true ? life : null)));
      this.#skips.push({ dateMs: this.nowMs, fromOffsetMs, toOffsetMs, lives });
    }
  }

  /**
   * To a process that starts after a jump ahead, the skipped dates look like a time in which the cluster was stopped. So they
   * give the state at the jump. A process that has run through the jump must mark its doubt instead, if the format lets it.
   * And a date that was behind before the jump must be doubted if an earlier segment contradicts it.
   */
  #standsForSkipped(revision: number, dateMs: number, skip: Skip): boolean {
    const offsetMs = dateMs - skip.dateMs;
    const isSkipped = skip.fromOffsetMs <= offsetMs && offsetMs <= skip.toOffsetMs;
    const isBelieved = [skip.fromOffsetMs, skip.toOffsetMs].every((one) => this.#believedOffsetsMs.has(one));
    const [birth, next] = this.#births.slice(revision, revision + 2);
    if (!isSkipped || !isBelieved || birth === undefined || next === undefined) return false;
    const limitMs = birth.dateMs + skip.fromOffsetMs + unnoticedSkewMs;
    if (this.#lowerEnds.some((end) => end.revision < revision && end.dateMs > limitMs)) return false;
    const isUnmarked = next.hasOneDate === true || !next.uploaders.isSubsetOf(skip.lives);
    const { first, last } = this.around(skip.dateMs);
    return isUnmarked && first <= revision && revision < last;
  }

  #describeRevision(revision: number): string {
    const bornMs = (one: number): number =>
      Math.round((this.#births[one]?.dateMs ?? Infinity) - wallOriginMs);
    return `revision ${revision}, the latest from ${bornMs(revision)} to ${bornMs(revision + 1)} ms`;
  }

  #revisionAt(dateMs: number): number {
    return this.#births.findLastIndex((birth) => birth.dateMs <= dateMs);
  }
}
