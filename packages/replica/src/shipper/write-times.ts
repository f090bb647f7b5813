import { clockToleranceMs, type LogTimeMark, type SegmentTimeMark } from '@quorate/backup';
import type { DecodedCommand } from '@quorate/kv';
import { needsOf } from '@quorate/protocol';
import type { MonotonicMs } from '@quorate/raft';
import type { Clock } from '../ports.ts';

/** Entries that were applied at about the same time. */
type Period = {
  /** The last entry, and the revision after it. */
  index: number;
  revision: number;
  /** The last entry so far that `isWriteWithoutRevision`, or 0. */
  otherWriteIndex: number;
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
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #precisionMs: number;
  #periods: Period[] = [];
  /** The last period, unless an upload has taken it. */
  #open: Period | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>, precisionMs: number) {
    this.#clock = clock;
    this.#precisionMs = precisionMs;
  }

  /** Notes that the entries through `index` are applied. */
  add(index: number, revision: number, otherWriteIndex: number): void {
    const nowMs = this.#clock.monotonicMs();
    const open = this.#open;
    const last = this.#periods.at(-1);
    if (last?.index === index) {
      last.otherWriteIndex = otherWriteIndex;
      return;
    }
    if (open !== null && nowMs - open.fromMs < this.#precisionMs) {
      open.index = index;
      open.revision = revision;
      open.otherWriteIndex = otherWriteIndex;
      open.toMs = nowMs;
      return;
    }
    if (this.#periods.length >= periodsMax) this.#coarsen();
    this.#open = { index, revision, otherWriteIndex, fromMs: nowMs, toMs: nowMs };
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

  /**
   * The marks after `point`. It ends the period. `offsetMs` converts monotonic time to the cluster's clock. A mark has no
   * earliest time, because other members may have applied its entries long before.
   */
  marksAfter(point: Pick<LogTimeMark, 'index' | 'wallMs'>, offsetMs: number): SegmentTimeMark[] {
    this.endPeriod();
    return this.#periods
      .filter(({ index }) => index > point.index)
      .map(({ index, revision, toMs }) => ({
        index,
        revision,
        wallMs: timestampAfter(point.wallMs, Math.floor(toMs + offsetMs)),
        earliestMs: 0,
      }));
  }

  /** The entries through `index` are in the bucket. */
  forgetThrough(index: number): void {
    this.#periods = this.#periods.filter((period) => period.index > index);
    if (this.#periods.length === 0) this.#open = null;
  }

  /** Within a merged period, a restore goes by the times in the log. */
  #coarsen(): void {
    const older = this.#periods.splice(0, periodsMax / 2);
    const merged = older.flatMap((period, at) =>
      at % 2 === 0 ? [] : [{ ...period, fromMs: (older[at - 1] ?? period).fromMs }],
    );
    this.#periods = [...merged, ...this.#periods];
  }
}

/** Keeps wall-clock times in order across clocks that differ a little. A larger step back stays visible, so that a restore notices it. */
export function timestampAfter(previousMs: number, wallMs: number): number {
  return Math.max(0, wallMs, previousMs - wallMs <= clockToleranceMs ? previousMs : 0);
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
