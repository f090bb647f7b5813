import { thisMember } from '@quorate/kv';
import { type Clock, type Logger, type Replica, ReplicaError, type Timer } from '@quorate/replica';
import { isVoter } from '@quorate/raft';
import { StorageError } from '@quorate/storage';
import { markPublished } from './mark-published.ts';

export type PublicationOptions = {
  readonly member: Pick<Replica, 'propose' | 'linearize' | 'status'> & {
    readonly store: Pick<Replica['store'], 'memberAttributes'>;
    readonly clusterVersion: Pick<Replica['clusterVersion'], 'raiseBeforeServing'>;
    readonly directory: Pick<Replica['directory'], 'identity' | 'changeIdentity'>;
  };
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** The timeout of one attempt, in milliseconds. */
  readonly timeoutMs: number;
  /**
   * Called once, when the member is ready for clients: the cluster knows its attributes, and the member has the role
   * for which it was added. A member that was added as a voter is a learner first, and clients wait.
   */
  readonly ready: () => void;
  /**
   * Called once after a failure that may be permanent. After a disk failure the attempts go on, so `ready` may follow.
   */
  readonly failed?: () => void;
};

/** The least time between the starts of two attempts. An attempt itself waits for a leader, or for a snapshot. */
const retryMs = 500;
/** How often a member that has caught up checks whether it was promoted to voter. Its clients wait meanwhile. */
const promotionPollMs = 25;

/**
 * Publishes this member's name and client URLs through the log, so that every member gives the same answer to
 * MemberList. Retries until the command is applied, which is safe because the command is idempotent.
 */
export class Publication {
  readonly #options: PublicationOptions;
  readonly #stopping = new AbortController();
  #timer: Timer | null = null;
  #wake: (() => void) | null = null;
  #done: Promise<void> = Promise.resolve();

  constructor(options: PublicationOptions) {
    this.#options = options;
  }

  /** Called once. */
  start(): void {
    this.#done = this.#run();
  }

  /** Abandons a running attempt. Resolves when nothing runs any more. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#timer?.cancel();
    this.#wake?.();
    await this.#done;
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#options;
    let hasFailed = false;
    while (!this.#stopping.signal.aborted) {
      const nextAttemptMs = clock.monotonicMs() + retryMs;
      try {
        await this.#attempt();
        if (hasFailed)
          logger.info({ resolved: 'publication' }, 'has published the attributes of this member');
        await this.#promoted();
        if (!this.#stopping.signal.aborted) this.#options.ready();
        return;
      } catch (error) {
        if (error instanceof ReplicaError && error.code === 'stopped') return;
        if (error instanceof ReplicaError || (hasFailed && error instanceof StorageError)) {
          logger.debug({ err: error }, 'could not publish the attributes of this member yet');
        } else {
          logger.error(
            { err: error, standing: 'publication' },
            'could not publish the attributes of this member',
          );
          if (!hasFailed) this.#options.failed?.();
          // Retry only storage errors: a disk that is full or has failed may work again.
          if (!(error instanceof StorageError)) return;
          hasFailed = true;
        }
        await this.#pause(Math.max(0, nextAttemptMs - clock.monotonicMs()));
      }
    }
  }

  /** Publishes the attributes. If the cluster knows them already, it only confirms that the cluster answers. */
  async #attempt(): Promise<void> {
    const { member, name, clientUrls, clock, timeoutMs } = this.#options;
    const { memberId } = member.status();
    const call = { deadlineMs: clock.monotonicMs() + timeoutMs, signal: this.#stopping.signal };
    await member.clusterVersion.raiseBeforeServing(call);
    if (this.#isPublished()) {
      await member.linearize(call);
    } else {
      await markPublished(member.directory, member, call);
      const publishMember = { memberId, name, clientUrls: [...clientUrls] };
      await member.propose({ $case: 'publishMember', publishMember }, { ...call, author: thisMember });
    }
  }

  /** Waits until the member has the role for which it was added, or until it stops. */
  async #promoted(): Promise<void> {
    while (this.#isBecomingVoter()) {
      if (this.#stopping.signal.aborted) return;
      await this.#pause(promotionPollMs);
    }
  }

  #isBecomingVoter(): boolean {
    const { configuration, memberId } = this.#options.member.status();
    const own = configuration.addresses.find(({ id }) => id === memberId);
    return own?.becomesVoter === true && !isVoter(configuration, memberId);
  }

  #isPublished(): boolean {
    const { member, name, clientUrls } = this.#options;
    const published = member.store.memberAttributes().get(member.status().memberId);
    return published?.name === name && published.clientUrls.join(',') === clientUrls.join(',');
  }

  async #pause(ms: number): Promise<void> {
    if (this.#stopping.signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    this.#timer = this.#options.clock.setTimer(ms, resolve);
    await promise;
  }
}
