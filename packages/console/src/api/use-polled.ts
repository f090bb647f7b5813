import { useEffect, useState } from 'preact/hooks';
import { ApiError, permissionDenied } from './api-error.ts';

/**
 * The latest value, and why it is out of date if the last attempt failed. Both are null until the first answer.
 * A value that the user may no longer read is dropped.
 */
export type Polled<Value> = { readonly value: Value | null; readonly error: Error | null };

const retryMs = 2_000;

/**
 * Loads a value now and again `intervalMs` after each answer, while the page is visible; with null, only after a
 * transient failure. Loads anew at once if one of `inputs` changes, which are the values that `load` uses.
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
        try {
          const value = await load(signal);
          if (!signal.aborted) setPolled({ value, error: null });
          if (intervalMs === null) return;
        } catch (error) {
          const isDenied = error instanceof ApiError && error.code === permissionDenied;
          if (!signal.aborted)
            setPolled(({ value }) => ({ value: isDenied ? null : value, error: error as Error }));
          if (intervalMs === null && !(error instanceof ApiError && error.isTransient)) return;
        }
        await passed(typeof intervalMs === 'function' ? intervalMs() : (intervalMs ?? retryMs), signal);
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
