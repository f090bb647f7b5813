import { setTimeout as sleep } from 'node:timers/promises';
import { toError } from '@quorate/protocol/internal/realms';
import type { Logger } from '@quorate/server';
import type { OutdatedPods, PendingUpdate, PodState } from './outdated-pods.ts';

const deprecation =
  'updates of the pods by the members are deprecated: apply the manifests of this release, which use RollingUpdate';

export type PodUpdaterOptions = {
  readonly statefulSet: Pick<OutdatedPods, 'pendingUpdate' | 'evict'>;
  /** Why it is not yet safe to stop the member of this pod, or null. */
  readonly dangerOf: (pod: string, signal: AbortSignal) => Promise<string | null>;
  readonly logger: Logger;
  /** The pause between two checks, in milliseconds. Default: 5,000. */
  readonly intervalMs?: number;
};

/**
 * Deprecated: it serves only the manifests of release 0.4.0, whose strategy is `OnDelete`.
 *
 * Replaces the outdated pods of a StatefulSet, each only while all others are ready and its member can stop. Every member runs
 * one. They need no leader: they choose the same pod, and the disruption budget lets only one ready pod go.
 */
export class PodUpdater implements AsyncDisposable {
  readonly #options: PodUpdaterOptions;
  readonly #closed = new AbortController();
  #work: Promise<void> = Promise.resolve();
  #reported = '';
  #hasWarned = false;

  constructor(options: PodUpdaterOptions) {
    this.#options = options;
  }

  /** Checks at intervals, until it is disposed of. */
  start(): void {
    this.#work = this.#run();
  }

  /** Evicts at most one pod. It never rejects: a failure is logged, and the next check tries again. */
  async check(): Promise<void> {
    const { statefulSet } = this.#options;
    const { signal } = this.#closed;
    try {
      const update = await statefulSet.pendingUpdate(signal);
      if (update === null) {
        this.#reported = '';
        return;
      }
      if (!this.#hasWarned) this.#options.logger.warn({}, deprecation);
      this.#hasWarned = true;
      const pod = nextPod(update);
      const danger = pod === undefined ? null : await this.#dangerOf(pod);
      if (pod === undefined) this.#report('info', `the update of the pods waits for ${obstacleOf(update)}`);
      else if (danger !== null) this.#report('info', `the update waits to stop ${pod.name}: ${danger}`);
      else if (await statefulSet.evict(pod, signal)) this.#report('info', `evicted ${pod.name} to update it`);
      else this.#report('info', `Kubernetes does not allow the eviction of ${pod.name} yet`);
    } catch (error) {
      if (signal.aborted) return;
      this.#report(
        'warn',
        `cannot look after updates of the pods, will keep trying: ${toError(error).message}`,
      );
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort();
    await this.#work;
  }

  async #run(): Promise<void> {
    const { signal } = this.#closed;
    for (;;) {
      // The pause rejects only when it is aborted.
      const isDue = await sleep(this.#options.intervalMs ?? 5_000, true, { signal }).catch(() => false);
      if (!isDue) return;
      await this.check();
    }
  }

  /** A pod may have no member, or this one no right to ask. Readiness then decides alone, so that the update goes on. */
  async #dangerOf({ name }: PodState): Promise<string | null> {
    const { signal } = this.#closed;
    try {
      return await this.#options.dangerOf(name, signal);
    } catch (error) {
      signal.throwIfAborted();
      this.#report('warn', `cannot ask whether ${name} is safe to stop: ${toError(error).message}`);
      return null;
    }
  }

  #report(level: 'info' | 'warn', message: string): void {
    if (message !== this.#reported) this.#options.logger[level]({}, message);
    this.#reported = message;
  }
}

/**
 * The outdated pod whose loss leaves all others ready. So a pod that is not ready goes first, which takes back a bad image.
 * If all are ready, it is the one with the highest ordinal, as in a rolling update of Kubernetes.
 */
function nextPod({ pods, available }: PendingUpdate): PodState | undefined {
  return pods.findLast(
    (pod) =>
      pod.isOutdated &&
      pods.every((other) => other === pod || other.isReady) &&
      available >= pods.length - (pod.isReady ? 0 : 1),
  );
}

function obstacleOf({ pods }: PendingUpdate): string {
  const names = pods.filter(({ isReady }) => !isReady).map(({ name }) => name);
  return names.length === 0 ? 'all pods to be available' : `${names.join(' and ')} to be ready`;
}
