import type { Clock } from '../../clock.ts';
import type { WatchStream } from './watch-stream.ts';

/** Silence is counted in ticks, so that a pause of this process blames no member. */
const tickMs = 250;
const quietTicks = 4;
const answerTicks = 3;
/** After so many silent streams in a row, the time for an answer doubles with each: the network or the cluster may be slow. */
const quickStreams = 8;
const doublingsMax = 6;

/** Notices a silent watch stream. The pings of the connection are rare, and a proxy answers them even if the member hangs. */
export class StreamMonitor {
  readonly #clock: Clock;
  #cancelTimer: (() => void) | null = null;
  #silentStreams = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `stop` must follow. `onSilence` is called at each tick while the stream is silent. */
  start(stream: WatchStream, onSilence: () => void): void {
    let silentTicks = this.#silentTicks;
    let received = 0;
    // A new stream owes the answer to its first request.
    let ticks = quietTicks;
    const onTick = (): void => {
      if (stream.received > received) {
        if (received > 0 && ticks < quietTicks + answerTicks) this.#silentStreams = 0;
        received = stream.received;
        silentTicks = this.#silentTicks;
        ticks = 0;
      }
      ticks += 1;
      if (ticks === quietTicks) stream.ping();
      this.#cancelTimer = this.#clock.setTimer(tickMs, onTick);
      if (ticks === silentTicks) this.#silentStreams += 1;
      if (ticks >= silentTicks) onSilence();
    };
    this.#cancelTimer = this.#clock.setTimer(tickMs, onTick);
  }

  get #silentTicks(): number {
    const doublings = Math.min(doublingsMax, Math.max(0, this.#silentStreams - quickStreams));
    return quietTicks + answerTicks * 2 ** doublings;
  }

  stop(): void {
    this.#cancelTimer?.();
  }
}
