import assert from 'node:assert/strict';
import { operation, QuorateError } from '@quorate/client';
import { lowLimits } from '../plan/draw-features.ts';
import { outcomeOf, type Program } from './programs.ts';

/** An increment that a program has begun. */
export type CountCall = {
  readonly name: string;
  readonly key: string;
  /** Its upper bound, which no counter reaches. It is unique in the run, so that the log shows what became of the call. */
  readonly max: number;
  /** What the counter was at least when the call began. */
  readonly known: number;
  /** The sum, or what the error says about the effect. */
  outcome: number | 'none' | 'unknown';
};

/** What the programs of a run share. `highest` is the highest sum that one of them was told for the shared counter. */
export type Counts = { readonly calls: CountCall[]; highest: number };

/** The keys with a TTL. */
export const briefPrefix = 'counters/brief/';
const sharedKey = 'counters/shared';
const firstMax = 2 ** 40;
/** A transaction of this size does not fit into the stream of operations, and takes `Operations/Txn`. */
const ownCallBytes = 500_000;

/** The most increments of a run, so that its history can be checked quickly. */
const callsMax = 300;

/**
 * Increments a shared counter: alone, several times in one iteration, and in a transaction with keys that expire. It also sets
 * a counter of its own, which takes one round trip in the mode nilext, and increments that. Its connections break during
 * calls. Returning makes the simulator kill this process.
 */
export async function count(program: Program, counts: Counts): Promise<void> {
  const { name, client, process, random, kernel } = program;
  const ownKey = `counters/${name}/${kernel.nowUs}`;
  const onShared = async (send: (max: number) => Promise<number>): Promise<void> => {
    const sum = await record(program, counts, { key: sharedKey, known: counts.highest }, send);
    counts.highest = Math.max(counts.highest, sum ?? 0);
  };
  for (let round = 1; ; round += 1) {
    await process.sleep(random.exponential(200));
    if (counts.calls.length >= callsMax) continue;
    if (random.chance(0.15)) process.clock.setTimer(random.exponential(3), () => process.breakConnections());
    const kind = random.pick(['plain', 'plain', 'transaction', 'after-set'] as const);
    if (kind === 'plain') {
      const one = async (): Promise<void> =>
        onShared(async (max) => client.increment(sharedKey, random.between(1, 3), { max }));
      await Promise.all(Array.from({ length: random.pick([1, 2, 5]) }, one));
    } else if (kind === 'transaction') {
      await onShared(async (max) => withBriefKeys(program, max));
    } else {
      const known = round * 1000;
      // A write that has failed may take effect at any later time, so the key is of no more use.
      if ((await outcomeOf(client.set(ownKey, String(known)))) instanceof QuorateError) return;
      await record(program, counts, { key: ownKey, known }, async (max) =>
        client.increment(ownKey, 1, { max }),
      );
    }
  }
}

/** Keys to read, so many or so long that only some members take the transaction. */
function drawPadding({ cluster, random }: Program): readonly string[] {
  const { memberLimits, quotaBytes } = cluster.plan;
  if (memberLimits === undefined || random.chance(0.2)) return [];
  if (quotaBytes === undefined && random.chance(0.1)) {
    return ['p'.repeat(random.pick([lowLimits.requestMaxBytes, ownCallBytes]))];
  }
  return Array.from({ length: lowLimits.transactionMaxOperations }, () => 'p');
}

async function withBriefKeys(program: Program, max: number): Promise<number> {
  const { name, client } = program;
  const operations = [
    operation.increment(sharedKey, 1, { max }),
    operation.increment(`${briefPrefix}window`, 1, { ttlSeconds: 1 }),
    operation.put(`${briefPrefix}${name}`, 'v', { ttlSeconds: 1 }),
    ...drawPadding(program).map((key) => operation.get(key)),
  ];
  const { results } = await client
    .transaction()
    .then(...operations)
    .commit();
  assert(results[0]?.kind === 'increment');
  return results[0].value;
}

/** Resolves to the sum, or to null after a failure. */
async function record(
  { name, trace }: Program,
  { calls }: Counts,
  counter: Pick<CountCall, 'key' | 'known'>,
  send: (max: number) => Promise<number>,
): Promise<number | null> {
  const call: CountCall = { name, ...counter, max: firstMax + calls.length, outcome: 'unknown' };
  calls.push(call);
  const sum = await outcomeOf(send(call.max));
  call.outcome = sum instanceof QuorateError ? sum.outcome : sum;
  trace.detail(name, () => `increments ${call.key} with the bound ${call.max}: ${String(sum)}`);
  return sum instanceof QuorateError ? null : sum;
}
