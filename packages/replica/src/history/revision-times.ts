import { marksMax } from '@quorate/kv';
import type { RevisionSpan } from '@quorate/protocol';
import type { Driver } from '../driver/driver.ts';
import type { Timestamps } from '../time/timestamps.ts';
import { spansOf } from './read-time-marks.ts';

/** Reads the times at which revisions were current (DESIGN.md, "History and its times"). */
export class RevisionTimes {
  readonly #driver: Driver;
  readonly #timestamps: Timestamps;

  constructor(driver: Driver, timestamps: Timestamps) {
    this.#driver = driver;
    this.#timestamps = timestamps;
  }

  /** The oldest first, and at most 2,048. The older they are, the more revisions between them are left out. */
  spans(): RevisionSpan[] {
    const spans = this.#loggedSpans();
    // The newest marks may push the spans over the limit. Drop every second span among the oldest.
    const excess = spans.length - marksMax;
    return spans.filter((_, index) => index >= 2 * excess || index % 2 === 0);
  }

  /**
   * On a member with nothing left to apply, the span of the current revision extends to now if the member leads, and
   * otherwise to when it last heard from the leader.
   */
  #loggedSpans(): RevisionSpan[] {
    const { core, store, options, leaderCommit } = this.#driver;
    const { role, log, election } = core.state;
    const nowMs = Math.floor(this.#timestamps.nowMs());
    // Timestamps are rounded up to the end of their millisecond, so a mark may be 1 ms ahead of `nowMs`.
    const marks = store.times.marks.map((mark) =>
      mark.dateMs === nowMs + 1 ? { ...mark, dateMs: nowMs } : mark,
    );
    const hasAll =
      store.appliedTerm === core.term && store.appliedIndex >= Math.max(log.lastIndex, leaderCommit);
    const silentMs = role.kind === 'follower' ? (election.elapsedTicks + 1) * options.tickMs : 0;
    if (hasAll && core.leader !== null) marks.push({ revision: store.revision, dateMs: nowMs - silentMs });
    return spansOf(marks, nowMs);
  }
}
