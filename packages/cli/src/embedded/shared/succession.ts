import { handoverPauseMs } from './decide-hosting.ts';
import type { HostState } from './shared-state.ts';

/** After a host has ended, the second of its successors waits this long before it tries the lock, and later ones twice as long. */
const rankDelayMs = 200;
/** How long a host that has handed over leaves the lock to the chosen process. Then it takes the member back. */
const handoverMaxMs = 1_000;
/** After a lack of descriptors. Another process can take over meanwhile. */
const retryDelayMs = 1_000;
/** After a failed start at a handover. The previous host needs far less to take the member back, unless it has ended. */
const yieldMs = 10_000;

/** When one process may try the lock, and whether a handover may happen. Times are from a monotonic clock. */
export class Succession {
  /** Whether the last host has handed the member over to this process. */
  isChosen = false;
  #rank = 0;
  #turnMs = -Infinity;
  #handoverMs = -Infinity;

  isTurn(nowMs: number): boolean {
    return nowMs >= this.#turnMs;
  }

  handoverPauseSeconds(nowMs: number): number {
    return Math.max(0, Math.ceil((this.#handoverMs - nowMs) / 1000));
  }

  /** Takes a state of another process. Each host passes the pause on, so that it outlasts all processes that saw the handover. */
  follows(state: HostState, nowMs: number): void {
    this.isChosen = state.isChosen === true;
    if (state.isOpen || state.rank !== undefined) this.#rank = state.rank ?? 0;
    this.#handoverMs = Math.max(this.#handoverMs, nowMs + (state.handoverPauseSeconds ?? 0) * 1000);
  }

  /** A member with a backup is ready, in any process. So the last handover was not in vain. */
  sawBackup(): void {
    this.#handoverMs = -Infinity;
    this.isChosen = false;
  }

  hostEnded(nowMs: number): void {
    this.#turnMs = nowMs + (this.isChosen ? 0 : Math.min(this.#rank, 2) * rankDelayMs);
  }

  /** The handover counts as fruitless until `sawBackup`. */
  beginsHandover(nowMs: number): void {
    this.#handoverMs = nowMs + handoverPauseMs;
  }

  handedOver(nowMs: number): void {
    this.#rank = 0;
    this.#turnMs = nowMs + handoverMaxMs;
  }

  failedToStart(nowMs: number): void {
    this.#turnMs = nowMs + (this.isChosen ? yieldMs : retryDelayMs);
    this.#rank = 2;
    this.isChosen = false;
  }
}
