import { adviceOf, type Wording } from '@quorate/text';
import { toError } from '@quorate/protocol/realms';
import { sleep } from '../../pause.ts';
import type { Clock } from '../../ports.ts';
import type { BackupQuery, BackupSource, OwnBackup } from './own-backup.ts';
import type { SearchFacts } from './start-facts.ts';

/**
 * The delay before a failed search is retried, as a multiple of `roundMs`. A starting member polls its peers in rounds,
 * and `roundMs` is the pause between two rounds.
 */
const retryRounds = 4;

/** Where to search, and for what. */
export type SearchPlan = {
  readonly sources: readonly BackupSource[];
  /** Asynchronous, because the initial members may have to be found by DNS. */
  query(): Promise<Omit<BackupQuery, 'signal'>>;
  /** Returns the instruction that tells the operator how to restore `backup` for this member. */
  restoreStep(backup: OwnBackup): Promise<Wording>;
};

/**
 * Searches the backup bucket and the backup folder for a backup while the member starts. The searches run in the
 * background. Each search continues until it has a result or this object is disposed.
 */
export class BackupSearches implements Disposable {
  readonly #clock: Clock;
  readonly #roundMs: number;
  readonly #ended = new AbortController();
  #searches: (() => SearchFacts)[] | null = null;

  constructor(clock: Clock, roundMs: number) {
    this.#clock = clock;
    this.#roundMs = roundMs;
  }

  get facts(): readonly SearchFacts[] | null {
    return this.#searches?.map((factsOf) => factsOf()) ?? null;
  }

  /**
   * Starts the searches, and waits at most `roundMs` for their results. Unfinished searches continue in the background.
   *
   * The wait is short because `runStart` has already asked the peers, and uses their answers after this call to decide
   * whether to bootstrap. After a longer wait, those answers would be outdated.
   */
  async begin(plan: SearchPlan | undefined): Promise<void> {
    this.#searches = [];
    if (plan === undefined) return;
    const answered = new AbortController();
    const searching = plan.sources.map(async (source) => this.#search(source, plan));
    void Promise.all(searching).then(() => answered.abort());
    await sleep(this.#clock, this.#roundMs, answered.signal);
  }

  /** Aborts the searches without waiting for them to end, because access to a folder may hang. */
  [Symbol.dispose](): void {
    this.#ended.abort();
  }

  /** Never rejects. */
  async #search({ option, source, search }: BackupSource, plan: SearchPlan): Promise<void> {
    const { signal } = this.#ended;
    const beganMs = this.#clock.monotonicMs();
    let answer: SearchFacts['answer'] = null;
    let failure: SearchFacts['failure'] = null;
    this.#searches?.push(() => ({
      option,
      source,
      answer,
      failure,
      elapsedMs: this.#clock.monotonicMs() - beganMs,
    }));
    while (answer === null && !signal.aborted) {
      try {
        const backup = await search({ ...(await plan.query()), signal });
        answer = backup === null ? 'no-backup' : { ...backup, restoreStep: await plan.restoreStep(backup) };
      } catch (error) {
        failure = adviceOf(toError(error));
        await sleep(this.#clock, retryRounds * this.#roundMs, signal);
      }
    }
  }
}
