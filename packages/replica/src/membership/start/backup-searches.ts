import { adviceOf } from '@quorate/protocol/internal';
import { toError } from '@quorate/protocol/internal/realms';
import { sleep } from '../../pause.ts';
import type { Clock } from '../../ports.ts';
import type { BootstrapGuard } from './bootstrap-guard.ts';
import type { BackupSource } from './own-backup.ts';
import type { SearchFacts } from './start-facts.ts';

/**
 * The delay before a failed search is retried, as a multiple of `roundMs`. A starting member polls its peers in rounds,
 * and `roundMs` is the pause between two rounds.
 */
const retryRounds = 4;

/**
 * Searches the backup bucket and the backup folder for a backup while the member starts. The searches run in the
 * background. Each search continues until it has a result or `runStart` ends.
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
   * The wait is short because the caller has already asked the peers, and uses their answers after this call to decide
   * whether to bootstrap. After a longer wait, those answers would be outdated.
   */
  async begin(guard: BootstrapGuard | undefined): Promise<void> {
    this.#searches = [];
    if (guard === undefined) return;
    const answered = new AbortController();
    const searching = guard.sourcesAtStart().map(async (source) => this.#search(source, guard));
    void Promise.all(searching).then(() => answered.abort());
    await sleep(this.#clock, this.#roundMs, answered.signal);
  }

  /** Aborts the searches without waiting for them to end, because access to a folder may hang. */
  [Symbol.dispose](): void {
    this.#ended.abort();
  }

  /** Never rejects. */
  async #search({ option, source, search }: BackupSource, { options }: BootstrapGuard): Promise<void> {
    const { signal } = this.#ended;
    const beganMs = this.#clock.monotonicMs();
    const elapsedMs = (): number => this.#clock.monotonicMs() - beganMs;
    let answer: SearchFacts['answer'] = null;
    let failure: SearchFacts['failure'] = null;
    let heardMs = 0;
    let firstFailureMs: number | undefined;
    this.#searches?.push(() => ({
      option,
      source,
      answer,
      failure,
      elapsedMs: elapsedMs(),
      silentMs: elapsedMs() - heardMs,
    }));
    while (answer === null && !signal.aborted) {
      try {
        const initialMembers = await options.initialMembers();
        const backup = await search({ initialMembers, signal, answered: () => (heardMs = elapsedMs()) });
        answer =
          backup === null ? 'no-backup' : { ...backup, restoreStep: await options.restoreStep(backup) };
      } catch (error) {
        firstFailureMs ??= elapsedMs();
        failure = { reason: adviceOf(toError(error)), forMs: elapsedMs() - firstFailureMs };
        await sleep(this.#clock, retryRounds * this.#roundMs, signal);
      }
    }
  }
}
