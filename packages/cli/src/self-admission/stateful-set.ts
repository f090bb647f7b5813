import { KubernetesApi, type PodOptions, type PodResource } from './kubernetes-api.ts';

/** What Kubernetes knows about the stop of a pod. */
export type PodStop =
  /** Waiting would keep no majority. */
  | { readonly kind: 'needless'; readonly reason: string }
  | {
      readonly kind: 'ordered';
      /** The other pods that are gone, or stop before this one. */
      readonly earlier: readonly string[];
      /** The grace period of the present template, which may be shorter than that of the pod. */
      readonly graceMs: number;
    };

/** The StatefulSet that manages this pod, as the API of Kubernetes shows it. deploy/kubernetes/base/access.yaml has the rights. */
export class StatefulSet {
  readonly #name: string;
  readonly #api: KubernetesApi;

  constructor(name: string, options: PodOptions) {
    this.#name = name;
    this.#api = new KubernetesApi(options);
  }

  /** The number at the end of a pod's name, or null if the pod cannot belong to this StatefulSet. */
  ordinalOf(pod: string): number | null {
    const ordinal = pod.startsWith(`${this.#name}-`) ? pod.slice(this.#name.length + 1) : '';
    return /^\d+$/.test(ordinal) ? Number(ordinal) : null;
  }

  /**
   * Whether the pod with this ordinal goes for good, because the StatefulSet was scaled down. If it was scaled to 0 or
   * deleted, its pods may come back with their volumes, so they do not go for good. Rejects with an Error if Kubernetes
   * does not tell.
   */
  async isScaledDownPast(ordinal: number): Promise<boolean> {
    const found = await this.#api.statefulSet(this.#name);
    if (found === null) return false;
    const { replicas = 1, ordinals } = found.spec;
    return replicas > 0 && ordinal >= (ordinals?.start ?? 0) + replicas;
  }

  /**
   * Pods stop in the order in which they were deleted, and those of one second from the highest ordinal down. So the answer is
   * final from one second after the deletion of `pod`. Rejects with an Error if Kubernetes does not tell.
   */
  async stopOf(pod: string): Promise<PodStop> {
    const needless = (reason: string): PodStop => ({ kind: 'needless', reason });
    const found = await this.#api.statefulSet(this.#name);
    if (found === null) return needless(`the StatefulSet ${this.#name} is deleted`);
    const { replicas = 1, ordinals, template } = found.spec;
    const names = Array.from(
      { length: replicas },
      (_, index) => `${this.#name}-${(ordinals?.start ?? 0) + index}`,
    );
    const own = names.indexOf(pod);
    if (own < 0) return needless(`the StatefulSet was scaled to ${replicas}`);
    if (replicas < 3) return needless('fewer than three pods have no majority without it');
    // Kubernetes deletes the pods of a namespace before its other objects.
    if (await this.#api.isNamespaceDeleted()) return needless('the namespace is deleted');
    const deletedMs = await Promise.all(names.map(async (name) => deletedMsOf(await this.#api.pod(name))));
    const ownMs = deletedMs[own] ?? Infinity;
    const earlier = names.filter((_, index) => {
      const otherMs = deletedMs[index] ?? Infinity;
      return otherMs < ownMs || (otherMs === ownMs && ownMs < Infinity && index > own);
    });
    return {
      kind: 'ordered',
      earlier,
      graceMs: 1_000 * (template?.spec?.terminationGracePeriodSeconds ?? Infinity),
    };
  }
}

/** When the pod was told to stop. Infinity if it was not. */
function deletedMsOf(pod: PodResource | null): number {
  if (pod === null) return -Infinity;
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
  return deletionTimestamp === undefined
    ? Infinity
    : Date.parse(deletionTimestamp) - 1_000 * deletionGracePeriodSeconds;
}
