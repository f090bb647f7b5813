import { type OpenSessionResponse, sessionsService } from '@quorate/protocol/internal';
import type { Settings } from './client-options.ts';
import type { EndpointSet } from './endpoint-set.ts';
import type { Pauses } from './pauses.ts';
import { PreparedCall } from './prepared-call.ts';
import { QuorateError } from '../quorate-error.ts';
import type { WritePlace, WriteSessions } from './write-sessions.ts';

/** For how long writes go without a session after the cluster has refused one. It may be upgraded at any time. */
export const sessionRetryMs = 5_000;

/** The part of the caller that is used here. */
export interface SessionCaller {
  /** Makes attempts of a call that needs no slot, until one succeeds. */
  callUnlimited<Response extends object>(call: PreparedCall<object, Response>): Promise<Response>;
  /** Throws `cancelled` or `client-closed` instead of `error` if the signal or `close` ended the call. */
  throwIfEnded(call: PreparedCall, error: QuorateError): void;
}

export type SessionOpenerParts = {
  readonly caller: SessionCaller;
  readonly endpoints: EndpointSet;
  readonly pauses: Pauses;
  readonly sessions: WriteSessions;
  readonly settings: Pick<Settings, 'clock' | 'requestMaxBytes'>;
};

/** Opens the client's session, once for all writes that wait for it. */
export class SessionOpener {
  readonly #parts: SessionOpenerParts;
  /** When to ask again servers that have no sessions: etcd, and clusters of version 1. Null unless they have refused. */
  #retryAtMs: number | null = null;
  /** Aborted when the attempt to open a session has ended. Null if there is none. */
  #opening: AbortController | null = null;
  /** The cluster that opened the last session. */
  #clusterId = 0n;

  constructor(parts: SessionOpenerParts) {
    this.#parts = parts;
  }

  /** False for a while after the cluster has refused a session. */
  get mayOpen(): boolean {
    return this.#retryAtMs === null || this.#parts.settings.clock.nowMs() >= this.#retryAtMs;
  }

  /** Opens a session, and gives the call its place there. Resolves to null if the servers have no sessions. */
  async enter(call: PreparedCall): Promise<WritePlace | null> {
    while (this.mayOpen) {
      if (this.#opening === null) await this.#open(call);
      else await this.#awaitOpening(call, this.#opening.signal);
      const place = this.#parts.sessions.next();
      if (place !== null) return place;
    }
    return null;
  }

  /**
   * Leaves the session if the last answer came from another cluster. That may be a backup restored with a release that
   * ignores sessions, where a retry would take effect twice.
   */
  noteAnswer(): void {
    const { clusterId } = this.#parts.endpoints.lastSeen;
    if (this.#clusterId === 0n || clusterId === this.#clusterId) return;
    this.#clusterId = 0n;
    this.#parts.sessions.leave();
  }

  async #awaitOpening(call: PreparedCall, opening: AbortSignal): Promise<void> {
    const { caller, endpoints, pauses, settings } = this.#parts;
    const ended = call.signal === undefined ? opening : AbortSignal.any([opening, call.signal]);
    await pauses.wait(call.deadlineMs - settings.clock.nowMs(), ended);
    const error = endpoints.waitedTooLong('no session could be opened in time');
    caller.throwIfEnded(call, error);
    if (opening.reason instanceof QuorateError) throw opening.reason;
    if (settings.clock.nowMs() >= call.deadlineMs) throw error;
  }

  async #open({ deadlineMs, signal }: PreparedCall): Promise<void> {
    const { caller, sessions, settings } = this.#parts;
    const { clock, requestMaxBytes } = settings;
    const method = sessionsService.methods.open;
    // It does no harm to open two: a session ends when it is idle.
    const call = { method, request: { idleMs: 0 }, kind: 'read', to: 'leader' } as const;
    const limit = { deadlineMs, timeoutMs: deadlineMs - clock.nowMs() };
    const opening = (this.#opening = new AbortController());
    try {
      const prepared = new PreparedCall(call, limit, signal, requestMaxBytes);
      const { header, session }: OpenSessionResponse = await caller.callUnlimited(prepared);
      this.#retryAtMs = null;
      this.#clusterId = header?.clusterId ?? 0n;
      sessions.opened(session);
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      // The writes that wait for this session fail, too.
      if (error.code === 'too-many-sessions') opening.abort(error);
      if (error.code !== 'unimplemented' && error.code !== 'cluster-version-too-low') throw error;
      this.#retryAtMs = clock.nowMs() + sessionRetryMs;
    } finally {
      opening.abort();
      this.#opening = null;
    }
  }
}
