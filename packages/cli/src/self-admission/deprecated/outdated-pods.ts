import { KubernetesApi, type PodOptions } from '../kubernetes-api.ts';

/** With the value `true`, this annotation of a StatefulSet asks the members to replace its outdated pods. */
const updateAnnotation = 'quorate-updates-pods';

/** A pod that is missing or terminating is neither ready nor outdated. */
export type PodState = {
  readonly name: string;
  readonly uid: string;
  readonly isReady: boolean;
  /** Whether it was made from another template than the present one. */
  readonly isOutdated: boolean;
};

export type PendingUpdate = {
  /** All pods that the StatefulSet should have, by ordinal. */
  readonly pods: readonly PodState[];
  /** How many of them have been ready for `minReadySeconds`. */
  readonly available: number;
};

/** The pods of a StatefulSet with the manifests of release 0.4.0, which grant the right to evict them. */
export class OutdatedPods {
  readonly #name: string;
  readonly #api: KubernetesApi;

  constructor(name: string, options: PodOptions) {
    this.#name = name;
    this.#api = new KubernetesApi(options);
  }

  /**
   * The pods, if the StatefulSet leaves their update to the members and some are outdated. Null otherwise, and while
   * Kubernetes still scales it or has not seen its last change. Rejects with an Error if Kubernetes does not tell.
   */
  async pendingUpdate(signal?: AbortSignal): Promise<PendingUpdate | null> {
    const found = await this.#api.statefulSet(this.#name, signal);
    if (found === null) return null;
    const { metadata, spec, status = {} } = found;
    const { replicas = 1, ordinals, updateStrategy } = spec;
    if (metadata.annotations?.[updateAnnotation] !== 'true' || updateStrategy?.type !== 'OnDelete')
      return null;
    if (status.observedGeneration !== metadata.generation) return null;
    if (status.replicas !== replicas || status.updatedReplicas === replicas) return null;
    const pods: PodState[] = [];
    for (let index = 0; index < replicas; index += 1) {
      const name = `${this.#name}-${(ordinals?.start ?? 0) + index}`;
      pods.push(await this.#readPod(name, status.updateRevision, signal));
    }
    return pods.some(({ isOutdated }) => isOutdated)
      ? { pods, available: status.availableReplicas ?? 0 }
      : null;
  }

  /** Has Kubernetes delete the pod. False if the disruption budget forbids that now, or if the pod was replaced meanwhile. */
  async evict({ name, uid }: PodState, signal?: AbortSignal): Promise<boolean> {
    const body = {
      ...{ apiVersion: 'policy/v1', kind: 'Eviction' },
      ...{ metadata: { name }, deleteOptions: { preconditions: { uid } } },
    };
    const resource = `/pods/${name}/eviction`;
    return (
      (await this.#api.send({ api: 'api/v1', resource, body, refusals: [404, 409, 429] }, signal)) !== null
    );
  }

  async #readPod(name: string, revision: string | undefined, signal?: AbortSignal): Promise<PodState> {
    const pod = await this.#api.pod(name, signal);
    if (pod === null || pod.metadata.deletionTimestamp !== undefined) {
      return { name, uid: '', isReady: false, isOutdated: false };
    }
    return {
      name,
      uid: pod.metadata.uid,
      isReady: pod.status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True',
      isOutdated: pod.metadata.labels?.['controller-revision-hash'] !== revision,
    };
  }
}
