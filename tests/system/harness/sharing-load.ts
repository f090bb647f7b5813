import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lease, QuorateClient, Watch } from 'quorate';

const patient = { timeoutMs: 240_000 };

/** How many calls of each kind were acknowledged, and the last revision that the watch has delivered. */
export type Progress = { increments: number; transactions: number; locks: number; revision: number };

/**
 * The work of one process while others are killed and paused. It checks every result. No call may fail, so a failure is an
 * unhandled rejection, which ends the process.
 */
export class SharingLoad {
  readonly #client: QuorateClient;
  readonly #name: string;
  /** It outlasts the test, so a living process never loses the lock. The test revokes it when the process has ended. */
  readonly #lease: Lease;
  readonly #progress: Progress = { increments: 0, transactions: 0, locks: 0, revision: 0 };
  #loops: Promise<void>[] = [];
  #isStopped = false;
  #isClosing = false;

  /** Each of its loops waits `pauseMs` between two steps. */
  static async start(client: QuorateClient, name: string, pauseMs = 100): Promise<SharingLoad> {
    const load = new SharingLoad(client, name, await client.grantLease({ ttlSeconds: 3_600, ...patient }));
    const watch = client.watch({ prefix: '' });
    await watch.ready;
    void load.#follow(watch);
    load.#loops = [
      load.#repeat(pauseMs, async () => load.#increment()),
      load.#repeat(pauseMs, async () => load.#transact()),
      load.#repeat(pauseMs, async () => load.#writeUnderLock()),
    ];
    return load;
  }

  private constructor(client: QuorateClient, name: string, lease: Lease) {
    this.#client = client;
    this.#name = name;
    this.#lease = lease;
  }

  get leaseId(): bigint {
    return this.#lease.id;
  }

  progress(): Progress {
    return this.#progress;
  }

  /** Ends the writes. The watch goes on. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  /** From now on, calls may fail because the client is closed. */
  expectClose(): void {
    [this.#isStopped, this.#isClosing] = [true, true];
  }

  async #repeat(pauseMs: number, step: () => Promise<void>): Promise<void> {
    try {
      for (; !this.#isStopped; await sleep(pauseMs)) await step();
    } catch (error) {
      if (!this.#isClosing || (error as NodeJS.ErrnoException).code !== 'client-closed') throw error;
    }
  }

  async #increment(): Promise<void> {
    const sum = await this.#client.increment(`increments/${this.#name}`, 1, patient);
    assert.equal(sum, this.#progress.increments + 1, 'each increment counts once');
    this.#progress.increments = sum;
  }

  /** All processes compete for `total`, which stays the sum of their own counts. */
  async #transact(): Promise<void> {
    const key = `transactions/${this.#name}`;
    const count = await this.#client.transact(
      async (tx) => {
        const entries = await Promise.all([tx.get(key), tx.get('total')]);
        const [own = 0, total = 0] = entries.map((entry) => Number(entry?.text() ?? 0));
        tx.put(key, String(own + 1));
        tx.put('total', String(total + 1));
        return own + 1;
      },
      { attemptsMax: 10_000, ...patient },
    );
    assert.equal(count, this.#progress.transactions + 1, 'each transaction commits once');
    this.#progress.transactions = count;
  }

  /** Only the lock protects this read and write. If two owners overlap, the count falls behind the key's version for good. */
  async #writeUnderLock(): Promise<void> {
    const lock = await this.#client.lock('lock', { lease: this.#lease });
    const entry = await this.#client.get('guarded', patient);
    const [count = 0, token = 0] = entry?.text().split(' ').map(Number) ?? [];
    assert.equal(count, entry?.version ?? 0, 'no update under the lock is lost or doubled');
    assert.ok(lock.fencingToken > token, `the fencing token ${lock.fencingToken} follows ${token}`);
    await this.#client.put('guarded', `${count + 1} ${lock.fencingToken}`, { held: lock.held, ...patient });
    await lock.release(patient);
    this.#progress.locks += 1;
  }

  /** The watch covers all keys, so it must deliver every revision, and each key of a revision once. */
  async #follow(watch: Watch): Promise<void> {
    const keys = new Set<string>();
    for await (const { entry } of watch) {
      const [last, revision] = [this.#progress.revision, entry.modRevision];
      if (revision !== last) keys.clear();
      assert.ok(last === 0 || revision === last || revision === last + 1, `${revision} follows ${last}`);
      assert.ok(!keys.has(entry.keyText()), `${entry.keyText()} comes twice at ${revision}`);
      keys.add(entry.keyText());
      this.#progress.revision = revision;
    }
    assert.ok(this.#isClosing, 'the watch ends only with the client');
  }
}
