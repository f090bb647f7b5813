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
/** A handover was fruitful once the backup has run this long. A program that crashes sooner may not have uploaded anything. */
const fruitfulMs = 5_000;

/** When one process may try the lock, and whether a handover may happen. Times are from a monotonic clock. */
export class Succession {
  /** Whether the last host has handed the member over to this process. */
  isChosen = false;
  #rank = 0;
  #turnMs = -Infinity;
  #handoverMs = -Infinity;
  #backupSinceMs: number | null = null;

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
    const untilMs = nowMs + (state.handoverPauseSeconds ?? 0) * 1000;
    this.#handoverMs = runsBackup(state) ? untilMs : Math.max(this.#handoverMs, untilMs);
  }

  /** Takes a state of this process's own host. Only the host with the backup ends the pause early: after a while, or if it closes in order. */
  hosts(state: HostState, nowMs: number): void {
    this.#backupSinceMs = runsBackup(state) ? (this.#backupSinceMs ?? nowMs) : null;
    if (this.#backupSinceMs === null) return;
    this.isChosen = false;
    if (!state.isOpen || nowMs - this.#backupSinceMs >= fruitfulMs) this.#handoverMs = -Infinity;
  }

  hostEnded(nowMs: number): void {
    this.#turnMs = nowMs + (this.isChosen ? 0 : Math.min(this.#rank, 2) * rankDelayMs);
  }

  /** The handover counts as fruitless until the next host says otherwise. */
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

export function runsBackup({ isReady, failure, capabilities }: HostState): boolean {
  return isReady && failure === null && capabilities.includes('backup');
}
