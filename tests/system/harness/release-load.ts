import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { quorate } from './command.ts';
import { eventually, HopelessError } from './eventually.ts';
import type { TestCluster } from './test-cluster.ts';

/** Writes through this release's command and client all the time, each key once. `release-embedder.ts` adds to it. */
export class UpgradeLoad implements AsyncDisposable {
  readonly #cluster: TestCluster;
  readonly #acknowledged: string[] = [];
  readonly #failures: string[] = [];
  readonly #loops: readonly Promise<void>[];
  #isStopping = false;
  /**
   * The processes that have caught up. The command calls only these, as behind a load balancer. Without sessions, a member
   * that forwards a write and then installs a snapshot cannot tell the outcome.
   */
  #readyPids: readonly (number | null)[];

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    this.#readyPids = cluster.members.map(({ pid }) => pid);
    const { client } = cluster;
    const writes = {
      command: async (key: string) => {
        const args = ['put', key, 'value', '--timeout=2m'];
        const ready = cluster.members.filter(({ pid }) => this.#readyPids.includes(pid));
        const environment = cluster.environment(ready.map(({ endpoint }) => endpoint));
        const { code, stderr } = await quorate(args, { environment });
        assert.equal(code, 0, stderr);
      },
      // Puts that start together share a command.
      put: async (key: string) =>
        Promise.all([key, `${key}/b`, `${key}/c`].map((each) => client.put(each, 'value'))),
      set: async (key: string) => client.set(key, 'value'),
      ttl: async (key: string) => client.put(key, 'value', { ttlSeconds: 3_600 }),
    };
    this.#loops = Object.entries(writes).map(([name, write]) => this.#loop(name, write));
  }

  /** Waits until each writer has made another write, and fails if one has failed. All members must have caught up. */
  async progress(writers = ['command', 'put', 'set', 'ttl']): Promise<void> {
    this.#readyPids = this.#cluster.members.map(({ pid }) => pid);
    const before = new Set(this.#keys());
    await eventually('all writers make progress', () => {
      for (const member of this.#cluster.members) {
        if (!member.isRunning) throw new HopelessError(`${member.name} has ended:\n${member.lastOutput()}`);
      }
      if (this.#allFailures().length > 0) return;
      const added = this.#keys().filter((key) => !before.has(key));
      for (const name of writers) {
        assert(
          added.some((key) => key.startsWith(`load/${name}/`)),
          `${name} has not written`,
        );
      }
    });
    assert.deepEqual(this.#allFailures(), []);
  }

  /** Stops, and checks that no write has failed, and that each member has each write exactly once. */
  async finish(): Promise<number> {
    await this[Symbol.asyncDispose]();
    assert.deepEqual(this.#allFailures(), []);
    const keys = this.#keys();
    for (const member of this.#cluster.members) {
      const found = new Set<string>();
      await this.#cluster.onlyThrough(member, async (client) => {
        await client.get('any'); // The member catches up.
        for await (const entry of client.range({ prefix: 'load/' }, { serializable: true })) {
          assert.deepEqual([entry.text(), entry.version], ['value', 1], entry.keyText());
          found.add(entry.keyText());
        }
      });
      assert.deepEqual(
        keys.filter((key) => !found.has(key)),
        [],
        `${member.name} has lost writes`,
      );
    }
    return keys.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#loops);
  }

  async #loop(name: string, write: (key: string) => Promise<unknown>): Promise<void> {
    for (let number = 0; !this.#isStopping; number += 1) {
      const key = `load/${name}/${number}`;
      await write(key).then(
        () => this.#acknowledged.push(key),
        (error: unknown) => this.#failures.push(`${key}: ${String(error)}`),
      );
      await sleep(100);
    }
  }

  #keys(): readonly string[] {
    return [...this.#acknowledged, ...this.#embedded('acknowledged').map(({ key }) => String(key))];
  }

  #allFailures(): readonly string[] {
    return [...this.#failures, ...this.#embedded('failed').map((line) => JSON.stringify(line))];
  }

  #embedded(outcome: string) {
    return this.#cluster
      .member(0)
      .logLines()
      .filter(({ msg }) => msg === outcome);
  }
}
