import { operation, QuorateError } from '@quorate/client';
import { outcomeOf, type Program } from './programs.ts';

/** A write that has succeeded. `revision` is null if its answer has none. */
type BurstWrite = {
  readonly call: string;
  readonly effect: number | 'delete' | 'increment';
  readonly revision: number | null;
};

/** Writes of one client to a key of its own, in the order of the calls, and the number in the key before and after them. */
export type Burst = {
  readonly key: string;
  readonly before: number | null;
  readonly writes: readonly BurstWrite[];
  readonly after: number | null;
};

type Write = (program: Program, key: string, value: number) => Promise<{ revision: number } | number | void>;

const writes = {
  put: ({ client }, key, value) => client.put(key, `${value}`),
  set: ({ client }, key, value) => client.set(key, `${value}`),
  swap: ({ client }, key, value) => client.put(key, `${value}`, { previous: true }),
  transaction: ({ client }, key, value) =>
    client
      .transaction()
      .then(operation.put(key, `${value}`))
      .commit(),
  typed: ({ client, process, random }, key, value) => {
    const validate = async (): Promise<{ value: number }> => {
      await process.sleep(random.exponential(3));
      return { value };
    };
    return client.values('', { '~standard': { version: 1, validate } }).put(key, value);
  },
  increment: ({ client }, key) => client.increment(key),
  delete: ({ client }, key) => client.delete(key),
  remove: ({ client }, key) => client.remove(key),
  deleteRange: ({ client }, key) => client.deleteRange({ prefix: key }),
} satisfies Record<string, Write>;

type Call = keyof typeof writes;

const calls = Object.keys(writes) as Call[];
const effects: Partial<Record<Call, BurstWrite['effect']>> = {
  increment: 'increment',
  delete: 'delete',
  remove: 'delete',
  deleteRange: 'delete',
};

/**
 * Makes several writes to a key of its own without awaiting them, while its connections break, and then reads the key.
 * Returns to die after a write with an unknown outcome, which may take effect at any time.
 */
export async function writeBursts(program: Program, key: string, bursts: Burst[]): Promise<void> {
  const { client, process, random } = program;
  let before: number | null = null;
  for (let value = 0; ; ) {
    await process.sleep(random.exponential(400));
    if (random.chance(0.2)) process.clock.setTimer(random.exponential(5), () => process.breakConnections());
    const kinds = [random.pick(calls), random.pick(calls)];
    const begun: Promise<BurstWrite | QuorateError>[] = [];
    for (let left = random.between(2, 5); left > 0; left -= 1) {
      begun.push(outcomeOf(write(program, random.pick(kinds), key, (value += 10))));
      if (random.chance(0.2)) await process.sleep(random.exponential(2));
    }
    const ended = await Promise.all(begun);
    if (ended.some((each) => each instanceof QuorateError && each.outcome === 'unknown')) return;
    let entry = await outcomeOf(client.get(key));
    for (; entry instanceof QuorateError; entry = await outcomeOf(client.get(key))) await process.sleep(200);
    const after = entry === null ? null : Number(entry.text());
    const succeeded = ended.flatMap((each) => (each instanceof QuorateError ? [] : each));
    bursts.push({ key, before, writes: succeeded, after });
    before = after;
  }
}

async function write(program: Program, call: Call, key: string, value: number): Promise<BurstWrite> {
  const result = await writes[call](program, key, value);
  const revision = typeof result === 'object' ? result.revision : null;
  program.trace.detail(program.name, () => `${call} of ${key} (${value}) has the revision ${revision}`);
  return { call, effect: effects[call] ?? value, revision };
}
