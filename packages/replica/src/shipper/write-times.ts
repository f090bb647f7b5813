import type { LogTimeMark, SegmentTimeMark } from '@quorate/backup/internal';
import type { DecodedCommand } from '@quorate/kv';
import { needsOf } from '@quorate/protocol/internal';
import type { MonotonicMs } from '@quorate/raft';
import type { Clock } from '../ports.ts';
import type { ClockOffsets } from '../time/cluster-clock.ts';
import { timestampAfter } from '../time/legacy/backup-clock.ts';

/** Entries that were applied at about the same time. */
type Period = {
  /** The last entry, and the revision after it. */
  index: number;
  revision: number;
  /** The last entry so far that `isWriteWithoutRevision`, or 0. */
  otherWriteIndex: number;
  /** Whether the entries took effect in this period. Otherwise that may have been at any earlier time. */
  readonly isWitnessed: boolean;
  readonly fromMs: MonotonicMs;
  toMs: MonotonicMs;
};

/**
 * Beyond this many periods, the older half is merged in pairs. At ten periods a second, that happens after half an hour
 * without an upload.
 */
const periodsMax = 16_384;

/**
 * Records when this member applied the entries that are not known to be in the bucket. Every member does, because it
 * may lead next. The records give the age of the backlog, and the revisions at which a segment can end. Their times are
 * used in the backup only for entries that have no timestamp in the log.
 */
export class WriteTimes {
  /** The last entry that was noted. */
  lastIndex = 0;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #precisionMs: number;
  #periods: Period[] = [];
  #forgottenThrough = 0;
  /** The last period, unless an upload has taken it. */
  #open: Period | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>, precisionMs: number) {
    this.#clock = clock;
    this.#precisionMs = precisionMs;
  }

  /** Notes that the entries through `index` are applied. Other members may have applied the new ones from `dueMs` on. */
  add(
    index: number,
    revision: number,
    otherWriteIndex: number,
    isWitnessed: boolean,
    dueMs = Infinity,
  ): void {
    const nowMs = this.#clock.monotonicMs();
    const open = this.#open;
    const last = this.#periods.at(-1);
    this.lastIndex = index;
    if (last?.index === index) {
      last.otherWriteIndex = otherWriteIndex;
      return;
    }
    if (open?.isWitnessed === isWitnessed && nowMs - open.fromMs < this.#precisionMs) {
      open.index = index;
      open.revision = revision;
      open.otherWriteIndex = otherWriteIndex;
      open.toMs = nowMs;
      return;
    }
    if (this.#periods.length >= periodsMax) this.#coarsen();
    const fromMs = isWitnessed ? Math.min(dueMs, nowMs) : nowMs;
    this.#open = { index, revision, otherWriteIndex, isWitnessed, fromMs, toMs: nowMs };
    this.#periods.push(this.#open);
  }

  /** When the first write after `point` was applied. Null if there is none that users would miss. */
  firstWriteAfter({ index, revision }: Pick<LogTimeMark, 'index' | 'revision'>): MonotonicMs | null {
    const hasWrite = (period: Period | undefined): boolean =>
      period !== undefined && (period.revision > revision || period.otherWriteIndex > index);
    return hasWrite(this.#periods.at(-1)) ? (this.#periods.find(hasWrite)?.fromMs ?? null) : null;
  }

  /** Gives later entries a new mark. */
  endPeriod(): void {
    this.#open = null;
  }

  /** The marks after `point`. It ends the period. */
  marksAfter(
    point: Pick<LogTimeMark, 'index' | 'wallMs'>,
    { lowMs, highMs }: ClockOffsets,
  ): SegmentTimeMark[] {
    this.endPeriod();
    // The bucket may have lost a segment whose times are forgotten.
    const isWhole = point.index >= this.#forgottenThrough;
    return this.#periods
      .filter(({ index }) => index > point.index)
      .map(({ index, revision, isWitnessed, fromMs, toMs }, at) => ({
        index,
        revision,
        wallMs: timestampAfter(point.wallMs, Math.floor(toMs + highMs)),
        earliestMs: isWitnessed && (isWhole || at > 0) ? Math.max(1, Math.floor(fromMs + lowMs)) : 0,
      }));
  }

  /** The entries through `index` are in the bucket. */
  forgetThrough(index: number): void {
    this.#forgottenThrough = Math.max(this.#forgottenThrough, index);
    this.#periods = this.#periods.filter((period) => period.index > index);
    if (this.#periods.length === 0) this.#open = null;
  }

  /** Within a merged period, a restore goes by the times in the log. */
  #coarsen(): void {
    const older = this.#periods.splice(0, periodsMax / 2);
    const merged = older.flatMap((period, at) =>
      at % 2 === 0 ? [] : [{ ...period, isWitnessed: false, fromMs: (older[at - 1] ?? period).fromMs }],
    );
    this.#periods = [...merged, ...this.#periods];
  }
}

/**
 * Whether users would miss this command even if it makes no revision. Client sessions, lease checkpoints, compactions and the
 * like cause no upload, and go along with the next write.
 */
export function isWriteWithoutRevision({ body }: DecodedCommand): boolean {
  // The token key does not count, because a member generates it by itself.
  return (
    needsOf(body).upload && !(body.$case === 'authChange' && body.authChange.change?.$case === 'tokenKey')
  );
}
