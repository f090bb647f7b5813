import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

/** Where Kubernetes puts the credentials of a pod. */
const credentialsDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';
const answerTimeoutMs = 5_000;

/** The part of the answer that is used here (`apps/v1`). */
type StatefulSetResource = {
  readonly metadata: { readonly deletionTimestamp?: string };
  readonly spec: { readonly replicas?: number; readonly ordinals?: { readonly start?: number } };
};

export type PodOptions = {
  /** It has `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Default: where Kubernetes puts them. */
  readonly credentialsDirectory?: string;
};

/** The StatefulSet that manages this pod, as the API of Kubernetes shows it. The pod needs the right to get it. */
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

  /** Null if there is no such StatefulSet any more. */
  async #read(): Promise<StatefulSetResource | null> {
    const { environment, credentialsDirectory: directory = credentialsDirectory } = this.#options;
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = environment;
    if (host === undefined) throw new Error('not running in a pod: KUBERNETES_SERVICE_HOST is not set');
    const [token, ca, namespace] = await Promise.all(
      ['token', 'ca.crt', 'namespace'].map(async (file) => readFile(join(directory, file), 'utf8')),
    );
    const path = `/apis/apps/v1/namespaces/${namespace?.trim()}/statefulsets/${this.#name}`;
    const headers = { authorization: `Bearer ${token?.trim()}`, accept: 'application/json' };
    const signal = AbortSignal.timeout(answerTimeoutMs);
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host, port: port ?? '443', path, ca, headers, signal }, resolve)
        .on('error', reject)
        .end();
    });
    const body = await text(answer);
    if (answer.statusCode === 404) return null;
    if (answer.statusCode === 200) return JSON.parse(body) as StatefulSetResource;
    throw new Error(`the API of Kubernetes answered ${answer.statusCode} to ${path}`);
  }
}
