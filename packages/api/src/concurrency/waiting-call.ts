import { type Rights, StoreError } from '@quorate/kv';
import type { Author } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { ApiError } from '../errors/api-error.ts';
import type { CallContext } from '../calls/call-context.ts';
import { replicaFailure, toApiError } from '../errors/error-table.ts';
import type { Member } from '../member.ts';

export type WaitingParts = { readonly member: Member; readonly waitingCalls: WaitingCalls };

/**
 * Tracks all waiting calls, and ends them when the server stops or their users lose the permission. The calls do not
 * listen to the `stopping` signal themselves, because adding a listener takes time linear in the number of listeners: a
 * minute in total for 30,000 calls.
 */
export class WaitingCalls {
  readonly #member: Member;
  readonly #stopping: AbortSignal;
  readonly #waiting = new Set<WaitingCall>();

  constructor(member: Member, stopping: AbortSignal) {
    this.#member = member;
    this.#stopping = stopping;
    // Defer the check, because the state machine is in the middle of a command when it calls the listener.
    const unsubscribe = member.store.auth.onChange(
      () => void Promise.resolve().then(() => this.#endForbidden()),
    );
    const stop = (): void => {
      unsubscribe();
      for (const waiting of this.#waiting) waiting.end(replicaFailure('stopped'));
    };
    stopping.addEventListener('abort', stop, { once: true });
  }

  /** The caller must close the result when the call has ended. */
  begin(context: CallContext): WaitingCall {
    const waiting = new WaitingCall(this.#member, context, () => this.#waiting.delete(waiting));
    this.#waiting.add(waiting);
    if (this.#stopping.aborted) waiting.end(replicaFailure('stopped'));
    return waiting;
  }

  #endForbidden(): void {
    for (const waiting of this.#waiting) {
      try {
        waiting.checkPermission();
      } catch (error) {
        const refusal = toApiError(error);
        if (refusal === null) throw error;
        waiting.end(refusal);
      }
    }
  }
}

/**
 * A call that may last until the client's own deadline. `signal` is aborted when the client cancels it, at the
 * deadline, when the permission is revoked, or when the server stops. `failure` says which.
 */
export class WaitingCall {
  readonly signal: AbortSignal;
  readonly #controller = new AbortController();
  readonly #member: Member;
  readonly #context: CallContext;
  readonly #release: () => void;
  #reason: ApiError | null = null;
  #isPermitted: ((rights: Rights) => boolean) | null = null;

  constructor(member: Member, context: CallContext, closed: () => void) {
    this.#member = member;
    this.#context = context;
    this.signal = this.#controller.signal;
    const gone = (): void => this.end(replicaFailure('cancelled'));
    const late = (): void =>
      this.end(new ApiError('deadline-exceeded', 'context deadline exceeded', 'unknown'));
    const leftMs = context.clientDeadlineMs - member.clock.monotonicMs();
    const timer = leftMs === Infinity ? null : member.clock.setTimer(leftMs, late);
    context.signal.addEventListener('abort', gone);
    if (context.signal.aborted) gone();
    this.#release = () => {
      timer?.cancel();
      context.signal.removeEventListener('abort', gone);
      closed();
    };
  }

  /** The user who waits. */
  get author(): Author | undefined {
    return this.#context.author;
  }

  /** Why the wait has ended, or null while the call still waits. */
  get failure(): ApiError | null {
    return this.#reason;
  }

  /** Sets the permission that the user needs from now on. A change of users or roles that revokes it ends the wait. */
  requirePermission(isPermitted: (rights: Rights) => boolean): void {
    this.#isPermitted = isPermitted;
  }

  /** Throws `permission-denied` or `auth-revision-old` if the user does not have what is required. */
  checkPermission(): void {
    if (this.#isPermitted === null || this.#isPermitted(this.#member.store.auth.rightsOf(this.author)))
      return;
    throw new StoreError('permission-denied');
  }

  /** For a request to the replica that can be abandoned when the waiting is over. */
  call(): Call {
    return { ...this.uninterruptibleCall(), signal: this.signal };
  }

  /** For a request to the replica that must be completed, even if the client has gone. */
  uninterruptibleCall(): Call {
    const deadlineMs = this.#member.clock.monotonicMs() + this.#context.timeoutMaxMs;
    return { deadlineMs, author: this.author };
  }

  close(): void {
    this.#release();
  }

  end(reason: ApiError): void {
    this.#reason ??= reason;
    this.#controller.abort();
  }
}
