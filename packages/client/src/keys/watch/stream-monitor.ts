import type { EndpointSet } from '../../endpoints/endpoint-set.ts';
import type { Clock } from '../../clock.ts';
import type { WatchStream } from './watch-stream.ts';

/** Silence is counted in timer ticks, so that a pause of this process is not blamed on a member. */
const tickMs = 250;
const quietTicks = 4;
/** Idle streams are pinged less often, because a ping per second from thousands of clients would keep a member busy. */
const idleQuietTicks = 20;
const answerTicks = 3;
/**
 * A partitioned member still answers pings. An answer is outdated if it lacks the revision that the client's calls had
 * seen this many ticks before the ping.
 */
const lagTicks = 2;
/**
 * After this many consecutive silent streams, each further one doubles the timeout for an answer, because the network
 * or the cluster may be slow.
 */
const quickStreams = 8;
const doublingsMax = 6;

/**
 * Detects a silent watch stream. The connection's keepalive pings are not enough: they are rare, and a proxy answers
 * them even if the member hangs.
 */
export class StreamMonitor {
  readonly #clock: Clock;
  readonly #endpoints: Pick<EndpointSet, 'lastSeen'>;
  #cancelTimer: (() => void) | null = null;
  #silentStreams = 0;

  constructor(clock: Clock, endpoints: Pick<EndpointSet, 'lastSeen'>) {
    this.#endpoints = endpoints;
    this.#clock = clock;
  }

  /**
   * Calls `onSilence` at each tick while the stream is silent, and for each outdated answer to a ping. Call `stop`
   * afterwards.
   */
  start(stream: Pick<WatchStream, 'received' | 'ping' | 'isBehind' | 'isIdle'>, onSilence: () => void): void {
    let silentTicks = this.#silentTicks;
    let received = 0;
    let dueRevision = 0;
    // Start as if a ping had just been sent, because a new stream must answer its first request.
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
