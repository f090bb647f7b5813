import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { type KeyValue, type QuorateClient, QuorateError } from 'quorate';
import { bulkCount, bulkPrefix, findBulkProblem, patient, rewriteBulkPair } from './bulk.ts';
import type { Journal, Role, WriteKind } from './journal.ts';

export const writesPrefix = 'writes/';
/** The start of the names of locks with a short TTL. */
export const expiringPrefix = 'expiring-';
const lockName = `${expiringPrefix}lock`;
/** Short, so that the lock of a killed process expires, and a paused process loses its lock. */
const lockTtlSeconds = 3;
const outageCodes = [
  'deadline-exceeded',
  'unknown-outcome',
  'no-leader',
  'leader-changed',
  'unavailable',
  'overloaded',
];
export const lostLockCodes = ['not-owner', 'lease-lost'];
/** Any other failure ends the process, and so fails the run. */
const expectedCodes: Readonly<Record<WriteKind, readonly string[]>> = {
  patient: [],
  bounded: outageCodes,
  hasty: outageCodes,
  aborted: ['cancelled'],
  conditional: ['conflict'],
  guarded: lostLockCodes,
};

/** How many steps of each loop have ended. `refusals` counts the bounded writes with the outcome `none`. */
export type Steps = { writes: number; refusals: number; holdings: number; ranges: number; rewrites: number };

/** Linux has one monotonic clock for all processes. */
export const nowMs = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

/** The calls of one process whose results are judged later, from its journal. Some are meant to fail. */
export class JournaledLoad {
  readonly steps: Steps = { writes: 0, refusals: 0, holdings: 0, ranges: 0, rewrites: 0 };
  readonly #client: QuorateClient;
  readonly #name: string;
  readonly #journal: Journal;
  readonly #random: RandomStream;
  #loops: Promise<void>[] = [];
  #writeCount = 0;
  #isStopped = false;
  #isClosing = false;

  constructor(client: QuorateClient, name: string, journal: Journal, seed: number) {
    this.#client = client;
    this.#name = name;
    this.#journal = journal;
    this.#random = seededRandom(seed);
  }

  start(role: () => Role): void {
    const random = this.#random;
    // The writes that give up have loops of their own, so that they go on during an outage.
    this.#loops = [
      this.#repeat(1_500, async () => this.#writePatiently()),
      this.#repeat(2_500, async () => this.#write('bounded', { timeoutMs: 1_500 })),
      this.#repeat(2_000, async () => this.#write('hasty', { timeoutMs: 1 + random.integer(20) })),
      this.#repeat(2_000, async () => this.#write('aborted', { signal: this.#abortSoon(), ...patient })),
      this.#repeat(4_000, async () => this.#holdLock()),
      this.#repeat(8_000, async () => this.#readRange(role)),
      this.#repeat(6_000, async () => {
        await rewriteBulkPair(this.#client, random.integer(bulkCount));
        this.steps.rewrites += 1;
      }),
    ];
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  /** From now on, calls may fail because the client is closed. */
  expectClose(): void {
    [this.#isStopped, this.#isClosing] = [true, true];
  }

  async #repeat(meanPauseMs: number, step: () => Promise<unknown>): Promise<void> {
    try {
      for (; !this.#isStopped; await sleep(this.#random.integer(2 * meanPauseMs))) await step();
    } catch (error) {
      this.#expect(error, []);
    }
  }

  #expect(error: unknown, codes: readonly string[]): QuorateError {
    if (!(error instanceof QuorateError)) throw error;
    if (codes.includes(error.code) || (this.#isClosing && error.code === 'client-closed')) return error;
    throw error;
  }

  #abortSoon(): AbortSignal {
    const delayMs = this.#random.integer(15);
    return delayMs === 0 ? AbortSignal.abort() : AbortSignal.timeout(delayMs);
  }

  /** Puts that start together share a request. No key has the revision 1, so that condition fails. */
  async #writePatiently(): Promise<void> {
    const writes = Array.from({ length: 1 + this.#random.integer(2) }, async () =>
      this.#write('patient', patient),
    );
    if (this.#random.integer(4) === 0) writes.push(this.#write('conditional', { ifRevision: 1, ...patient }));
    await Promise.all(writes);
    this.steps.writes += 1;
  }

  /** Each write has a key of its own, which is also its value. */
  async #write(kind: WriteKind, options: Parameters<QuorateClient['put']>[2]): Promise<void> {
    const key = `${writesPrefix}${this.#name}/${(this.#writeCount += 1)}`;
    try {
      const { revision } = await this.#client.put(key, key, options);
      this.#journal.append({ type: 'write', key, kind, outcome: 'acknowledged', revision });
    } catch (error) {
      const { outcome, code } = this.#expect(error, expectedCodes[kind]);
      assert.ok(outcome === 'none' || outcome === 'unknown', `${code} has the outcome ${outcome}`);
      this.#journal.append({ type: 'write', key, kind, outcome, code });
      if (kind === 'bounded' && outcome === 'none') this.steps.refusals += 1;
    }
  }

  /**
   * A process may lose the lock at any time, and learn that late. But an acknowledged write with `held` proves that it
   * owned the lock until it sent that write. So the recorded interval is right on a machine of any speed.
   */
  async #holdLock(): Promise<void> {
    try {
      const lock = await this.#client.lock(lockName, {
        ttlSeconds: lockTtlSeconds,
        waitMs: patient.timeoutMs,
        ...patient,
      });
      const [fromMs, held] = [nowMs(), { held: lock.held, ...patient }];
      try {
        const count = Number((await this.#client.get('holdings', patient))?.text() ?? 0) + 1;
        await sleep(this.#random.integer(200));
        await this.#write('guarded', held);
        const untilMs = nowMs();
        await this.#client.put('holdings', String(count), held);
        this.#journal.append({ type: 'holding', fromMs, untilMs, token: lock.fencingToken, count });
        this.steps.holdings += 1;
      } finally {
        await lock.release(patient);
      }
    } catch (error) {
      this.#expect(error, lostLockCodes);
    }
  }

  async #readRange(role: () => Role): Promise<void> {
    const [client, range] = [this.#client, { prefix: bulkPrefix }];
    const read = this.#random.pick<() => Promise<readonly KeyValue[]>>([
      async () => (await client.rangePage(range, patient)).items,
      async () => Array.fromAsync(client.range(range, { pageSize: 250, ...patient })),
      async () => (await Array.fromAsync(client.range(range, { order: 'descending', ...patient }))).reverse(),
    ]);
    if (this.#random.integer(4) === 0) {
      // An abandoned answer must leave nothing behind in either process.
      const abandoned = client.rangePage(range, { signal: this.#abortSoon(), ...patient });
      await abandoned.catch((error: unknown) => this.#expect(error, ['cancelled']));
    }
    const problem = findBulkProblem(await read());
    this.#journal.append({ type: 'range', role: role(), problem });
    this.steps.ranges += 1;
  }
}
