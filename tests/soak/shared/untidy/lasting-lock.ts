import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { type QuorateClient, QuorateError } from 'quorate';
import { patient } from '../bulk.ts';
import type { Journal } from '../journal.ts';
import { expiringPrefix, lostLockCodes, nowMs } from '../journaled-load.ts';
import { readHostId } from './host-id.ts';

const ttlSeconds = 4;
const holdMaxMs = 12_000;
const lookEveryMs = 100;

/**
 * Holds a lock for longer than its TTL, as the guard of a resource outside the store. Such an owner has no condition `held`, and
 * relies on the signal `lost` alone. The lock nearly always has an owner and waiters, so it meets every fault.
 */
export class LastingLock {
  readonly #client: QuorateClient;
  readonly #name: string;
  readonly #journal: Journal;
  readonly #dataDir: string;
  readonly #random: RandomStream;
  #isClosing = false;

  constructor(client: QuorateClient, name: string, journal: Journal, dataDir: string, seed: number) {
    this.#client = client;
    this.#name = name;
    this.#journal = journal;
    this.#dataDir = dataDir;
    this.#random = seededRandom(seed, 'lasting lock');
  }

  /** Takes the lock again and again, until `expectClose`. */
  async run(): Promise<void> {
    while (!this.#isClosing) {
      try {
        await this.#hold();
      } catch (error) {
        const expected = this.#isClosing ? [...lostLockCodes, 'client-closed'] : lostLockCodes;
        if (!(error instanceof QuorateError && expected.includes(error.code))) throw error;
      }
    }
  }

  expectClose(): void {
    this.#isClosing = true;
  }

  async #hold(): Promise<void> {
    const options = { ttlSeconds, waitMs: patient.timeoutMs, ...patient };
    const lock = await this.#client.lock(`${expiringPrefix}lasting-lock`, options);
    const reliance = {
      type: 'reliance',
      owner: this.#name,
      token: lock.fencingToken,
      fromMs: nowMs(),
    } as const;
    const endMs = reliance.fromMs + this.#random.integer(holdMaxMs);
    for (let untilMs = nowMs(); untilMs < endMs; untilMs = nowMs()) {
      // Timers fire in order. So after a pause of this process, the one that aborts `lost` by `untilMs` fires before this one.
      await sleep(lookEveryMs);
      if (lock.lost.aborted || this.#isClosing) break;
      this.#journal.append({ ...reliance, untilMs, host: readHostId(this.#dataDir) });
    }
    await lock.release(patient);
  }
}
