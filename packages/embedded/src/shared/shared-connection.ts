import { addAbortListener } from 'node:events';
import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import type { Connection, MessageStream, UnaryAttempt, UnaryResult } from '@quorate/client';
import { cutoffs } from '../majority-cutoff.ts';
import type { Trouble } from '../member-trouble.ts';
import type { SharedView } from './shared-view.ts';

/**
 * The connection to the member of a shared directory, through its socket. It waits for a host instead of backing off, so calls go
 * on as soon as the next host serves. It does not connect to a host that was refused, nor to any after the member has failed.
 */
export class SharedConnection implements Connection {
  readonly takesPutMany = true;
  /** The client may send one-round-trip writes to the other members, at their client URLs. */
  readonly reachesAllMembers = true;
  readonly #view: SharedView;
  readonly #name: string;
  readonly #socket: Connection;
  /** For each call that waits for a host, a function that ends the wait. */
  readonly #waiting = new Set<() => void>();
  readonly #stopListening: () => void;
  #isClosed = false;

  constructor(view: SharedView, name: string, socket: Connection) {
    this.#view = view;
    this.#name = name;
    this.#socket = socket;
    this.#stopListening = view.onChange(() => {
      if (view.hasEnded) return this.close();
      socket.forgetFailure();
      for (const wake of this.#waiting) wake();
    });
  }

  get isReady(): boolean {
    return this.#socket.isReady;
  }

  /** The gets of a leader's function go alone, because its cutoff must end all of them and no others. */
  get takesGetMany(): boolean {
    return cutoffs.getStore() === undefined;
  }

  condition(): { readonly member: string; readonly trouble: Trouble | null } {
    const trouble = this.#view.trouble();
    const where = trouble === null ? ` in ${this.#view.holder}` : '';
    return { member: `member ${this.#name}${where}`, trouble };
  }

  async connect(timeoutMs: number, signal: AbortSignal | undefined): ReturnType<Connection['connect']> {
    const startMs = performance.now();
    if (this.#view.state === null && !this.#view.hasEnded) await this.#awaitHost(timeoutMs, signal);
    if (this.#view.state === null) return 'gave-up';
    return this.#socket.connect(Math.max(1, timeoutMs - (performance.now() - startMs)), signal);
  }

  forgetFailure(): void {
    this.#socket.forgetFailure();
  }

  unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    const request = this.#socket.unary(attempt);
    return cutoffs.getStore()?.limitRequest(request) ?? request;
  }

  openStream(path: string, requireLeader: boolean): MessageStream {
    return this.#socket.openStream(path, requireLeader);
  }

  close(): void {
    this.#isClosed = true;
    this.#stopListening();
    this.#socket.close();
    for (const wake of this.#waiting) wake();
  }

  async #awaitHost(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (this.#isClosed || signal?.aborted === true) return;
    const { promise, resolve: wake } = Promise.withResolvers<void>();
    const timer = setTimeout(wake, Math.max(0, timeoutMs));
    using _ = signal && addAbortListener(signal, () => wake());
    this.#waiting.add(wake);
    await promise;
    this.#waiting.delete(wake);
    clearTimeout(timer);
  }
}
