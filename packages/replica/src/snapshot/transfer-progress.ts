import type { SnapshotOffer } from '@quorate/storage';
import type { Clock } from '../ports.ts';

/** The file as far as it is written. */
type Extent = Pick<SnapshotOffer, 'sizeBytes' | 'digest'>;

/** The shortest time between two reports. */
const reportIntervalMs = 5_000;

/** Reports the progress of a transfer for log messages. */
export class TransferProgress {
  readonly #clock: Clock;
  #file: Extent;
  readonly #startedMs: number;
  readonly #startBytes: number;
  #doneBytes: number;
  #reportedMs: number;

  /** `startBytes` were transferred earlier. */
  constructor(clock: Clock, file: Extent, startBytes: number) {
    this.#clock = clock;
    this.#file = file;
    this.#startBytes = startBytes;
    this.#doneBytes = startBytes;
    this.#startedMs = clock.monotonicMs();
    this.#reportedMs = this.#startedMs;
  }

  /** Called with the total of transferred bytes. Returns a report if one is due. */
  reached(doneBytes: number, file: Extent): string | null {
    this.#file = file;
    this.#doneBytes = Math.max(this.#doneBytes, doneBytes);
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#reportedMs < reportIntervalMs) {
      return null;
    }
    this.#reportedMs = nowMs;
    return this.text();
  }

  /** The percentage, the sizes and the speed. */
  text(): string {
    const { sizeBytes, digest } = this.#file;
    const percent = sizeBytes === 0 ? 100 : Math.floor((100 * this.#doneBytes) / sizeBytes);
    const seconds = Math.max(0.001, (this.#clock.monotonicMs() - this.#startedMs) / 1000);
    const speed = (this.#doneBytes - this.#startBytes) / seconds;
    const part = digest === '' ? 'still being written' : `${percent} %`;
    return `${part}, ${mebibytes(this.#doneBytes)} of ${mebibytes(sizeBytes)} MiB, ${mebibytes(speed)} MiB/s`;
  }
}

function mebibytes(bytes: number): string {
  return (bytes / (1024 * 1024)).toFixed(1);
}
