import { performance } from 'node:perf_hooks';
import { errorCode, Http2Error } from './protocol.ts';

/** A peer may send so many idle frames in a second, */
const framesMax = 10_000;
/** and in addition so many for each frame of data that it gets: it says that it has room for more. */
const framesPerData = 2;

/**
 * Limits the frames that keep this side busy and carry nothing for a call, such as pings. Honest peers send them, too,
 * a few for each call.
 */
export class FrameAllowance {
  #left = framesMax;
  #refilledMs = performance.now();
  #dataFrames = 0;

  /** The peer has sent something for a call. */
  earn(): void {
    if (this.#left < framesMax) this.#left += 1;
  }

  /** Throws an Http2Error if the peer has sent too many. `dataFrames` is what it has got so far. */
  spend(count: number, dataFrames: number): void {
    this.#left -= count;
    if (this.#left >= 0) return;
    const nowMs = performance.now();
    const earned =
      ((nowMs - this.#refilledMs) / 1000) * framesMax + (dataFrames - this.#dataFrames) * framesPerData;
    this.#left = Math.min(framesMax, this.#left + earned);
    this.#refilledMs = nowMs;
    this.#dataFrames = dataFrames;
    if (this.#left < 0) {
      throw new Http2Error(errorCode.enhanceYourCalm, 'the peer sends too many frames that carry nothing');
    }
  }
}
