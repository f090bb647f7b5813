import { wallOriginMs } from '../host/simulated-clock.ts';
import type { RunParts } from '../workload/programs.ts';

/** The true time, and the highest revision that any member has had. */
export class TrueTimes {
  readonly #parts: RunParts;
  #revision = 1;

  constructor(parts: RunParts) {
    this.#parts = parts;
  }

  get nowMs(): number {
    return wallOriginMs + this.#parts.kernel.nowUs / 1000;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Call it after every event. */
  observe(): void {
    for (const { store } of this.#parts.cluster.members) {
      if (store !== null && !store.isInstalling) this.#revision = Math.max(this.#revision, store.revision);
    }
  }
}
