import { setTimeout as sleep } from 'node:timers/promises';
import { toError } from '@quorate/protocol/internal/realms';
import type { Logger } from '@quorate/server';
import type { PendingUpdate, PodState, StatefulSet } from './stateful-set.ts';

export type PodUpdaterOptions = {
  readonly statefulSet: Pick<StatefulSet, 'pendingUpdate' | 'evict'>;
  readonly logger: Logger;
  /** The pause between two checks, in milliseconds. Default: 5,000. */
  readonly intervalMs?: number;
};

/**
 * Replaces the outdated pods of a StatefulSet, each only while all others are ready. Every member runs one. They need no
 * leader: they choose the same pod, and the disruption budget lets only one ready pod go. docs/decisions/0034 has the reasons.
 */
export class PodUpdater implements AsyncDisposable {
  readonly #options: PodUpdaterOptions;
  readonly #closed = new AbortController();
  #work: Promise<void> = Promise.resolve();
  #reported = '';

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
      const pod = nextPod(update);
      if (pod === undefined) this.#report('info', `the update of the pods waits for ${obstacleOf(update)}`);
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
