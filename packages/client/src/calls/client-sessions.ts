import { sessionsService } from '@quorate/protocol/internal';
import { QuorateError, restate, withWait } from '../quorate-error.ts';
import { ClientSession, type WriteId } from '../sessions/client-session.ts';
import { askOnce } from '../transport/ask-once.ts';
import { PreparedCall } from './prepared-call.ts';
import { type SessionRenewer, tryUntilDone } from './retries.ts';
import type { Sender } from './sender.ts';

/** For how long writes go without a session after the cluster has refused one. It may be upgraded at any time. */
export const sessionRetryMs = 5_000;
/** How long to wait for the end of a session. Otherwise it ends when it has been idle for long enough. */
const sessionCloseTimeoutMs = 250;

const { open, close } = sessionsService.methods;

/** Opens the client session, once for all writes that wait for it. Replaces it when necessary, and closes it. */
export class ClientSessions implements SessionRenewer {
  readonly #sender: Sender;
  #current: ClientSession | null = null;
  /** The generation of `ClusterGuard` in which the current session was opened. */
  #generation = 0;
  /** When to ask again servers that have no sessions: etcd, and clusters of version 1. Null unless they have refused. */
  #retryAtMs: number | null = null;
  /** Aborted when the attempt to open a session has ended. Null if there is none. */
  #opening: AbortController | null = null;
  readonly #closing = new Set<Promise<unknown>>();

  constructor(sender: Sender) {
    this.#sender = sender;
  }

  /** False for a while after the cluster has refused a session. */
  get mayOpen(): boolean {
    return this.#retryAtMs === null || this.#sender.settings.clock.nowMs() >= this.#retryAtMs;
  }

  /** The id of the next write. Returns null if a session must be opened first. */
  next(): WriteId | null {
    const { cluster, settings } = this.#sender;
    // Another cluster may be a backup restored with a release that ignores sessions, where a retry would take effect twice.
    if (cluster.generation !== this.#generation || this.#current?.isFull === true) this.#leave();
    return this.#current?.next(settings.random()) ?? null;
  }

  /** Gives a write an id, unless the servers have no sessions. Opens a session if necessary. */
  async assign(call: PreparedCall): Promise<void> {
    while ((call.writeId ??= this.next()) === null && this.mayOpen) {
      if (this.#opening === null) await this.#open(call);
      else await this.#awaitOpening(call, this.#opening.signal);
    }
  }

  async renew(call: PreparedCall): Promise<void> {
    if (call.writeId?.session === this.#current) this.#leave();
    // A new session would not recognize a duplicate of the earlier attempt.
    if (call.uncertain !== null) throw call.uncertain;
    if (call.writeId === null) return;
    call.writeId.release();
    call.writeId = null;
    await this.assign(call);
  }

  /** Ends the session, unless it has writes without an answer. */
  async close(): Promise<void> {
    this.#leave();
    await Promise.all(this.#closing);
  }

  #leave(): void {
    const session = this.#current;
    this.#current = null;
    session?.leave(() => {
      const connection = this.#sender.endpoints.readyConnection();
      if (connection === null) return;
      const closing = askOnce(connection, close, { session: session.id }, sessionCloseTimeoutMs);
      this.#closing.add(closing);
      void closing.then(() => this.#closing.delete(closing));
    });
  }

  async #awaitOpening({ deadlineMs, signal }: PreparedCall, opening: AbortSignal): Promise<void> {
    const { endpoints, pauses, settings } = this.#sender;
    await pauses.wait(deadlineMs - settings.clock.nowMs(), opening, signal);
    const error = endpoints.waitedTooLong('no session could be opened in time');
    pauses.throwIfEnded(signal, error);
    if (opening.reason instanceof QuorateError) throw restate(opening.reason, opening.reason.message);
    if (settings.clock.nowMs() >= deadlineMs) throw error;
  }

  async #open({ deadlineMs, signal, trace }: PreparedCall): Promise<void> {
    const { clock, requestMaxBytes } = this.#sender.settings;
    // It does no harm to open two: a session ends when it is idle.
    const unary = { method: open, request: { idleMs: 0 }, kind: 'read', to: 'leader' } as const;
    const limit = { deadlineMs, timeoutMs: deadlineMs - clock.nowMs(), trace };
    const opening = (this.#opening = new AbortController());
    try {
      const call = new PreparedCall(unary, limit, signal, requestMaxBytes);
      this.#current = new ClientSession((await tryUntilDone(this.#sender, call)).session);
      this.#generation = this.#sender.cluster.generation;
      this.#retryAtMs = null;
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      // The writes that wait for this session fail, too.
      if (error.code === 'too-many-sessions') opening.abort(error);
      if (error.code !== 'unimplemented' && error.code !== 'cluster-version-too-low')
        throw withWait(error, 'its client session');
      this.#retryAtMs = clock.nowMs() + sessionRetryMs;
    } finally {
      opening.abort();
      this.#opening = null;
    }
  }
}
