import { setTimeout as sleep } from 'node:timers/promises';
import { type QuorateClient, QuorateError } from '@quorate/client';
import type { RandomStream } from '@quorate/raft/testing';

const atOnce = 6;
const stayMeanMs = 1_500;
const pauseMeanMs = 500;
const shortCalls = 20;
const resumedWatches = 10;
const resumeMaxRevisions = 2_000;

type Visit = (client: QuorateClient) => Promise<void>;

/** Clients that connect, do one thing and leave: what they leave behind must not pile up in the members. */
export class Visitors {
  /** Explanations of violations. */
  readonly problems: string[] = [];
  /** The number of visits that have ended. */
  count = 0;
  readonly #connect: () => QuorateClient;
  readonly #random: RandomStream;
  readonly #visits: readonly Visit[] = [
    (client) => this.#watch(client),
    (client) => this.#keepLease(client),
    (client) => this.#forgetLease(client),
    (client) => this.#lock(client),
    (client) => this.#readEverything(client),
    (client) => this.#endAtOnce(client),
    (client) => this.#resumeWatches(client),
  ];
  #latestToken = 0;
  #stopping = false;

  constructor(connect: () => QuorateClient, random: RandomStream) {
    this.#connect = connect;
    this.#random = random;
  }

  /** Resolves when they were stopped and the last ones have left. */
  async run(): Promise<void> {
    await Promise.all(Array.from({ length: atOnce }, () => this.#visitAgain()));
  }

  stop(): void {
    this.#stopping = true;
  }

  async #visitAgain(): Promise<void> {
    while (!this.#stopping) {
      const visit = this.#random.pick(this.#visits);
      try {
        await using client = this.#connect();
        await visit(client);
      } catch (error) {
        // A visitor may come while there is no leader.
        if (!(error instanceof QuorateError)) throw error;
      }
      this.count += 1;
      await sleep(this.#random.exponential(pauseMeanMs));
    }
  }

  async #stay(): Promise<void> {
    await sleep(this.#random.exponential(stayMeanMs));
  }

  async #watch(client: QuorateClient): Promise<void> {
    const watches = ['soak/steady/1', 'soak/lease/', ''].map((prefix) => client.watch({ prefix }));
    const iterations = Promise.all(
      watches.map(async (watch) => {
        for await (const batch of watch.batches()) void batch;
      }),
    );
    await Promise.race([this.#stay(), iterations]);
    await Promise.all(watches.map((watch) => watch.close()));
    await iterations;
  }

  /** The key of a lease exists as long as the lease is renewed, and not after its end. */
  async #keepLease(client: QuorateClient): Promise<void> {
    const lease = await client.grantLease({ ttlSeconds: 10 });
    const key = `soak/lease/${lease.id}`;
    await client.put(key, 'kept', { lease: lease.id });
    await this.#stay();
    const before = await client.get(key);
    if (before === null && lease.safeForMs > 0) this.problems.push(`${key} has gone before its lease`);
    await lease.revoke();
    if ((await client.get(key)) !== null) this.problems.push(`${key} has outlived its lease`);
  }

  /** A lease that nobody renews. The members must forget it and its keys. */
  async #forgetLease(client: QuorateClient): Promise<void> {
    const { id } = await client.createLease({ ttlSeconds: this.#random.between(1, 5) });
    await Promise.all([1, 2, 3].map((key) => client.put(`soak/lease/${id}/${key}`, 'left', { lease: id })));
  }

  async #lock(client: QuorateClient): Promise<void> {
    await using lock = await client.lock('soak/lock', { waitMs: 10_000 });
    if (lock.fencingToken <= this.#latestToken && !lock.lost.aborted) {
      this.problems.push(`a lock has the token ${lock.fencingToken} after ${this.#latestToken}`);
    }
    this.#latestToken = Math.max(this.#latestToken, lock.fencingToken);
    await sleep(this.#random.exponential(100));
  }

  /** Locks and watches that end before the member has answered all their requests. */
  async #endAtOnce(client: QuorateClient): Promise<void> {
    for (let count = 0; count < shortCalls; count += 1) {
      await client.watch({ prefix: 'soak/steady/' }).close();
      await client.lock('soak/short-lock', () => undefined, { waitMs: 10_000 });
    }
  }

  /** Watches that begin at old revisions must get a put that was acknowledged before. Some are closed while they catch up. */
  async #resumeWatches(client: QuorateClient): Promise<void> {
    const key = `soak/resumed/${this.#random.between(1, 10)}`;
    const { revision } = await client.put(key, 'latest');
    const resume = async (): Promise<void> => {
      const startRevision = Math.max(1, revision - this.#random.between(0, resumeMaxRevisions));
      const range = this.#random.pick([{ key }, { prefix: 'soak/resumed/' }, { prefix: 'soak/' }]);
      await using watch = client.watch(range, { startRevision });
      const closesEarly = this.#random.chance(0.3);
      for await (const { entry } of watch) {
        if (closesEarly || (entry.modRevision === revision && entry.keyText() === key)) return;
        if (entry.modRevision < startRevision || entry.modRevision > revision) {
          this.problems.push(
            `a watch from ${startRevision} got ${entry.modRevision} before the put at ${revision}`,
          );
          return;
        }
      }
    };
    await Promise.all(Array.from({ length: resumedWatches }, resume));
  }

  async #readEverything(client: QuorateClient): Promise<void> {
    for await (const entry of client.range({ prefix: 'soak/steady/' })) void entry;
  }
}
