import type { EndpointSet } from '../../endpoints/endpoint-set.ts';
import type { Clock } from '../../clock.ts';
import type { WatchStream } from './watch-stream.ts';

/** Silence is counted in ticks, so that a pause of this process blames no member. */
const tickMs = 250;
const quietTicks = 4;
/** Thousands of idle clients would keep a member busy with a ping each second. */
const idleQuietTicks = 20;
const answerTicks = 3;
/** A member that is cut off answers pings. Its answer lacks the revision that calls saw so long before the ping. */
const lagTicks = 2;
/** After so many silent streams in a row, the time for an answer doubles with each: the network or the cluster may be slow. */
const quickStreams = 8;
const doublingsMax = 6;

/** Notices a silent watch stream. The pings of the connection are rare, and a proxy answers them even if the member hangs. */
export class StreamMonitor {
  readonly #clock: Clock;
  readonly #endpoints: Pick<EndpointSet, 'lastSeen'>;
  #cancelTimer: (() => void) | null = null;
  #silentStreams = 0;

  constructor(clock: Clock, endpoints: Pick<EndpointSet, 'lastSeen'>) {
    this.#endpoints = endpoints;
    this.#clock = clock;
  }

  /** `stop` must follow. `onSilence` is called at each tick while the stream is silent, and for each outdated answer to a ping. */
  start(stream: Pick<WatchStream, 'received' | 'ping' | 'isBehind' | 'isIdle'>, onSilence: () => void): void {
    let silentTicks = this.#silentTicks;
    let received = 0;
    let dueRevision = 0;
    // A new stream owes the answer to its first request.
    let ticks = quietTicks;
    const onTick = (): void => {
      const isOutdated = ticks >= quietTicks && stream.isBehind(dueRevision);
      if (stream.received > received) {
        if (received > 0 && ticks < quietTicks + answerTicks) this.#silentStreams = 0;
        received = stream.received;
        silentTicks = this.#silentTicks;
        ticks = stream.isIdle ? quietTicks - idleQuietTicks : 0;
      }
      ticks += 1;
      if (ticks === quietTicks - lagTicks) dueRevision = this.#endpoints.lastSeen.revision;
      if (ticks === quietTicks) stream.ping();
      this.#cancelTimer = this.#clock.setTimer(tickMs, onTick);
      if (ticks === silentTicks) this.#silentStreams += 1;
      if (ticks >= silentTicks || isOutdated) onSilence();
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
