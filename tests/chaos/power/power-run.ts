import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { LinkProxy, Network, PreciseClock } from '@quorate/bench';
import type { QuorateClient } from '@quorate/client';
import type { RandomStream } from '@quorate/raft/testing';
import type { MemberProcess } from '../../system/harness/member-process.ts';
import { TestCluster } from '../../system/harness/test-cluster.ts';
import { Ballast } from '../ballast.ts';
import type { ChaosOptions } from '../chaos-options.ts';
import { Ledger } from './ledger.ts';
import { VolatileDisk } from './volatile-disk.ts';

/** What a cluster does when the power fails. The first two come once in its life, and in this order. */
export const moments = [
  'founding',
  'version-raise',
  'writes',
  'log-compaction',
  'snapshot-installation',
  'history-compaction',
  'defragmentation',
  'restart',
] as const;
export type Moment = (typeof moments)[number];

const readyWords = 'ready to serve';
const damageWords = /repair|damaged|fetching a snapshot from another member/;
const writers = 4;
/** With fewer keys, the installation of a snapshot is too short to aim at. */
const keysMin = 2_000;
const timeoutMs = 120_000;
/** Clients make nilext writes only while those are quicker, which needs a distance between the members. */
const nilextDelayMs = 10;

/** A cluster whose members all lose power at once, again and again. */
export class PowerRun implements AsyncDisposable {
  readonly cluster: TestCluster;
  readonly ledger: Ledger;
  readonly #options: ChaosOptions;
  readonly #random: RandomStream;
  readonly #network: Network;
  readonly #stack: AsyncDisposableStack;
  readonly #disks: VolatileDisk[] = [];
  #ballast: Ballast | null = null;
  /** The highest cluster version that a client was told. */
  #version = 0;

  /** Prepares the members and their disks. The first loss starts them. */
  static async prepare(options: ChaosOptions, random: RandomStream): Promise<PowerRun> {
    await using stack = new AsyncDisposableStack();
    const network = new Network(stack.use(new PreciseClock()));
    const cluster = await TestCluster.prepare({
      members: options.members,
      electionTimeoutMs: 500,
      secure: false,
      flags: [
        '--heartbeat-interval=50',
        '--snapshot-count=60',
        '--snapshot-catchup-entries=20',
        '--hold-cluster-version',
        '--log-level=info',
        `--engine=${options.engine}`,
        `--replication=${options.replication}`,
        `--reads=${options.reads}`,
      ],
      exposePeer: async (name, port) =>
        options.replication === 'nilext'
          ? stack.use(await LinkProxy.forPeers(network, name, port)).port
          : port,
    });
    stack.use(cluster);
    const disks: VolatileDisk[] = [];
    for (const { plan } of cluster.members)
      disks.push(stack.use(await VolatileDisk.create(plan.dataDirectory)));
    const run = new PowerRun(options, random, cluster, network, stack.move());
    run.#disks.push(...disks);
    return run;
  }

  private constructor(
    options: ChaosOptions,
    random: RandomStream,
    cluster: TestCluster,
    network: Network,
    stack: AsyncDisposableStack,
  ) {
    this.#options = options;
    this.#random = random;
    this.cluster = cluster;
    this.#network = network;
    this.#stack = stack;
    this.ledger = new Ledger(random);
  }

