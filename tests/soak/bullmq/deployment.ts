import assert from 'node:assert/strict';
import { join } from 'node:path';
import { QuorateClient } from 'quorate';
import { eventually } from '../../system/harness/eventually.ts';
import { freePorts } from '../../system/harness/free-ports.ts';
import { Release } from '../../system/harness/releases.ts';
import { hostOf, SharingProcess } from '../../system/harness/sharing-process.ts';
import { patient } from '../shared/bulk.ts';
import type { Access, Load, ProgramCommands } from './program.ts';
import type { Connection } from './redis-trap.ts';
import { oldRelease } from './workload.ts';

const program = join(import.meta.dirname, 'program.ts');
/** The log reaches its full length early in the run. */
const settings = { 'snapshot-count': 2_000 };

export const setups = ['shared', 'members'] as const;

export type Setup = (typeof setups)[number];
/** What a process does, and its replacement after it. A process without loads is one of three members. */
type Post = { readonly title: string; readonly access: Access; readonly loads: readonly Load[] };
export type Running = Post & { readonly name: string; readonly process: SharingProcess<ProgramCommands> };

/**
 * The processes of a run. In a shared store, one of the workers and producers is the host. Three members have processes
 * of their own, and are called over TCP. Disposal kills all processes.
 */
export class Deployment implements AsyncDisposable {
  readonly setup: Setup;
  /** It never becomes a host. */
  readonly observer: QuorateClient;
  readonly running: Set<Running> = new Set();
  readonly #directory: string;
  readonly #posts: readonly Post[];
  readonly #seed: number;
  readonly #redis: Connection;
  #startCount = 0;

  static async prepare(
    setup: Setup,
    directory: string,
    seed: number,
    redis: Connection,
  ): Promise<Deployment> {
    const plan = setup === 'shared' ? await planShared(directory) : await planMembers(directory);
    return new Deployment(setup, directory, seed, redis, plan);
  }

  private constructor(
    setup: Setup,
    directory: string,
    seed: number,
    redis: Connection,
    { endpoints, posts }: Layout,
  ) {
    this.#redis = redis;
    this.setup = setup;
    this.observer = new QuorateClient({ endpoints, ...patient });
    this.#directory = directory;
    this.#posts = posts;
    this.#seed = seed;
  }

  /** The process with both loads, which is never killed and never hosts. */
  get steady(): Running {
    const found = [...this.running].find(({ loads }) => loads.length === 2);
    assert.ok(found !== undefined);
    return found;
  }

  get members(): readonly Running[] {
    return [...this.running].filter(({ loads }) => loads.length === 0);
  }

  async start(): Promise<void> {
    // A process that cannot host needs one of the others.
    for (const mayHost of [true, false]) {
      const posts = this.#posts.filter(
        ({ access }) => mayHost === ('member' in access && access.member.mayHost !== false),
      );
      await Promise.all(posts.map(async (post) => this.#open(post)));
    }
    await this.observer.get('any');
    await eventually('the backlog is filled', async () => this.steady.process.call('fillBacklog'));
    for (const each of this.running) await this.#startLoads(each);
  }

  /** Kills processes, awaits `meanwhile`, and starts their replacements. */
  async replace(victims: readonly Running[], meanwhile?: () => Promise<unknown>): Promise<void> {
    await Promise.all(victims.map(async ({ process }) => process.end('kill')));
    for (const victim of victims) this.running.delete(victim);
    await meanwhile?.();
    await Promise.all(victims.map(async (victim) => this.#startLoads(await this.#open(victim))));
  }

  /** The host of the shared store, or the leader of the three members. */
  async host(): Promise<Running> {
    return eventually('a process hosts or leads', async () => {
      // The computing process never hosts, and takes seconds to say so.
      const all = [...this.running].filter(({ loads }) => !loads.includes('computing'));
      const process = this.setup === 'shared' ? await hostOf(all.map((each) => each.process)) : null;
      const leader =
        this.setup === 'members' ? (await this.#statuses()).findIndex((each) => each.isLeader) : null;
      const found = all.find((each) => each.process === process || each.title === `m${leader}`);
      assert.ok(found !== undefined);
      return found;
    });
  }

  async makeLeader({ title }: Running): Promise<void> {
    await eventually(`${title} becomes the leader`, async () => {
      const statuses = await this.#statuses();
      const [leader, wanted] = [statuses.find(({ isLeader }) => isLeader), statuses[Number(title.slice(1))]];
      assert.ok(leader !== undefined && wanted !== undefined);
      if (leader !== wanted) await this.observer.moveLeader(leader.endpoint, wanted.memberId);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.observer.close();
    await Promise.all([...this.running].map(async ({ process }) => process.kill()));
  }

  async #statuses() {
    return Promise.all(this.observer.endpoints.map(async (endpoint) => this.observer.status(endpoint)));
  }

  async #open({ title, access, loads }: Post): Promise<Running> {
    const name = `${title}-${(this.#startCount += 1)}`;
    const process = SharingProcess.start<ProgramCommands>('process', program);
    const running = { title, access, loads, name, process };
    this.running.add(running);
    await process.call('open', access, this.#directory, name, this.#redis);
    return running;
  }

  async #startLoads({ name, process, loads }: Running): Promise<void> {
    await process.call('startLoads', loads, this.#seed + Number(name.split('-').at(-1)));
  }
}

type Layout = { readonly endpoints: readonly string[]; readonly posts: readonly Post[] };

/**
 * There are two workers and two producers, so that one of each is a guest. The computing worker never hosts, because it would
 * block the store. Nor does release 2.0.0, because the soak judges the current member.
 */
async function planShared(directory: string): Promise<Layout> {
  // The first call installs the release, with a warning that no process of the run may print.
  await Release.of(oldRelease);
  const member = { dataDir: join(directory, 'store'), shared: true, settings };
  const loads = ['worker', 'producer', 'worker', 'producer'] as const;
  const guest = { member: { dataDir: member.dataDir, shared: true, mayHost: false } };
  return {
    endpoints: [`unix://${join(member.dataDir, 'sockets/client.sock')}`],
    posts: [
      ...loads.map((load) => ({ title: load, access: { member }, loads: [load] })),
      { title: 'old', access: { ...guest, release: oldRelease }, loads: ['old'] },
      { title: 'computing', access: guest, loads: ['computing'] },
      { title: 'steady', access: guest, loads: ['worker', 'producer'] },
    ],
  };
}

async function planMembers(directory: string): Promise<Layout> {
  const addresses = (await freePorts(6)).map((port) => `127.0.0.1:${port}`);
  const endpoints = addresses.slice(0, 3);
  const members = Object.fromEntries(addresses.slice(3).map((address, index) => [`m${index}`, address]));
  const memberPosts = endpoints.map((endpoint, index): Post => {
    const name = `m${index}`;
    const member = { dataDir: join(directory, name), name, members, settings };
    return {
      title: name,
      access: { member: { ...member, listenClientUrls: [`http://${endpoint}`] } },
      loads: [],
    };
  });
  return {
    endpoints,
    posts: [
      ...memberPosts,
      { title: 'worker', access: { endpoints }, loads: ['worker'] },
      { title: 'producer', access: { endpoints }, loads: ['producer'] },
      { title: 'computing', access: { endpoints }, loads: ['computing'] },
      { title: 'steady', access: { endpoints }, loads: ['worker', 'producer'] },
    ],
  };
}
