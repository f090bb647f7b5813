import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterMember, QuorateClient } from '@quorate/client';
import { sameUrl } from '@quorate/text';
import { codeOf, toError } from '@quorate/protocol/realms';
import { discardMemberData, type Logger, ownerOf } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import type { StatefulSet } from './stateful-set.ts';

export type SelfAdmissionOptions = {
  readonly configuration: Pick<ServerConfiguration, 'name' | 'dataDir' | 'initialAdvertisePeerUrls'>;
  /** A client of the cluster. */
  readonly client: Pick<QuorateClient, 'members' | 'addMember' | 'removeMember'>;
  readonly logger: Logger;
  /** The StatefulSet that says whether a stopping member goes for good. Null: it comes back. */
  readonly statefulSet: Pick<StatefulSet, 'ordinalOf' | 'isScaledDownPast'> | null;
  /** Aborted when the member is to stop. */
  readonly stopping: AbortSignal;
  /** The pause before the next attempt, in milliseconds. Default: 1,000. */
  readonly retryMs?: number;
  /** A member that cannot leave stops when its cluster has served nothing for so long. Default: five minutes. */
  readonly outageMaxMs?: number;
};

/** How often Kubernetes is asked whether the pod goes for good, before the member assumes that it comes back. */
const questionsMax = 5;

/**
 * A member that belongs to its cluster while its process runs: `initial-cluster-state` is `auto`. Without a cluster secret it is
 * added by the client API, and leaves when its pod goes for good. docs/decisions/0024 explains the rules.
 */
export class SelfAdmission {
  readonly #options: SelfAdmissionOptions;
  readonly #peerUrl: string;
  /** Aborted when the member has stopped for good. */
  readonly #ended = new AbortController();
  #hasLeft = false;

  constructor(options: SelfAdmissionOptions) {
    this.#options = options;
    this.#peerUrl = options.configuration.initialAdvertisePeerUrls[0] ?? '';
  }

  /** Waits for the end of the running member, and deletes its data if it has left. Rejects if it had to stop. */
  async attend(running: Promise<void>): Promise<void> {
    const { configuration, logger, stopping } = this.#options;
    try {
      await running;
    } catch (error) {
      // The member may learn of its removal before the client does.
      if (!stopping.aborted || codeOf(toError(error).cause) !== 'removed') throw error;
      this.#hasLeft = true;
    } finally {
      this.#ended.abort();
    }
    if (!this.#hasLeft) return;
    await discardMemberData(configuration.dataDir);
    logger.info({}, `the member has left the cluster: its old data in ${configuration.dataDir} was deleted`);
  }

  /** Removes the member from the cluster if its pod goes for good. Resolves when the member may stop. */
  async leaveIfFinal(): Promise<void> {
    if (!(await this.#isFinal())) return;
    const { client, logger, outageMaxMs = 300_000 } = this.#options;
    logger.info({}, 'the StatefulSet was scaled down: leaving the cluster');
    let servedMs = performance.now();
    await this.#persist('cannot leave the cluster yet', this.#ended.signal, async () => {
      if (performance.now() - servedMs > outageMaxMs) {
        logger.warn({}, 'stopping without leaving the cluster, which does not answer');
        return;
      }
      const members = await client.members();
      servedMs = performance.now();
      const id = await ownerOf(this.#options.configuration.dataDir);
      const own = id === null ? this.#findByUrl(members) : members.find((member) => member.id === id);
      // If these members do not know this one, it has left already, or they are of another cluster: keep the data.
      if (own === undefined || members.length === 1) return;
      await client.removeMember(own.id);
      this.#hasLeft = true;
    });
  }

  async #isFinal(): Promise<boolean> {
    const { statefulSet, configuration, logger, retryMs = 1_000 } = this.#options;
    const ordinal = statefulSet?.ordinalOf(configuration.name) ?? null;
    if (statefulSet === null || ordinal === null) return false;
    for (let count = 1; ; count += 1) {
      try {
        return await statefulSet.isScaledDownPast(ordinal);
      } catch (error) {
        const { message } = toError(error);
        if (count === questionsMax) {
          logger.warn(
            {},
            `stopping without leaving the cluster, because a scale-down could not be confirmed: ${message}`,
          );
          return false;
        }
      }
      await sleep(retryMs);
    }
  }

  /** Has the cluster add this member. It removes an earlier one at this address only if that is `replaces`. */
  async admit(replaces: bigint | null): Promise<void> {
    const { client } = this.#options;
    const own = this.#findByUrl(await client.members());
    if (own !== undefined && own.id !== replaces) {
      throw new Error(
        `it has member ${own.id.toString(16)} at ${this.#peerUrl}, which its peers do not confirm; if this lasts, check that the peer certificate is for that URL`,
      );
    }
    if (own !== undefined) await client.removeMember(own.id);
    await client.addMember([this.#peerUrl]);
  }

  #findByUrl(members: readonly ClusterMember[]): ClusterMember | undefined {
    return members.find(({ peerUrls }) => peerUrls.some((url) => sameUrl(url, this.#peerUrl)));
  }

  /** Retries `work` until it succeeds, or resolves with false when the signal is aborted. Reports each new reason. */
  async #persist(problem: string, signal: AbortSignal, work: () => Promise<void>): Promise<boolean> {
    const { logger, retryMs = 1_000 } = this.#options;
    let reported = '';
    for (;;) {
      try {
        await work();
        return true;
      } catch (error) {
        if (signal.aborted) return false;
        const { message } = toError(error);
        if (message !== reported) logger.warn({}, `${problem}, will keep trying: ${message}`);
        reported = message;
      }
      await sleep(retryMs);
    }
  }
}
