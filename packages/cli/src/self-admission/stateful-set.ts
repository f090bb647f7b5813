import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { clearTimeout, setTimeout } from 'node:timers';

/** Where Kubernetes puts the credentials of a pod. */
const credentialsDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';
const answerTimeoutMs = 5_000;

/** With the value `true`, this annotation of a StatefulSet asks the members to replace its outdated pods. */
const updateAnnotation = 'quorate-updates-pods';

/** The part of the answer that is used here (`apps/v1`). */
type StatefulSetResource = {
  readonly metadata: {
    readonly generation?: number;
    readonly deletionTimestamp?: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: {
    readonly replicas?: number;
    readonly ordinals?: { readonly start?: number };
    readonly updateStrategy?: { readonly type?: string };
  };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly updateRevision?: string;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly availableReplicas?: number;
  };
};

/** The part of a pod that is used here (`v1`). */
type PodResource = {
  readonly metadata: {
    readonly uid: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
};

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

type ApiRequest = {
  readonly api: 'api/v1' | 'apis/apps/v1';
  /** The path within the namespace of this pod. */
  readonly resource: string;
  /** With a body the request is a POST, otherwise a GET. */
  readonly body?: object;
  /** The statuses that mean null and no failure. */
  readonly refusals: readonly number[];
};

export type PodOptions = {
  /** It has `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Default: where Kubernetes puts them. */
  readonly credentialsDirectory?: string;
};

/** The StatefulSet that manages this pod, as the API of Kubernetes shows it. deploy/kubernetes/base/access.yaml has the rights. */
export class StatefulSet {
  readonly #name: string;
  readonly #options: PodOptions;

  constructor(name: string, options: PodOptions) {
    this.#name = name;
    this.#options = options;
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
    const found = await this.#read();
    if (found === null || found.metadata.deletionTimestamp !== undefined) return false;
    const { replicas = 1, ordinals } = found.spec;
    return replicas > 0 && ordinal >= (ordinals?.start ?? 0) + replicas;
  }

  /**
   * The pods, if the StatefulSet leaves their update to the members and some are outdated. Null otherwise, and while
   * Kubernetes still scales it or has not seen its last change. Rejects with an Error if Kubernetes does not tell.
   */
  async pendingUpdate(signal?: AbortSignal): Promise<PendingUpdate | null> {
    const found = await this.#read(signal);
    if (found === null) return null;
    const { metadata, spec, status = {} } = found;
    const { replicas = 1, ordinals, updateStrategy } = spec;
    if (metadata.annotations?.[updateAnnotation] !== 'true' || updateStrategy?.type !== 'OnDelete')
      return null;
    if (metadata.deletionTimestamp !== undefined || status.observedGeneration !== metadata.generation)
      return null;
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
    const resource = `pods/${name}/eviction`;
    return (await this.#send({ api: 'api/v1', resource, body, refusals: [404, 409, 429] }, signal)) !== null;
  }

  /** Null if there is no such StatefulSet any more. */
  async #read(signal?: AbortSignal): Promise<StatefulSetResource | null> {
    return this.#send(
      { api: 'apis/apps/v1', resource: `statefulsets/${this.#name}`, refusals: [404] },
      signal,
    );
  }

  async #readPod(name: string, revision: string | undefined, signal?: AbortSignal): Promise<PodState> {
    const pod = await this.#send<PodResource>(
      { api: 'api/v1', resource: `pods/${name}`, refusals: [404] },
      signal,
    );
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

  async #send<Answer>(
    { api, resource, body, refusals }: ApiRequest,
    stop?: AbortSignal,
  ): Promise<Answer | null> {
    const { environment, credentialsDirectory: directory = credentialsDirectory } = this.#options;
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = environment;
    if (host === undefined) throw new Error('not running in a pod: KUBERNETES_SERVICE_HOST is not set');
    const [token, ca, namespace] = await Promise.all(
      ['token', 'ca.crt', 'namespace'].map(async (file) => readFile(join(directory, file), 'utf8')),
    );
    const path = `/${api}/namespaces/${namespace?.trim()}/${resource}`;
    const method = body === undefined ? 'GET' : 'POST';
    const json = 'application/json';
    const headers = { authorization: `Bearer ${token?.trim()}`, accept: json, 'content-type': json };
    const sent = request({ host, port: port ?? '443', method, path, ca, headers, signal: stop });
    const timer = setTimeout(() => {
      sent.destroy(
        new Error(`the API of Kubernetes did not answer within ${answerTimeoutMs / 1_000} seconds`),
      );
    }, answerTimeoutMs);
    try {
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        sent.on('response', resolve).on('error', reject).end(JSON.stringify(body));
      });
      const content = await text(answer);
      const { statusCode = 0 } = answer;
      if (refusals.includes(statusCode)) return null;
      if (statusCode === 200 || statusCode === 201) return JSON.parse(content) as Answer;
      throw new Error(`the API of Kubernetes answered ${statusCode} to ${path}`);
    } finally {
      clearTimeout(timer);
    }
  }
}
