import type { WatchStream } from '@quorate/kv';
import type { Clock, Timer } from '@quorate/replica';

const intervalMs = 250;
/** With more streams or watchers than these limits, each stream gets its bookmarks less often. */
const streamsPerTick = 64;
const watchersPerTick = 32_768;

/** Sends bookmarks to a member's watch streams, round robin. The timer runs only while there are streams. */
export class BookmarkTimer {
  readonly #clock: Clock;
  /** In the order of their turns. */
  readonly #streams = new Set<WatchStream>();
  #timer: Timer | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(stream: WatchStream): void {
    stream.tellBookmark();
    this.#streams.add(stream);
    this.#timer ??= this.#clock.setTimer(intervalMs, () => this.#tick());
  }

  delete(stream: WatchStream): void {
    this.#streams.delete(stream);
    if (this.#streams.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #tick(): void {
    this.#timer = null;
    let watchers = 0;
    for (const stream of this.#streams.values().take(streamsPerTick).toArray()) {
      this.#streams.delete(stream);
      this.add(stream);
      watchers += stream.size;
      if (watchers >= watchersPerTick) return;
    }
  }
}
