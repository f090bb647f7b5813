import { toError } from '@quorate/protocol/realms';
import { AccessDenied } from '../self-admission/kubernetes-api.ts';
import type { PodStop } from '../self-admission/stateful-set.ts';
import type { SafetyCheck } from './stop-safety.ts';

/** An API server that starts refuses requests for a moment. */
const failuresMax = 5;
/** A shorter outage may be an election, or the restart of a container. */
const outageMaxMs = 20_000;

/** What a pod's `preStop` hook adds to the rule of `safe-to-stop`. docs/decisions/0035 has the reasons. */
export class StoppingPod {
  readonly #askKubernetes: () => Promise<PodStop>;
  readonly #nowMs: () => number;
  readonly #startMs: number;
  #outSinceMs: number | null = null;
  /** From the last answer of Kubernetes. Null before the first. */
  #graceMs: number | null = null;
  #failures = 0;
  #denials = 0;

  constructor(askKubernetes: () => Promise<PodStop>, nowMs: () => number = () => performance.now()) {
    this.#askKubernetes = askKubernetes;
    this.#nowMs = nowMs;
    this.#startMs = nowMs();
  }

  /** `lookWithout` judges the cluster as if those members had stopped. Rejects if the pod has lost its rights, as in an uninstall. */
  async look(lookWithout: (earlier: readonly string[]) => Promise<SafetyCheck>): Promise<SafetyCheck> {
    // An old order is not kept, because the earlier pods may have come back.
    let earlier: readonly string[] = [];
    try {
      const stop = await this.#askKubernetes();
      if (stop.kind === 'needless') return stop;
      earlier = stop.earlier;
      this.#graceMs = stop.graceMs;
      this.#failures = this.#denials = 0;
    } catch (error) {
      this.#failures += 1;
      this.#denials = error instanceof AccessDenied ? this.#denials + 1 : 0;
      if (this.#denials >= failuresMax) throw error;
      // After that, the members' answers decide alone.
      if (this.#failures < failuresMax) return { kind: 'wait', reason: toError(error).message };
    }
    if (this.#nowMs() - this.#startMs >= (this.#graceMs ?? Infinity))
      return { kind: 'needless', reason: 'the grace period of the StatefulSet is over' };
    const found = await lookWithout(earlier);
    this.#outSinceMs = found.isOut === true ? (this.#outSinceMs ?? this.#nowMs()) : null;
    if (this.#nowMs() - (this.#outSinceMs ?? Infinity) >= outageMaxMs)
      return { kind: 'needless', reason: `it has served nothing for ${outageMaxMs / 1_000} seconds` };
    // If Kubernetes has shown three pods or more, a missing voter is being replaced.
    return found.kind === 'never' && this.#graceMs !== null ? { ...found, kind: 'wait' } : found;
  }
}
