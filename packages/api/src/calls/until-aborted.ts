/**
 * Yields the items of `source` until `signal` is aborted, even while it waits for the next item. It then calls the
 * source's `return` without waiting for it.
 */
export async function* untilAborted<Item>(
  source: AsyncIterable<Item>,
  signal: AbortSignal,
): AsyncGenerator<Item> {
  const iterator = source[Symbol.asyncIterator]();
  let wake = (): void => undefined;
  const onAbort = (): void => wake();
  signal.addEventListener('abort', onAbort);
  try {
    for (;;) {
      // Make a new promise for each item. `Promise.race` with one that lasts as long as the stream would collect
      // reactions on it.
      const next = await new Promise<IteratorResult<Item>>((resolve, reject) => {
        wake = () => resolve({ done: true, value: undefined });
        if (signal.aborted) wake();
        else iterator.next().then(resolve, reject);
      });
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    signal.removeEventListener('abort', onAbort);
    const returned = iterator.return?.();
    if (signal.aborted) returned?.catch(() => undefined);
    else await returned;
  }
}
