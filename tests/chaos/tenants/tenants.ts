import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { operation, type QuorateClient, QuorateError } from '@quorate/client';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';

export const storeBytes = 8 * 1024 * 1024;
export const ballastPrefix = 'tenants/ballast/';
const floodPrefix = 'tenants/flood/';
const ledgerPrefix = 'tenants/a/ledger/';
const turnsKey = 'tenants/turns';
/** The flood has enough keys for a first count of several steps. */
const floodKeys = 3000;

type Program = (client: QuorateClient, random: RandomStream) => Promise<unknown>;

/** Programs that share a store, each with a client of its own. One fills the store, one floods it, and one changes quotas. */
export class Tenants {
  /** How often the calls of each program have had each result. */
  readonly counts = new Map<string, number>();
  readonly #seed: number;
  readonly #connect: () => QuorateClient;
  /** Whether each key of the ledger must exist. A put with an unknown outcome has no entry. */
  readonly #ledger = new Map<string, boolean>();
  /** The acknowledged writes of the lock's owners, each of which adds one to a number. */
  readonly #turns: { readonly number: number; readonly token: number }[] = [];
  #nextNumber = 0;
  #isStopped = false;

  constructor(seed: number, connect: () => QuorateClient) {
    this.#seed = seed;
    this.#connect = connect;
  }

  /** Resolves when the programs were stopped, and their calls have ended. */
  async run(): Promise<void> {
    // This quota stays, so that it counts through all faults.
    const first = this.#connect();
    await Promise.all([first.quotas.set('tenants/', { maxKeys: 1e9 }), first.put(turnsKey, '0')]);
    await Promise.all([
      this.#repeat('quotas', 500, changeQuota),
      this.#repeat('tenant', 5, changeKey),
      ...[1, 2, 3].map(async (n) => this.#repeat(`lock ${n}`, 100, async (client) => this.#takeTurn(client))),
      this.#repeat('ledger', 10, async (client) => this.#putOnce(client)),
      this.#repeat('ballast', 20, async (client, random) => this.#fill(client, random)),
      this.#repeat('flood', 20, flood),
    ]);
  }

  stop(): void {
    this.#isStopped = true;
  }

  async checkPuts(client: QuorateClient): Promise<void> {
    const stored = new Set(
      await Array.fromAsync(client.range({ prefix: ledgerPrefix }), (entry) => entry.keyText()),
    );
    assert.deepEqual(
      [...this.#ledger].filter(([key, exists]) => stored.has(key) !== exists),
      [],
    );
  }

  /** Two owners at once would read the same number, and both write the next one. */
  checkTurns(): void {
    const turns = this.#turns.toSorted((a, b) => a.token - b.token);
    assert(turns.length > 0, 'an owner has written');
    assert.deepEqual(
      turns.filter(({ number }, at) => number <= (turns[at - 1]?.number ?? 0)),
      [],
    );
  }

  async #takeTurn(client: QuorateClient): Promise<void> {
    await client.lock(
      'tenants/b/lock',
      async ({ held, fencingToken }) => {
        const number = Number((await client.get(turnsKey))?.text()) + 1;
        await sleep(10);
        await client.put(turnsKey, String(number), { held });
        this.#turns.push({ number, token: fencingToken });
      },
      { ttlSeconds: 2, waitMs: 500 },
    );
  }

  async #repeat(name: string, pauseMeanMs: number, program: Program): Promise<void> {
    const [client, random] = [this.#connect(), seededRandom(this.#seed, `chaos.${name}`)];
    while (!this.#isStopped) {
      const result = `${name} ${await program(client, random).then(() => 'ok', codeOf)}`;
      this.counts.set(result, (this.counts.get(result) ?? 0) + 1);
      await sleep(random.exponential(pauseMeanMs));
    }
  }

  async #putOnce(client: QuorateClient): Promise<void> {
    const key = `${ledgerPrefix}${this.#nextNumber++}`;
    try {
      await client.set(key, 'v');
      this.#ledger.set(key, true);
    } catch (error) {
      if (error instanceof QuorateError && error.outcome === 'none') this.#ledger.set(key, false);
      throw error;
    }
  }

  /** The store stays full for some seconds, and then the ballast is deleted. */
  async #fill(client: QuorateClient, random: RandomStream): Promise<void> {
    try {
      await client.put(`${ballastPrefix}${this.#nextNumber++}`, '.'.repeat(storeBytes / 48));
    } catch (error) {
      if (codeOf(error) === 'database-full' && random.chance(0.01))
        await client.deleteRange({ prefix: ballastPrefix });
      throw error;
    }
  }
}

/** Faults and limits make calls fail. Any other error is thrown again. */
function codeOf(error: unknown): string {
  if (error instanceof QuorateError) return error.code;
  throw error;
}

async function changeQuota({ quotas }: QuorateClient, random: RandomStream): Promise<unknown> {
  const prefix = random.pick(['tenants/a/', 'tenants/a/1', 'tenants/b/', floodPrefix]);
  if (random.chance(0.4)) return quotas.remove(prefix);
  const scale = prefix === floodPrefix ? 2 * floodKeys : 1000;
  return quotas.set(
    prefix,
    { maxKeys: random.integer(scale), maxBytes: random.integer(scale * 100) },
    { timeoutMs: 2000 },
  );
}

async function changeKey(client: QuorateClient, random: RandomStream): Promise<unknown> {
  const key = `tenants/${random.pick(['a', 'b'])}/${random.integer(300)}`;
  const value = 'v'.repeat(random.integer(300));
  return random.pick<() => Promise<unknown>>([
    async () => client.set(key, value),
    async () => client.put(key, value, { ttlSeconds: 1 }),
    async () => client.increment(`${key}/sum`, 7),
    async () =>
      client
        .transaction()
        .then(operation.delete(key), operation.put(`${key}/moved`, value))
        .commit(),
    async () => client.deleteRange({ prefix: key }),
  ])();
}

/** Begins many puts at once. Rejects if one of them fails. */
async function flood(client: QuorateClient, random: RandomStream): Promise<void> {
  const puts = Array.from({ length: 1000 }, async () =>
    client.put(`${floodPrefix}${random.integer(floodKeys)}`, 'f'.repeat(random.integer(100))),
  );
  await Promise.allSettled(puts);
  await Promise.all(puts);
}
