import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { clearTimeout, setTimeout } from 'node:timers';

/** Where Kubernetes puts the credentials of a pod. */
const credentialsDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';
const answerTimeoutMs = 5_000;

/** The part of the answer that is used here (`apps/v1`). */
export type StatefulSetResource = {
  readonly metadata: {
    readonly deletionTimestamp?: string;
  };
  readonly spec: {
    readonly replicas?: number;
    readonly ordinals?: { readonly start?: number };
    readonly template?: { readonly spec?: { readonly terminationGracePeriodSeconds?: number } };
  };
};

/** The part of a pod that is used here (`v1`). */
export type PodResource = {
  readonly metadata: {
    /** When the grace period ends, in whole seconds. */
    readonly deletionTimestamp?: string;
    readonly deletionGracePeriodSeconds?: number;
  };
};

type ApiRequest = {
  readonly api: 'api/v1' | 'apis/apps/v1';
  /** The path within the namespace of this pod. */
  readonly resource: string;
  /** The statuses that mean null and no failure. */
  readonly refusals: readonly number[];
};

export type PodOptions = {
  /** It has `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Default: where Kubernetes puts them. */
  readonly credentialsDirectory?: string;
};

/** Kubernetes has answered that the account of this pod does not exist, or lacks a right. */
export class AccessDenied extends Error {}

/** The API of Kubernetes, for the namespace of this pod. Each method rejects with an Error if Kubernetes does not tell. */
export class KubernetesApi {
  readonly #options: PodOptions;

  constructor(options: PodOptions) {
    this.#options = options;
  }

  /** Null if there is none, or if it is being deleted. */
  async statefulSet(name: string): Promise<StatefulSetResource | null> {
    const found = await this.#send<StatefulSetResource>({
      api: 'apis/apps/v1',
      resource: `/statefulsets/${name}`,
      refusals: [404],
    });
    return found?.metadata.deletionTimestamp === undefined ? found : null;
  }

  /** Null if there is none. */
  async pod(name: string): Promise<PodResource | null> {
    return this.#send({ api: 'api/v1', resource: `/pods/${name}`, refusals: [404] });
  }

  async isNamespaceDeleted(): Promise<boolean> {
    const found = await this.#send<Pick<PodResource, 'metadata'>>({
      api: 'api/v1',
      resource: '',
      refusals: [],
    });
    return found?.metadata.deletionTimestamp !== undefined;
  }

  async #send<Answer>({ api, resource, refusals }: ApiRequest): Promise<Answer | null> {
    const { environment, credentialsDirectory: directory = credentialsDirectory } = this.#options;
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = environment;
    if (host === undefined) throw new Error('not running in a pod: KUBERNETES_SERVICE_HOST is not set');
    const [token, ca, namespace] = await Promise.all(
      ['token', 'ca.crt', 'namespace'].map(async (file) => readFile(join(directory, file), 'utf8')),
    );
    const path = `/${api}/namespaces/${namespace?.trim()}${resource}`;
    const headers = { authorization: `Bearer ${token?.trim()}`, accept: 'application/json' };
    const sent = request({ host, port: port ?? '443', path, ca, headers });
    const timer = setTimeout(() => {
      sent.destroy(
        new Error(`the API of Kubernetes did not answer within ${answerTimeoutMs / 1_000} seconds`),
      );
    }, answerTimeoutMs);
    try {
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        sent.on('response', resolve).on('error', reject).end();
      });
      const content = await text(answer);
      const { statusCode = 0 } = answer;
      if (refusals.includes(statusCode)) return null;
      if (statusCode === 200) return JSON.parse(content) as Answer;
      const message = `the API of Kubernetes answered ${statusCode} to ${path}`;
      // A kubelet does not renew the token of a terminating pod, so this refusal says nothing about the pod's rights.
      if (statusCode === 401 && hasExpired(token ?? '', answer))
        throw new Error(`${message}: the token of this pod has expired`);
      throw statusCode === 401 || statusCode === 403 ? new AccessDenied(message) : new Error(message);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Whether the claim `exp` of a JSON Web Token has passed (RFC 7519, section 4.1.4), by the clock of the server that has refused it. */
function hasExpired(token: string, { headers }: IncomingMessage): boolean {
  try {
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as {
      readonly exp?: unknown;
    };
    return typeof exp === 'number' && 1_000 * exp <= (Date.parse(headers.date ?? '') || Date.now());
  } catch {
    // A token of another format names no expiry.
    return false;
  }
}
