import { useEffect, useState } from 'preact/hooks';
import { ApiError, permissionDenied } from './api-error.ts';

/**
 * The latest value, and why it is out of date if the last attempt failed. Both are null until the first answer.
 * A value that the user may no longer read is dropped.
 */
export type Polled<Value> = { readonly value: Value | null; readonly error: Error | null };

const retryMs = 5_000;

/**
 * Loads a value now and again `intervalMs` after each answer, while the page is visible; with null, only once. After a
 * transient failure, it waits at most `retryMs`. Loads anew at once if one of `inputs` changes, which are the values that
 * `load` uses.
 */
export function usePolled<Value>(
  load: (signal: AbortSignal) => Promise<Value>,
  intervalMs: number | (() => number) | null,
  inputs: readonly unknown[] = [],
): Polled<Value> {
  const [polled, setPolled] = useState<Polled<Value>>({ value: null, error: null });
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const poll = async (): Promise<void> => {
      while (!signal.aborted) {
        let pauseMs = Infinity;
        try {
          const value = await load(signal);
          if (!signal.aborted) setPolled({ value, error: null });
        } catch (error) {
          const isDenied = error instanceof ApiError && error.code === permissionDenied;
          if (!signal.aborted)
            setPolled(({ value }) => ({ value: isDenied ? null : value, error: error as Error }));
          if (error instanceof ApiError && error.isTransient) pauseMs = retryMs;
        }
        pauseMs = Math.min(
          pauseMs,
          typeof intervalMs === 'function' ? intervalMs() : (intervalMs ?? Infinity),
        );
        if (pauseMs === Infinity) return;
        await passed(pauseMs, signal);
        await visible(signal);
      }
    };
    void poll();
    return () => controller.abort();
  }, inputs);
  return polled;
}

/** Resolves after the time, or when the signal is aborted. */
export async function passed(timeMs: number, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const finish = (): void => resolve();
  const timer = setTimeout(finish, timeMs);
  signal.addEventListener('abort', finish);
  await promise;
  clearTimeout(timer);
  signal.removeEventListener('abort', finish);
}

/** Resolves when the browser shows the page, or the signal is aborted. */
async function visible(signal: AbortSignal): Promise<void> {
  if (!document.hidden || signal.aborted) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  const finish = (): void => resolve();
  document.addEventListener('visibilitychange', finish);
  signal.addEventListener('abort', finish);
  await promise;
  document.removeEventListener('visibilitychange', finish);
  signal.removeEventListener('abort', finish);
}
