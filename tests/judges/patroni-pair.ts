import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../system/harness/eventually.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { findPostgres, giveToPostgres, PatroniNode, type PatroniOptions } from './patroni-node.ts';
import type { ProgramsCluster } from './programs-cluster.ts';

const samplePauseMs = 200;

/**
 * Two PostgreSQL servers under Patroni, with the settings of the guide. A sampler asks both servers for their roles as long
 * as the pair exists, and disposal fails if they were ever primaries at once.
 */
export class PatroniPair implements AsyncDisposable {
  readonly nodes: readonly [PatroniNode, PatroniNode];
  readonly #sampling: Promise<void>;
  readonly #splits: string[] = [];
  #samplesWithPrimary = 0;
  #isDisposed = false;
  #rows = 0;

  private constructor(nodes: readonly [PatroniNode, PatroniNode]) {
    this.nodes = nodes;
    this.#sampling = this.#sample();
  }

  /** Starts both nodes with the guide's block of `settings`, without waiting for them. */
  static async start(
    cluster: ProgramsCluster,
    settings: string,
    dynamic: NonNullable<PatroniOptions['dynamic']>,
  ): Promise<PatroniPair> {
    const programs = findPostgres() ?? assert.fail('PostgreSQL is not installed');
    const { directory } = cluster;
    await cluster.admit('patroni');
    await giveToPostgres(['', 'patroni.key'].map((name) => join(directory, 'certs', name)));
    const create = async (name: string): Promise<PatroniNode> => {
      const [restPort = 0, postgresPort = 0] = await freePorts(2);
      const node = await PatroniNode.create({ name, directory, programs, restPort, postgresPort, dynamic });
      await node.configureStore(await cluster.settings(settings, 'patroni'));
      return node;
    };
    const nodes = [await create('one'), await create('two')] as const;
    for (const node of nodes) await node.start();
    return new PatroniPair(nodes);
  }

  /** Waits until one server is the primary, the other streams from it, and Patroni knows both. Returns them in this order. */
  async settled(): Promise<readonly [PatroniNode, PatroniNode]> {
    const [one, two] = this.nodes;
    return this.waitUntil('there are a primary and a replica', async () => {
      const [primary, replica] = (await one.primarySince()) === null ? [two, one] : [one, two];
      const streaming = "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming'";
      assert.equal(await primary.query(streaming), replica.name);
      const members = await primary.members();
      assert.deepEqual(
        members.map(({ state }) => ['running', 'streaming'].includes(state)),
        [true, true],
      );
      assert.equal(members.find(({ role }) => role === 'leader')?.name, primary.name);
      return [primary, replica];
    });
  }

  /** Commits the next row. */
  async write(primary: PatroniNode): Promise<void> {
    await primary.query(
      `CREATE TABLE IF NOT EXISTS kept (number int); INSERT INTO kept VALUES (${this.#rows})`,
    );
    this.#rows += 1;
  }

  /** Waits until `primary` takes a write, and both servers have every row that was committed. */
  async replicatesFrom(primary: PatroniNode): Promise<void> {
    assert.equal((await this.settled())[0].name, primary.name);
    await this.write(primary);
    await this.waitUntil('both servers have all rows', async () => {
      for (const node of this.nodes)
        assert.equal(await node.query('SELECT count(*) FROM kept'), String(this.#rows));
    });
  }

  /** Like `eventually`, but a failure shows the logs of both nodes. */
  async waitUntil<T>(what: string, probe: () => Promise<T>): Promise<T> {
    try {
      return await eventually(what, async () => {
        // Each probe starts processes, which would otherwise slow down the servers.
        await sleep(samplePauseMs);
        return probe();
      });
    } catch (cause) {
      const logs = await Promise.all(this.nodes.map((node) => node.lastOutput()));
      throw new Error(logs.join('\n'), { cause });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await this.#sampling;
    await Promise.all(this.nodes.map((node) => node.kill()));
    assert.deepEqual(this.#splits, [], 'there were two primaries');
    assert.ok(this.#samplesWithPrimary > 0, 'the sampler never saw a primary');
  }

  async #sample(): Promise<void> {
    const [one, two] = this.nodes;
    while (!this.#isDisposed) {
      const [first, second] = [await one.primarySince(), await two.primarySince()];
      if (first !== null || second !== null) this.#samplesWithPrimary += 1;
      // A switchover may lie between two answers. But a primary stays one until it restarts, so a third answer decides.
      if (first !== null && second !== null && (await one.primarySince()) === first)
        this.#splits.push(new Date().toISOString());
      await sleep(samplePauseMs);
    }
  }
}
