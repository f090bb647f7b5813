import { defaultTransferLimits, type PeerEvents, type TransferLimits } from '@quorate/replica';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { ClusterPlan } from '../plan/plan.ts';

/** A transfer counts as running for this long after a request for a chunk. It exceeds a plan's call timeout plus its retry of an offer. */
const runningMs = 5_000;
/** Deadlines are extended for at most this long. A transfer keeps its chunk size, so 1 MB of ballast can take four minutes. */
const extensionsMaxMs = 300_000;

/**
 * The snapshot transfers of one cluster, as the checks of progress see them.
 *
 * Drawn plans have chunks of a few hundred bytes and timeouts of a few hundred milliseconds, so that faults often interrupt a
 * transfer. With such limits, a transfer can outlast any fixed deadline although nothing is stuck. So a deadline that passes during a
 * transfer is extended, and the members continue from their current state with the limits of a real member.
 */
export class SnapshotTransfers {
  /** All members share this object, and read it whenever they use a limit. */
  readonly limits: TransferLimits;
  readonly #plan: ClusterPlan;
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  #lastRequestUs = -Infinity;
  #firstExtensionUs: number | null = null;

  constructor(plan: ClusterPlan, kernel: Kernel, trace: Trace) {
    this.limits = { ...plan.transfer };
    this.#plan = plan;
    this.#kernel = kernel;
    this.#trace = trace;
  }

  /** Whether a deadline has been extended. */
  get wasSlow(): boolean {
    return this.#firstExtensionUs !== null;
  }

  /** Wraps the handlers of a member's peer transport, to note each request for a chunk. */
  observe(events: PeerEvents): PeerEvents {
    return {
      ...events,
      asked: (from, request) => {
        if (request.type === 'snapshot-read') this.#lastRequestUs = this.#kernel.nowUs;
        return events.asked(from, request);
      },
    };
  }

  /** Called when a deadline for progress has passed. Returns whether the checker must wait for another period instead of failing. */
  extendDeadline(): boolean {
    const { nowUs } = this.#kernel;
    if (this.#plan.waitsForTransfers !== true || nowUs - this.#lastRequestUs > runningMs * 1000) return false;
    if (this.#firstExtensionUs === null) {
      this.#firstExtensionUs = nowUs;
      Object.assign(this.limits, defaultTransferLimits);
      this.#trace.story(
        'cluster',
        'still transfers a snapshot at a deadline, and gets the default transfer limits',
      );
    }
    return nowUs - this.#firstExtensionUs < extensionsMaxMs * 1000;
  }
}
