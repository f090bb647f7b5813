import type { MonotonicMs } from '@quorate/raft';
import { type BackupLimits, type BackupOptions, defaultBackupLimits } from '../options/backup-options.ts';
import type { OwnChain } from './chain-finder.ts';

/** While there are writes, a snapshot is made at least this often, and twice in the retention period. */
const snapshotEveryMaxMs = 24 * 3_600_000;
/** How long the first write after a pause waits for more writes to share its upload. */
const gatherMaxMs = 2_000;
/**
 * Most listings ask only for new segments. One in this many is an audit of all segments since the last snapshot, which
 * takes many pages.
 */
const listingsPerAudit = 60;

/** When the work on a bucket is due. This decides what a backup costs. */
export class Schedule {
  readonly limits: BackupLimits;
  readonly gatherMs: number;
  readonly retentionEveryMs: number;
  /** When each kind of work was last begun. */
  readonly lastMs = { segment: -Infinity, listing: -Infinity, audit: -Infinity, retention: -Infinity };
  readonly #snapshotEveryMs: number;

  constructor({ limits, retentionMs }: Pick<BackupOptions, 'limits' | 'retentionMs'>) {
    const usual = defaultBackupLimits;
    const slowdown = Math.max(1, (limits?.segmentEveryMs ?? 0) / usual.segmentEveryMs);
    const slowed = (ms: number): number => Math.min(ms * slowdown, 3_600_000);
    this.limits = {
      ...usual,
      lookEveryMs: slowed(usual.lookEveryMs),
      tidyEveryMs: slowed(usual.tidyEveryMs),
      ...limits,
    };
    this.gatherMs = Math.min(this.limits.segmentEveryMs, gatherMaxMs);
    this.retentionEveryMs = Math.min(this.limits.tidyEveryMs, retentionMs / 4);
    this.#snapshotEveryMs = Math.min(snapshotEveryMaxMs, retentionMs / 2);
  }

  /**
   * `pendingSinceMs` is the time of the oldest write that the bucket lacks. Writes that the last upload left over do
   * not wait for the interval.
   */
  isSegmentDue(pendingSinceMs: MonotonicMs | null, nowMs: MonotonicMs): boolean {
    if (pendingSinceMs === null || nowMs - pendingSinceMs < this.gatherMs) return false;
    return pendingSinceMs < this.lastMs.segment || nowMs - this.lastMs.segment >= this.limits.segmentEveryMs;
  }

  /** Ask only after a segment, so that an idle cluster makes no snapshot. */
  isSnapshotDue({ snapshot, segments, segmentBytes, end }: OwnChain): boolean {
    return (
      snapshot !== null &&
      (segments >= this.limits.snapshotAfterSegments ||
        segmentBytes >= Math.max(this.limits.snapshotAfterBytes, snapshot.sizeBytes) ||
        Math.abs(end.wallMs - snapshot.wallMs) >= this.#snapshotEveryMs)
    );
  }

  /** A leader lists its chain to notice lost objects, or a copy of its cluster that writes to it. */
  isListingDue(nowMs: MonotonicMs): boolean {
    const { listing, segment } = this.lastMs;
    return nowMs - listing >= (segment >= listing ? this.limits.lookEveryMs : this.limits.tidyEveryMs);
  }

  isAuditDue(nowMs: MonotonicMs): boolean {
    return nowMs - this.lastMs.audit >= listingsPerAudit * this.limits.lookEveryMs;
  }

  /** Makes the next listing an audit, and makes it due at once. */
  requestAudit(): void {
    this.lastMs.audit = -Infinity;
    this.lastMs.listing = -Infinity;
  }
}
