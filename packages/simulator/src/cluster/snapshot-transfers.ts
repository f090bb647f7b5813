import {
  type CompactionPolicy,
  defaultTransferLimits,
  type PeerEvents,
  type TransferLimits,
} from '@quorate/replica';
import { defaultCompactionPolicy } from '@quorate/replica/snapshot-options';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { ClusterPlan } from '../plan/plan.ts';

/** A transfer counts as running for this long after a request for a chunk. It exceeds every drawn timeout of a call. */
const runningMs = 5_000;
/** No deadline is extended once this time has passed since the first extension. 1 MB in the smallest chunks takes four minutes. */
const extensionsMaxMs = 600_000;

/**
 * The snapshot transfers of one cluster, as the checks of progress see them.
 *
 * Drawn plans have small chunks, short timeouts and almost no log tail, so that transfers are often interrupted and restarted. Such a
 * transfer can outlast any fixed deadline. So a deadline that passes during a transfer is extended, and the members continue from
 * their current state with a real member's log tail, and its timeouts for giving up a transfer. The chunks stay small. Otherwise most
 * snapshots would fit into one chunk, which would hide a bug in the later ones.
 */
export class SnapshotTransfers {
  /** All members share these two objects. A fetch that is running keeps its old `patienceMs`. */
  readonly limits: TransferLimits;
  readonly compaction: CompactionPolicy;
  readonly #plan: ClusterPlan;
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  #lastRequestUs = -Infinity;
  #firstExtensionUs: number | null = null;

  constructor(plan: ClusterPlan, kernel: Kernel, trace: Trace) {
    this.limits = { ...plan.transfer };
    this.compaction = { ...plan.compaction };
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
      const { patienceMs, leaseMs } = defaultTransferLimits;
      const { tailEntries, tailBytes } = defaultCompactionPolicy;
      Object.assign(this.limits, { patienceMs, leaseMs });
      Object.assign(this.compaction, { tailEntries, tailBytes });
      this.#trace.story(
        'cluster',
        "still transfers a snapshot at a deadline, and gets a real member's log tail",
      );
    }
    return nowUs - this.#firstExtensionUs < extensionsMaxMs * 1000;
  }
}
