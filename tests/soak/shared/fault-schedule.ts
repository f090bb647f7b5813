import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { type Ending, endings } from './loaded-processes.ts';
import { type MemberName, memberNames, type SharedCluster, type Worker } from './shared-cluster.ts';

/**
 * The faults of a run. Until the rolling restart, they spare the host of `a` and the guest of `b`, so that these two
 * live long. Each round has every fault once, in random order.
 */
export class FaultSchedule {
  readonly #cluster: SharedCluster;
  readonly #random: RandomStream;
  #round: string[] = [];
  #isRestarted = false;
  /** How often each fault has happened. */
  readonly counts: Map<string, number> = new Map();
  readonly #faults: Readonly<Record<string, () => Promise<void>>> = {
    'guest ends': async () => this.#endGuest(),
    'leading host is killed': async () => this.#takeOver('kill'),
    'leading host closes or exits': async () => this.#takeOver(this.#random.pick(['close', 'exit'])),
    'host is replaced behind a paused guest': async () => this.#replaceBehindGuest(),
    'host is paused': async () => this.#pauseHost(),
    'majority is lost': async () => this.#loseMajority(),
  };

  constructor(cluster: SharedCluster, seed: number) {
    this.#cluster = cluster;
    this.#random = seededRandom(seed);
  }

  get hasRunAll(): boolean {
    return Object.keys(this.#faults).every((name) => this.counts.has(name));
  }

  /** Runs the next fault, and resolves to its name when all six processes run again. */
  async next(): Promise<string> {
    if (this.#round.length === 0) this.#round = [...this.#random.shuffled(Object.keys(this.#faults))];
    const name = this.#round.pop() ?? '';
    await this.#faults[name]?.();
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    return name;
  }

  /** Closes and replaces all six processes, one at a time. */
  async restartAll(): Promise<void> {
    for (const member of memberNames) {
      const { host, guest } = await this.#cluster.rolesOf(member);
      for (const worker of [host, guest]) await this.#cluster.replace(worker, 'close');
    }
    this.#isRestarted = true;
    this.counts.set('rolling restart', 1);
  }

  #choose(member: MemberName): MemberName {
    return this.#isRestarted ? this.#random.pick(memberNames) : member;
  }

  async #endGuest(): Promise<void> {
    const { guest } = await this.#cluster.rolesOf(this.#choose('a'));
    await this.#cluster.replace(guest, this.#random.pick(endings));
  }

  async #takeOver(how: Ending): Promise<void> {
    const { host } = await this.#cluster.rolesOf(this.#choose('c'));
    await this.#cluster.makeLeader(host.member);
    // The backup uploads every few seconds, so it is met in any phase.
    await sleep(this.#random.integer(5_000));
    await this.#cluster.replace(host, how);
  }

  /** A running guest would take over. A paused one stays a guest, and wakes up with calls to a host that is gone. */
  async #replaceBehindGuest(): Promise<void> {
    const { host, guest } = await this.#cluster.rolesOf(this.#choose('b'));
    await whilePaused(guest, async () => this.#cluster.replace(host, this.#random.pick(endings)));
  }

  async #pauseHost(): Promise<void> {
    const { host } = await this.#cluster.rolesOf(this.#random.pick(memberNames));
    await whilePaused(host, async () => sleep(1_000 + this.#random.integer(4_000)));
  }

  /** Only `a` stays, until each of its processes has had a write refused. */
  async #loseMajority(): Promise<void> {
    const cluster = this.#cluster;
    const [a, b, c] = [await cluster.rolesOf('a'), await cluster.rolesOf('b'), await cluster.rolesOf('c')];
    await whilePaused(b.guest, async () => {
      for (const worker of [b.host, c.guest, c.host]) await cluster.end(worker, 'kill');
      await cluster.awaitProgress([a.host, a.guest], ['refusals']);
      await Promise.all((['b', 'c', 'c'] as const).map(async (member) => cluster.open(member)));
    });
    await cluster.startLoads();
  }
}

async function whilePaused({ process }: Worker, work: () => Promise<void>): Promise<void> {
  process.signal('SIGSTOP');
  await work();
  process.signal('SIGCONT');
}
