import type { Call } from '../call.ts';
import { ReplicaError } from '../replica-error.ts';
import { stagesOf } from '../timing/call-stages.ts';

/**
 * The requests that wait for the present leader. A leader that hangs refuses nothing, so without this they would wait
 * until their deadline while the next leader counts their leases down.
 */
export class LeaderWaits {
  readonly #running = new Set<AbortController>();

  /**
   * Runs `wait` with a call that is also cancelled when the leader changes, and rejects with `not-leader` then. Only for
   * requests that can be retried without harm.
   */
  async run<Answer>(call: Call, wait: (call: Call) => Promise<Answer>): Promise<Answer> {
    const { deadlineMs, signal, caller, author } = call;
    const controller = new AbortController();
    const cancel = (): void => controller.abort(null);
    if (signal?.aborted === true) cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    this.#running.add(controller);
    stagesOf(call)?.enter('replication');
    try {
      return await wait({ deadlineMs, signal: controller.signal, author, ...(caller && { caller }) });
    } catch (error) {
      const hasLeaderChanged = controller.signal.aborted && signal?.aborted !== true;
      throw hasLeaderChanged ? new ReplicaError('not-leader', 'the leader has changed') : error;
    } finally {
      this.#running.delete(controller);
      signal?.removeEventListener('abort', cancel);
    }
  }

  leaderChanged(): void {
    for (const controller of this.#running) controller.abort(null);
  }
}
