import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lock, QuorateClient } from '@quorate/client';
import { eventually, HopelessError } from './eventually.ts';

/** Far longer than a failover, also on a slow machine, and shorter than the test, so that the lock depends on renewals. */
export const lockTtlSeconds = 30;
const pauseMs = 100;

/**
 * A program that must not notice faults. It writes, reads and watches under its name, holds a lock, and waits for the same
 * lock. Each round adds one to a counter and puts the sum, so a lost or doubled write shows in the answers and in the events.
 */
export class BalancedProgram implements AsyncDisposable {
  /** While this is set, no round begins. */
  isIdle = false;
  readonly #name: string;
  readonly #client: QuorateClient;
  readonly #lock: Lock;
  readonly #stopped = new AbortController();
  readonly #failures: unknown[] = [];
  readonly #events: string[] = [];
  readonly #writing: Promise<unknown>;
  readonly #watching: Promise<unknown>;
  readonly #waiting: Promise<unknown>;
  #rounds = 0;

  private constructor(name: string, client: QuorateClient, lock: Lock) {
    this.#name = name;
    this.#client = client;
    this.#lock = lock;
    const record = (error: unknown): number => this.#failures.push(error);
    this.#writing = this.#write().catch(record);
    this.#watching = this.#watch().catch(record);
    this.#waiting = this.#waitForLock().catch(record);
  }

  /** Disposal closes the client. */
  static async start(name: string, client: QuorateClient): Promise<BalancedProgram> {
    return new BalancedProgram(
      name,
      client,
      await client.lock(`locks/${name}`, { ttlSeconds: lockTtlSeconds }),
    );
  }

  /** Waits until the watch has seen whole rounds that began after this call. */
  async progress(): Promise<void> {
    await this.#awaitEventsOf(this.#rounds + 3);
  }

  /** Ends the writes, checks every event, and hands the lock to the waiter. */
  async finish(): Promise<void> {
    this.#stopped.abort();
    await this.#writing;
    await this.#awaitEventsOf(this.#rounds);
    const sums = Array.from({ length: this.#rounds }, (_, index) => index + 1);
    assert.deepEqual(
      this.#events,
      sums.flatMap((sum) => [`${this.#name}/counter=${sum}`, `${this.#name}/copy=${sum}`]),
    );
    assert.notEqual(await this.#client.get(this.#lock.key), null, `${this.#name}: the lock's key is gone`);
    await this.#lock.release();
    await this.#waiting;
    assert.deepEqual(this.#failures, []);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    await this.#client.close();
    await Promise.all([this.#writing, this.#watching, this.#waiting]);
  }

  async #awaitEventsOf(rounds: number): Promise<void> {
    await eventually(`${this.#name}: the events of ${rounds} rounds`, () => {
      const cause: unknown = this.#failures[0] ?? this.#lock.lost.reason;
      if (cause !== undefined) throw new HopelessError(`the program behind ${this.#name} failed`, { cause });
      assert(this.#events.length >= 2 * rounds, `${this.#events.length} events after ${this.#rounds} rounds`);
    });
  }

  async #write(): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      if (!this.isIdle) {
        const sum = await this.#client.increment(`${this.#name}/counter`);
        assert.equal(sum, this.#rounds + 1);
        await this.#client.put(`${this.#name}/copy`, String(sum));
        assert.equal((await this.#client.get(`${this.#name}/copy`))?.version, sum);
        this.#rounds = sum;
      }
      await sleep(pauseMs);
    }
  }

  async #watch(): Promise<void> {
    for await (const event of this.#client.watch({ prefix: `${this.#name}/` }, { startRevision: 1 })) {
      this.#events.push(`${event.keyText()}=${event.text()}`);
    }
  }

  async #waitForLock(): Promise<void> {
    await using lock = await this.#client.lock(`locks/${this.#name}`, { ttlSeconds: lockTtlSeconds });
    assert(this.#stopped.signal.aborted, 'the waiter got a lock that is held');
    assert(lock.fencingToken > this.#lock.fencingToken);
  }
}
