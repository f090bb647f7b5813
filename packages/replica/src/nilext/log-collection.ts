import type { DurableWrite } from '@quorate/protocol';
import type { MemberId, Term } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import { Pauses } from '../pauses.ts';
import { type LogPosition, PeerCallError } from '../peers/peer-call.ts';
import { ReplicaError } from '../replica-error.ts';

/** The part of the driver that is used here. */
export type CollectionDriver = Pick<
  Driver,
  'memberId' | 'clock' | 'electionTimeoutMs' | 'callPeer' | 'wake' | 'fail'
> & {
  readonly core: Pick<Driver['core'], 'role' | 'term'>;
  readonly options: Pick<Driver['options'], 'tickMs'>;
};

/** Collects the durability logs of the other voters for a new leader, until it has the whole logs of a majority. */
export class LogCollection {
  readonly term: Term;
  readonly #driver: CollectionDriver;
  readonly #voters: readonly MemberId[];
  readonly #logs = new Map<MemberId, readonly DurableWrite[]>();
  readonly #needed: number;
  readonly #pauses: Pauses;
  readonly #asking: Promise<void>;

  constructor(driver: CollectionDriver, voters: readonly MemberId[]) {
    this.#driver = driver;
    this.term = driver.core.term;
    this.#voters = voters;
    this.#pauses = new Pauses(driver.clock);
    const peers = voters.filter((voter) => voter !== driver.memberId);
    const majority = Math.floor(voters.length / 2) + 1;
    // The leader's own log counts, unless the leader is no longer a voter.
    this.#needed = majority - (voters.length - peers.length);
    this.#asking = Promise.all(peers.map(async (peer) => this.#ask(peer))).then(
      () => undefined,
      (error: unknown) => driver.fail(error),
    );
  }

  /** The logs of the other voters. Null while there are too few. */
  get logs(): readonly (readonly DurableWrite[])[] | null {
    return this.#logs.size >= this.#needed ? [...this.#logs.values()] : null;
  }

  /** Whether these are the voters whose logs are collected. */
  isOf(voters: readonly MemberId[]): boolean {
    return voters.length === this.#voters.length && voters.every((voter) => this.#voters.includes(voter));
  }

  stop(): void {
    this.#pauses.stop();
  }

  /** Resolves when all calls to peers have ended. Call `stop` first. */
  async close(): Promise<void> {
    await this.#asking;
  }

  async #ask(peer: MemberId): Promise<void> {
    const { core, clock, electionTimeoutMs, options } = this.#driver;
    const log: DurableWrite[] = [];
    while (core.role === 'leader' && core.term === this.term && this.logs === null) {
      const call = { deadlineMs: clock.monotonicMs() + electionTimeoutMs };
      try {
        const request = { type: 'durability-log', term: this.term, ...positionAfter(log.at(-1)) } as const;
        const { writes, hasMore } = await this.#driver.callPeer(peer, request, call);
        log.push(...writes);
        if (hasMore) continue;
        this.#logs.set(peer, log);
        this.#driver.wake();
        return;
      } catch (error) {
        // The peer may be away, or not have heard of this leader yet.
        if (!(error instanceof PeerCallError || error instanceof ReplicaError)) throw error;
      }
      const isOver = await this.#pauses.pause(options.tickMs, { deadlineMs: Infinity }).then(
        () => false,
        () => true,
      );
      if (isOver) return;
    }
  }
}

/** The position after `last`, or the start of the log if there is no such write. */
function positionAfter(last: DurableWrite | undefined): LogPosition {
  const { session = 0n, sequence = 0 } = last?.write?.session ?? {};
  return { afterTimestamp: last?.timestamp ?? 0, afterSession: session, afterSequence: sequence };
}
