import type { Mark } from '@quorate/backup/internal';
import type { DecodedCommand } from '@quorate/kv';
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

/** Beyond this, the older half is made coarser. At ten a second, that is after half an hour without a bucket. */
const periodsMax = 16_384;

/**
 * When this member has applied the entries that are not known to be in the bucket. Every member notes that, because it may lead
 * next. The times are monotonic until they are uploaded, so a wall clock that was wrong meanwhile leaves no trace.
 */
export class WriteTimes {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly #precisionMs: number;
  #periods: Period[] = [];
  /** The last period, unless an upload has taken it. */
  #open: Period | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs' | 'wallMs'>, precisionMs: number) {
    this.#clock = clock;
    this.#precisionMs = precisionMs;
  }

  /** Notes that the entries through `index` are applied. */
  add(index: number, revision: number, otherWriteIndex: number): void {
    const nowMs = this.#clock.monotonicMs();
    const open = this.#open;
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
  firstWriteAfter({ index, revision }: Pick<Mark, 'index' | 'revision'>): MonotonicMs | null {
    const hasWrite = (period: Period | undefined): boolean =>
      period !== undefined && (period.revision > revision || period.otherWriteIndex > index);
    return hasWrite(this.#periods.at(-1)) ? (this.#periods.find(hasWrite)?.fromMs ?? null) : null;
  }

  /** The marks after `point`, none of which is earlier than it. Later entries get a new mark. */
  marksAfter(point: Pick<Mark, 'index' | 'wallMs'>): Mark[] {
    this.#open = null;
    const offsetMs = this.#clock.wallMs() - this.#clock.monotonicMs();
    return this.#periods
      .filter(({ index }) => index > point.index)
      .map(({ index, revision, toMs }) => ({
        index,
        revision,
        wallMs: Math.max(point.wallMs, Math.floor(toMs + offsetMs)),
      }));
  }

  /** The entries through `index` are in the bucket. */
  forgetThrough(index: number): void {
    this.#periods = this.#periods.filter((period) => period.index > index);
    if (this.#periods.length === 0) this.#open = null;
  }

  /** A write may only seem later than it was, so that a restore to a moment never has a write from after it. */
  #coarsen(): void {
    const older = this.#periods.splice(0, periodsMax / 2);
    const merged = older.flatMap((period, at) =>
      at % 2 === 0 ? [] : [{ ...period, fromMs: (older[at - 1] ?? period).fromMs }],
    );
    this.#periods = [...merged, ...this.#periods];
  }
}

/**
 * Whether users would miss this command even if it makes no revision. Client sessions, lease checkpoints, compactions and the
 * like cause no upload, and go along with the next write.
 */
export function isWriteWithoutRevision({ body }: DecodedCommand): boolean {
  if (body.$case === 'authChange') return body.authChange.change?.$case !== 'tokenKey';
  return body.$case === 'leaseGrant' || body.$case === 'leaseRevoke' || body.$case === 'expireLeases';
}
