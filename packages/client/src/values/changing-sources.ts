/**
 * Counts how often `run` reads the current time or a random number before its first `await`. Those reads return their
 * usual results.
 *
 * The count reveals generated defaults. A schema hides whether a default is a value or a function, and a default such
 * as today's date looks constant however often the schema runs.
 */
export async function countChangingReads(run: () => Promise<unknown>): Promise<number> {
  const { Date: date } = globalThis;
  const { random } = Math;
  let count = 0;
  const counted = <Result>(read: () => Result): (() => Result) => {
    return () => {
      count += 1;
      return read();
    };
  };
  const watchedDate = new Proxy(date, {
    apply: counted(() => date()),
    construct: (target, args, newTarget): object => {
      if (args.length === 0) count += 1;
      return Reflect.construct(target, args, newTarget) as object;
    },
    get: (target, name): unknown => (name === 'now' ? counted(() => date.now()) : Reflect.get(target, name)),
  });
  // If the globals are frozen, `Reflect.set` does nothing, and does not throw.
  Reflect.set(globalThis, 'Date', watchedDate);
  Reflect.set(Math, 'random', counted(random));
  let running: Promise<unknown>;
  try {
    running = run();
  } finally {
    Reflect.set(globalThis, 'Date', date);
    Reflect.set(Math, 'random', random);
  }
  await running;
  return count;
}
