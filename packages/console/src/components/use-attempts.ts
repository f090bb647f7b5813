import { useState } from 'preact/hooks';

/** Runs work that may fail, one at a time, and keeps the latest error. The failure of aborted work is no error. */
export function useAttempts() {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error | null>(null);
  const attempt = async (work: () => Promise<void> | void, signal?: AbortSignal): Promise<void> => {
    setBusy(true);
    setError(null);
    try {
      await work();
    } catch (failure) {
      if (signal?.aborted !== true) setError(failure as Error);
    }
    setBusy(false);
  };
  return { isBusy, error, attempt, forgetError: () => setError(null) };
}
