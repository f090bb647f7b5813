import { AsyncLocalStorage } from 'node:async_hooks';
import { clearInterval, setInterval } from 'node:timers';
import {
  grpcStatus,
  type LeaderFunction,
  QuorateError,
  type TransportFailure,
  type UnaryResult,
} from '@quorate/client';
import { messageOf } from '@quorate/protocol/realms';
import type { Trouble } from './member-trouble.ts';

const checkIntervalMs = 100;
/** The member must be unable to serve at this many checks in a row, so that a connection that is made again costs no handover. */
const checksWithoutMajority = 10;
/** Members that hang keep their connections. That looks like an election, which gets more time. */
const checksWithoutLeader = 20;

type Member = { readonly name: string; trouble(): Trouble | null };
type OnError = (error: unknown) => unknown;

/** The cutoff of the candidacy whose function has started the present code. */
export const cutoffs = new AsyncLocalStorage<MajorityCutoff>();

/**
 * Keeps `close()` of one candidacy or registration from waiting for a cluster whose majority the member cannot reach. The
 * leader's function is still awaited, but its calls give up. The deletion of the key goes on until the client is closed.
 */
export class MajorityCutoff {
  readonly #member: Member;
  readonly #onError: OnError;
  /** For each request of the function that is under way, a function that gives it up. */
  readonly #requests = new Set<() => void>();
  #isCutOff = false;
  #isWorking = false;
  #isReported = false;

  constructor(member: Member, onError: OnError | undefined) {
    this.#member = member;
    this.#onError = onError ?? ((error) => process.emitWarning(messageOf(error)));
  }

  /** Marks the calls of the leader's function. What is no function is left for the client to refuse. */
  track(work: LeaderFunction): LeaderFunction {
    if (typeof work !== 'function') return work;
    return async (term) => {
      this.#isWorking = true;
      try {
        return await cutoffs.run(this, work, term);
      } finally {
        this.#isWorking = false;
      }
    };
  }

  /** Gives the handle a `close` with the cutoff. */
  limitClose<Handle extends { close(): Promise<void> }>(handle: Handle): Handle {
    const close = handle.close.bind(handle);
    const value = async (...surplus: []): Promise<void> => this.#awaitClose(close(...surplus));
    return Object.defineProperty(handle, 'close', { value, writable: true, configurable: true });
  }

  /** After the cutoff, a request that waits or finds the cluster unavailable fails, and is not retried. */
  async limitRequest(request: Promise<UnaryResult>): Promise<UnaryResult> {
    const { promise, resolve, reject } = Promise.withResolvers<UnaryResult>();
    const giveUp = (): void => resolve({ ok: false, failure: givenUp('unknown') });
    this.#requests.add(giveUp);
    request.then(resolve, reject);
    try {
      const result = await promise;
      if (result.ok || !this.#isCutOff || result.failure.grpcCode !== grpcStatus.unavailable) return result;
      return { ok: false, failure: givenUp(result.failure.statedOutcome ?? 'unknown') };
    } finally {
      this.#requests.delete(giveUp);
    }
  }

  async #awaitClose(closing: Promise<void>): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    closing.then(resolve, reject);
    let checks = 0;
    const timer = setInterval(() => {
      const trouble = this.#member.trouble();
      checks = trouble === null ? 0 : checks + 1;
      this.#isCutOff =
        checks >= (trouble?.lacksMajority === true ? checksWithoutMajority : checksWithoutLeader);
      if (trouble === null || !this.#isCutOff) return;
      if (this.#isWorking) {
        for (const giveUp of this.#requests) giveUp();
      } else {
        this.#report(trouble);
        resolve();
      }
    }, checkIntervalMs);
    try {
      await promise;
    } finally {
      clearInterval(timer);
      this.#isCutOff = false;
    }
  }

  #report({ cause }: Trouble): void {
    if (this.#isReported) return;
    this.#isReported = true;
    const message = `close() did not wait for the deletion of its key, because member ${this.#member.name} ${cause}`;
    const hint = 'The key ends with its lease when a majority runs again.';
    const error = new QuorateError('unknown-outcome', message, { outcome: 'unknown', hint });
    Promise.resolve(error)
      .then(this.#onError)
      .catch((thrown: unknown) => process.emitWarning(`onError has thrown: ${messageOf(thrown)}`));
  }
}

function givenUp(statedOutcome: 'none' | 'unknown'): TransportFailure {
  const details = 'the candidacy was closed while the member had no majority';
  return { grpcCode: grpcStatus.cancelled, details, isStated: true, statedOutcome, neverSent: false };
}
