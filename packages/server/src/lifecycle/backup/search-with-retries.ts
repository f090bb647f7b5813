import { advice, adviceOf, setting, type Wording } from '@quorate/protocol/internal';
import { toError } from '@quorate/protocol/internal/realms';
import type { Clock, Timer } from '@quorate/replica';
import { pause } from '../joining/ask-member.ts';
import type { OwnBackup, Search } from './own-backup.ts';

export type PatientSearchOptions = {
  /** The bucket or the folder, for messages. */
  readonly source: string;
  /** Whether it never gives up. */
  readonly waitsForAnswer: boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Gets the reason when the search fails or takes long. */
  readonly report: (reason: Wording) => void;
};

/** Times are in milliseconds. */
const limits = { patienceMs: 20_000, retryMs: 2_000, reportAfterMs: 3_000 } as const;

/**
 * Retries a search until it has a result. It waits for a source that answers, however long the whole search takes. It rejects if
 * the source is silent for 20 s, or still fails 20 s after its first failure. It resolves to null when the signal is aborted.
 */
export async function searchWithRetries(
  search: (progress: Pick<Search, 'signal' | 'answered'>) => Promise<OwnBackup | null>,
  { source, waitsForAnswer, clock, signal, report }: PatientSearchOptions,
): Promise<OwnBackup | null> {
  if (signal.aborted) return null;
  const { patienceMs, retryMs, reportAfterMs } = limits;
  const ended = new AbortController();
  // A folder may hang, and then does not heed the signal.
  const { promise, resolve, reject } = Promise.withResolvers<OwnBackup | null>();
  signal.addEventListener('abort', () => resolve(null), { signal: ended.signal });
  let failure: { readonly error: Error; readonly sinceMs: number } | null = null;
  let silence: Timer | undefined;
  const giveUp = (): void => reject(failure?.error ?? new Error(`no answer in ${patienceMs / 1000} s`));
  const answered = (): void => {
    silence?.cancel();
    if (!waitsForAnswer && !ended.signal.aborted) silence = clock.setTimer(patienceMs, giveUp);
  };
  const limit = waitsForAnswer
    ? advice`until it has answered, because of ${setting('wait-for-backup')}`
    : `unless it fails or is silent for ${patienceMs / 1000} s`;
  const waiting = advice`must see whether ${source} has a backup of this cluster, and waits ${limit}`;
  const slow = clock.setTimer(reportAfterMs, () => {
    if (failure === null) report(waiting);
  });
  const repeat = async (): Promise<OwnBackup | null> => {
    while (!ended.signal.aborted) {
      try {
        return await search({ signal: ended.signal, answered });
      } catch (error) {
        ended.signal.throwIfAborted();
        failure = { error: toError(error), sinceMs: failure?.sinceMs ?? clock.monotonicMs() };
        if (!waitsForAnswer && clock.monotonicMs() - failure.sinceMs >= patienceMs) throw error;
        report(advice`${waiting}: ${adviceOf(failure.error)}`);
      }
      await pause(clock, retryMs, ended.signal);
    }
    return null;
  };
  answered();
  repeat().then(resolve, reject);
  try {
    return await promise;
  } finally {
    ended.abort();
    silence?.cancel();
    slow.cancel();
  }
}
