import { Wakeup } from './wakeup.ts';

/**
 * Calls `work` for up to `max` items at a time, and yields the results in the order of the items. `source` must not
 * throw, and must end when the caller stops reading results.
 */
export async function* mapInOrder<Item, Result>(
  source: AsyncIterable<Item> | Iterable<Item>,
  max: number,
  work: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const results: Promise<Result>[] = [];
  const added = new Wakeup();
  const taken = new Wakeup();
  const progress = { hasEnded: false };
  const feed = async (): Promise<void> => {
    for await (const item of source) {
      const result = work(item);
      result.catch(() => undefined); // The reader of the queue gets the error.
      results.push(result);
      added.wake();
      while (results.length >= max && !progress.hasEnded) await taken.wait();
      if (progress.hasEnded) return;
    }
    progress.hasEnded = true;
    added.wake();
  };
  const feeding = feed();
  try {
    for (;;) {
      const result = results[0];
      if (result !== undefined) {
        yield await result;
        void results.shift();
        taken.wake();
      } else if (progress.hasEnded) {
        await feeding;
        return;
      } else {
        await added.wait();
      }
    }
  } finally {
    progress.hasEnded = true;
    taken.wake();
    feeding.catch(() => undefined);
  }
}
