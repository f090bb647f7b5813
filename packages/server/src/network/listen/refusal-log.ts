import type { Socket } from 'node:net';
import { advice, logged, type Wording } from '@quorate/text';
import type { Clock, Logger } from '@quorate/replica';

const intervalMs = 10_000;
const linesMax = 10;

/** Logs why callers were refused. Logs at most ten lines in ten seconds, because anybody can connect. */
export class RefusalLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #intervalEndMs = Number.NEGATIVE_INFINITY;
  /** The number of lines in this interval. */
  #lines = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  add(remote: string, reason: Wording): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#intervalEndMs) {
      this.#intervalEndMs = nowMs + intervalMs;
      this.#lines = 0;
    }
    if (this.#lines === linesMax) return;
    this.#lines += 1;
    this.#logger.warn(...logged({ remote }, advice`refused a caller from ${remote}: ${reason}`));
  }
}

/** The address and port of the other side, for messages. */
export function remoteOf({ remoteAddress, remotePort }: Socket): string {
  // Neither a Unix socket nor a closed socket has an address.
  return remoteAddress === undefined ? 'an unknown address' : `${remoteAddress}:${remotePort}`;
}
