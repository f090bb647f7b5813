import type { MonotonicMs } from '@quorate/raft';
import type { Clock } from '../ports.ts';
import { Series } from './series.ts';

/** Moves within this time share a record. So the records cover at least eight seconds, which outlasts a request. */
const resolutionMs = 2;
const recordsMax = 4096;

/** Records when a position in the log, such as the commit index, has reached each index. */
export class IndexTimes {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #times = new Series(recordsMax);
  #index = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Reads the clock only if the position has moved. It moves back when a new leader overwrites entries. */
  move(index: number): void {
    if (index === this.#index) return;
    const times = this.#times;
    const last = times.end - 1;
    let atMs = this.#clock.monotonicMs();
    if (index < this.#index) {
      const position = times.find(index);
      atMs = times.valueAt(position);
      times.cut(position);
    } else if (last >= times.start && atMs - times.valueAt(last) < resolutionMs) {
      atMs = times.valueAt(last);
      times.cut(last);
    }
    times.add(index, atMs);
    this.#index = index;
  }

  /** Infinity if the position has not reached the index. The oldest known time if that was long ago. */
  reachedMs(index: number): MonotonicMs {
    const position = this.#times.find(index);
    return position === this.#times.end ? Number.POSITIVE_INFINITY : this.#times.valueAt(position);
  }
}
