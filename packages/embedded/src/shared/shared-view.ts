import { stopped, type Trouble } from '../member-trouble.ts';
import type { HostState } from './shared-state.ts';

/** After so many missed heartbeats, errors say that the host is paused or blocked. */
const silentBeats = 3;

const takeoverHint = 'Try again. Another process takes over when the host has ended.';
export const silenceHint =
  'Only the end of that process lets another one take over. Resume or kill it, and keep long synchronous work off its event loop.';

/** What one process knows of the member of a shared directory. `SharedDirectory` writes it, and the process's client reads it. */
export class SharedView {
  /** Resolves when `openMember` may resolve. Rejects if the member cannot run, and with `start-cancelled` after a close. */
  readonly opened: Promise<void>;
  /** Like `EmbeddedMember.ready`, but it stays pending at a failure or a close. */
  readonly ready: Promise<void>;
  readonly failed: Promise<Error>;
  /** The holder of the lock, such as `process 7`. */
  holder = 'another process';
  missedBeats = 0;
  /** Why this process cannot use the member, beyond an ordinary takeover. */
  obstacle: Trouble | null = null;
  readonly #opening = Promise.withResolvers<void>();
  readonly #readiness = Promise.withResolvers<void>();
  readonly #failing = Promise.withResolvers<Error>();
  readonly #ending = new AbortController();
  readonly #listeners = new Set<() => void>();
  #state: HostState | null = null;
  #failure: Error | null = null;
  #hasOpened = false;

  constructor() {
    this.opened = this.#opening.promise;
    this.ready = this.#readiness.promise;
    this.failed = this.#failing.promise;
  }

  /** The state of the host, while that has an open member. */
  get state(): HostState | null {
    return this.#state;
  }

  get hasOpened(): boolean {
    return this.#hasOpened;
  }

  get hasFailed(): boolean {
    return this.#failure !== null;
  }

  /** Aborts when this process stops using the directory. */
  get ending(): AbortSignal {
    return this.#ending.signal;
  }

  get hasEnded(): boolean {
    return this.#ending.signal.aborted;
  }

  /** Why the member cannot serve this process. Null if nothing is known to be wrong. */
  trouble(): Trouble | null {
    if (this.#failure !== null) return stopped(this.#failure);
    if (this.obstacle !== null) return this.obstacle;
    if (this.missedBeats >= silentBeats)
      return { cause: `does not answer: its host, ${this.holder}, is paused or blocked`, hint: silenceHint };
    return this.#state === null
      ? { cause: 'is moving to another process', hint: takeoverHint }
      : this.#state.trouble;
  }

  /** Calls `listener` when a host has opened the member or has ended, and when this process stops using the directory. Returns its removal. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Takes the state of an open member, or null if there is none. */
  show(state: HostState | null): void {
    if (this.hasEnded) return;
    const hasChanged = (this.#state === null) !== (state === null);
    this.#state = state;
    if (state?.isReady === true) this.#readiness.resolve();
    if (hasChanged) this.#notify();
  }

  open(): void {
    this.#hasOpened = true;
    this.#opening.resolve();
  }

  fail(failure: Error): void {
    if (this.hasEnded) return;
    this.#failure = failure;
    this.#failing.resolve(failure);
    this.end(failure);
  }

  end(reason: Error): void {
    this.#state = null;
    this.#opening.reject(reason);
    this.#ending.abort();
    this.#notify();
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