  /**
   * Cuts the power at a moment, and starts the members again. Rejects if one fails or has lost something. Resolves to
   * whether the work of that moment was still unfinished.
   */
  async lose(moment: Moment): Promise<boolean> {
    const wasUnfinished = await this.#killAt(moment);
    for (const disk of this.#disks) if (this.#random.chance(0.4)) disk.flushSomePages(this.#random);
    await Promise.all(this.#disks.map((disk) => disk.losePower()));
    for (const member of this.cluster.members) member.start();
    const check = this.#check();
    for (let isChecked = false; !isChecked; ) {
      isChecked = await resolvesWithin(check, 250);
      this.#checkLogs();
      checkRunning(this.cluster.members);
    }
    if (moment === 'founding') await this.#setUp();
    if (moment === 'version-raise') await this.#raise(this.cluster.client);
    return wasUnfinished;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#killAll();
    await this.#stack[Symbol.asyncDispose]();
  }

  /** The client ends with the members, so that no retry replaces a lost write. */
  async #killAt(moment: Moment): Promise<boolean> {
    await using client = this.cluster.connect();
    const stop = new AbortController();
    const count = moment === 'founding' ? 0 : writers;
    const writing = Promise.all(Array.from({ length: count }, () => this.ledger.write(client, stop.signal)));
    let isFinished: () => boolean;
    try {
      const wanted = this.ledger.acknowledged + count * this.#random.between(2, 25);
      await this.#until('writes are acknowledged', () => this.ledger.acknowledged >= wanted);
      isFinished = await this.#reach(moment, client, stop.signal);
    } finally {
      await this.#killAll();
      stop.abort();
      await writing;
    }
    return !isFinished();
  }

  /** Resolves at the moment, to a function that tells afterwards whether its work was finished. */
  async #reach(moment: Moment, client: QuorateClient, signal: AbortSignal): Promise<() => boolean> {
    const { members } = this.cluster;
    switch (moment) {
      case 'writes':
        return () => false;
      case 'founding': {
        for (const member of members) member.start();
        const { dataDirectory } = this.#random.pick(members).plan;
        await this.#until('a member writes files', () => readdirSync(dataDirectory).length > 1);
        await sleep(this.#random.exponential(100));
        return () => members.every((member) => member.output().includes(readyWords));
      }
      case 'restart': {
        // A killed member finds its unflushed writes in the page cache, and must not take them for durable.
        await this.#killAll();
        const ready = members.map((member) => willLog(member, readyWords));
        const hasBegun = willLog(this.#random.pick(members), '"msg"');
        for (const member of members) member.start();
        await this.#until('a member starts', hasBegun);
        await sleep(this.#random.exponential(200));
        return () => ready.every((is) => is());
      }
      case 'log-compaction': {
        const compacted = members.map((member) => willLog(member, 'compacted the log'));
        await this.#until('a member compacts its log', () => compacted.some((has) => has()));
        return () => compacted.every((has) => has());
      }
      case 'snapshot-installation':
        return this.#reachInstallation();
      case 'version-raise':
        return this.#reachMiddleOf(this.#raise(client, signal));
      case 'history-compaction': {
        const { revision } = await client.rangePage({ key: 'any' });
        return this.#reachMiddleOf(client.compact(revision, { physical: true, signal }));
      }
      case 'defragmentation':
        return this.#reachMiddleOf(Promise.race(members.map((member) => defragment(member))));
    }
  }

  /** Waits for a random time, or until the call is answered. Its failure counts only before the power loss. */
  async #reachMiddleOf(call: Promise<unknown>): Promise<() => boolean> {
    // How long it takes depends on the machine, so the times range from 10 ms to more than a second.
    const isAnswered = await resolvesWithin(call, 10 * 2 ** this.#random.integer(8));
    return () => isAnswered;
  }

  async #reachInstallation(): Promise<() => boolean> {
    const follower = this.#random.pick(await this.cluster.followers());
    await follower.kill();
    const others = this.cluster.running;
    const compacted = others.map((member) => willLog(member, 'compacted the log', 2));
    await this.#until('the others compact their logs', () => compacted.every((has) => has()), others);
    const hasFetched = willLog(follower, 'has fetched the snapshot');
    const hasInstalled = willLog(follower, 'installed the snapshot');
    follower.start();
    await this.#until('the follower fetches a snapshot', hasFetched);
    const endMs = performance.now() + this.#random.exponential(80);
    await this.#until('it is installed', () => hasInstalled() || performance.now() > endMs);
    return hasInstalled;
  }

  async #raise(client: QuorateClient, signal?: AbortSignal): Promise<void> {
    this.#version = await client.raiseClusterVersion(signal === undefined ? {} : { signal });
  }

  async #setUp(): Promise<void> {
    const { cluster } = this;
    this.#ballast = await Ballast.write(cluster.client, Math.max(keysMin, this.#options.keys));
    for (const { id, name } of await cluster.client.members()) this.#network.introduce(id, name);
    const names = cluster.members.map(({ name }) => name);
    const paths = names.flatMap((from) => names.map((to) => ({ from, to })));
    this.#network.disturb(paths, { kind: 'delay', delayMs: nilextDelayMs });
  }

  async #check(): Promise<void> {
    for (const member of this.cluster.members) {
      const client = this.#stack.use(this.cluster.connect({ endpoints: member.endpoint }));
      await this.ledger.check(client);
      await this.#ballast?.check(client);
      const { version } = await client.clusterVersion();
      assert(version >= this.#version, `the cluster version fell from ${this.#version} to ${version}`);
      this.#version = version;
      await client.close();
    }
  }

  /** A member that repairs its data from the others would hide the loss. */
  #checkLogs(): void {
    for (const member of this.cluster.members) {
      const complaint = member
        .logLines()
        .find(({ level, msg }) => level === 'error' || damageWords.test(msg));
      assert(complaint === undefined, `${member.name} says: ${complaint?.msg}`);
    }
  }

  async #killAll(): Promise<void> {
    await Promise.all(this.cluster.members.map((member) => member.kill()));
  }

  /** Polls often enough to aim at a step of some milliseconds. Rejects as soon as one of the members has ended. */
  async #until(what: string, isDone: () => boolean, members = this.cluster.members): Promise<void> {
    for (const endMs = performance.now() + timeoutMs; !isDone(); await sleep(3)) {
      checkRunning(members);
      assert(performance.now() < endMs, `not within ${timeoutMs} ms: ${what}`);
    }
  }
}

/** Returns a function that tells whether the member has logged the words so often from now on. */
function willLog(member: MemberProcess, words: string, times = 1): () => boolean {
  const start = member.output().length;
  return () => member.output().slice(start).split(words).length > times;
}

function checkRunning(members: readonly MemberProcess[]): void {
  for (const member of members)
    assert(member.isRunning, `${member.name} ended itself:\n${member.lastOutput()}`);
}

function resolvesWithin(work: Promise<unknown>, ms: number): Promise<boolean> {
  return Promise.race([work.then(() => true), sleep(ms, false, { ref: false })]);
}

async function defragment({ clientUrl }: MemberProcess): Promise<void> {
  const response = await fetch(`${clientUrl}/v3/maintenance/defragment`, { method: 'POST', body: '{}' });
  assert(response.ok, await response.text());
}
