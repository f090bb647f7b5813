import assert from 'node:assert/strict';
import type { Replica } from '@quorate/replica';
import { clusterId } from '../cluster/simulated-member.ts';
import type { Beginning, SharedBackup, Swap } from '../plan/draw-slips.ts';
import { initialMembersOf, HostControl } from './host-control.ts';
import type { SlipBackup } from './slip-backup.ts';
import type { SlipClient } from './slip-client.ts';
import type { SlipHost } from './slip-host.ts';
import { keysOf, type SlipJudge } from './slip-judge.ts';
import type { SlipWorld } from './slip-world.ts';
import type { Troublemaker } from './troublemaker.ts';
import type { Setup, Volume } from './volume.ts';

const restoredClusterId = clusterId + 1n;

export type OperatorParts<Judge> = {
  readonly world: SlipWorld;
  readonly hosts: readonly SlipHost[];
  /** The hosts of a second cluster, if the slip has one. */
  readonly stagingHosts: readonly SlipHost[];
  readonly judge: Judge;
  readonly client: SlipClient;
  readonly troublemaker: Troublemaker;
  readonly backup: SlipBackup | null;
};

/** Makes the slip of the plan, and then gives each timeline its own volumes back. */
export class Operator {
  readonly #world: SlipWorld;
  readonly #hosts: readonly SlipHost[];
  readonly #stagingHosts: readonly SlipHost[];
  readonly #judge: SlipJudge;
  readonly #client: SlipClient;
  readonly #troublemaker: Troublemaker;
  readonly #backup: SlipBackup | null;
  readonly #control: HostControl;
  readonly #all: readonly number[];
  /** The content of the snapshot that is restored. */
  #snapshot: readonly Uint8Array[] = [];

  constructor({ world, hosts, stagingHosts, judge, client, troublemaker, backup }: OperatorParts<SlipJudge>) {
    this.#world = world;
    this.#hosts = hosts;
    this.#stagingHosts = stagingHosts;
    this.#judge = judge;
    this.#client = client;
    this.#troublemaker = troublemaker;
    this.#backup = backup;
    this.#control = new HostControl(world, hosts, client);
    this.#all = hosts.map((_, host) => host);
  }

  async run(): Promise<void> {
    this.#troublemaker.start();
    this.#disarmFromNowOn();
    await this.#slip();
    this.#troublemaker.stop();
    this.#backup?.bucket.endFaults();
    const backedUp: (readonly string[])[] = [];
    for (const timeline of this.#judge.servedTimelines) {
      await this.#bringBack(timeline);
      if (this.#backup !== null) backedUp.push(await this.#awaitBackup(this.#backup, timeline));
      for (const writes of backedUp.slice(0, -1)) {
        if ((await this.#backup?.has(writes)) === true) continue;
        const explanation = `the backup has lost writes up to ${writes.at(-1)} while the history of ${timeline} ran`;
        this.#world.report({ property: 'backup-histories', explanation });
      }
    }
    await this.#backup?.checkChoice();
  }

  /** Resolves with the writes that the running timeline has acknowledged so far, when the bucket has them. */
  async #awaitBackup(backup: SlipBackup, timeline: string): Promise<readonly string[]> {
    const { timelines } = this.#judge;
    const writes = [...timelines.acknowledged].filter((key) => timelines.timelineOf(key) === timeline);
    await this.#control.until(
      `the backup has the history that begins with ${timeline}`,
      async () => backup.has(writes),
      300,
    );
    return writes;
  }

  async #slip(): Promise<void> {
    const { slips } = this.#world;
    assert(slips.kind !== 'old-copies');
    if (slips.kind === 'shared-backup-url') return this.#shareBackup(slips);
    let first = await this.#begin(this.#control.setUp('first'), this.#all, 'bootstrap');
    if (slips.kind === 'interrupted-bootstrap') {
      await this.#interrupt(slips.entries, slips.back);
      return this.#swap(first, slips, this.#control.setUp('second'), 'bootstrap');
    }
    await this.#control.establish(first);
    switch (slips.kind) {
      case 'missing-volumes':
        return this.#swap(first, slips, this.#control.setUp('second'), 'bootstrap');
      case 'second-restore':
        await this.#takeSnapshot();
        for (const host of this.#hosts) host.stop();
        first = await this.#begin(this.#control.setUp('restored'), this.#all, slips.first);
        await this.#control.establish(first);
        return this.#swap(first, slips, this.#control.setUp('second'), slips.second);
      case 'reused-addresses': {
        const initialMembers = initialMembersOf(
          slips.hosts.toSorted((one, other) => one - other),
          100,
        );
        const ids = slips.hasSameClusterId ? {} : { clusterId: clusterId + 2n };
        return this.#swap(
          first,
          slips,
          { ...this.#control.setUp('second'), ...ids, initialMembers, tokenHash: 2n },
          'bootstrap',
        );
      }
      case 'rollback':
        return this.#rollBack(first, slips.host);
    }
  }

  /** The operator keeps a cluster that began empty. The judge has seen the alarm by then. */
  #disarmFromNowOn(): void {
    this.#control.disarm();
    this.#world.kernel.schedule(500_000, () => this.#disarmFromNowOn());
  }

  /** Bootstraps production beside the backup of staging, which has no write yet or is out of sight. */
  async #shareBackup({ writes, isDownAtStart }: SharedBackup): Promise<void> {
    const { kernel, slips } = this.#world;
    const backup = this.#backup;
    assert(backup !== null);
    const { objects } = backup.bucket.content;
    const control = new HostControl(this.#world, this.#stagingHosts, this.#client);
    const setup = control.setUp('staging');
    const staging = this.#all.map((host) => control.newVolume(setup, host, setup.name));
    const writeInStaging = async (): Promise<void> => {
      this.#client.spared = null;
      await control.establish(staging);
      await control.until('staging acknowledges a write', () => this.#client.writtenAt(staging) > 0);
      for (const timeline of this.#judge.servedTimelines) await this.#awaitBackup(backup, timeline);
      for (const host of this.#stagingHosts) host.stop();
      // Its last requests reach the bucket.
      await control.pause([3000]);
    };
    this.#client.spared = setup;
    await control.start(staging, [0, 20]);
    await control.until('staging has a chain', () =>
      objects.keys().some((name) => name.endsWith('.snapshot')),
    );
    if (writes === 'before') await writeInStaging();
    const hidden = writes === 'before' && !isDownAtStart ? [...objects] : [];
    for (const [name] of hidden) objects.delete(name);
    if (isDownAtStart)
      backup.bucket.addFault({ kind: 'down', atMs: kernel.nowUs / 1000, forMs: 6000, host: null });
    const production = await this.#begin(this.#control.setUp('production'), this.#all, 'bootstrap');
    await this.#control.establish(production);
    for (const [name, bytes] of hidden) objects.set(name, bytes);
    if (writes === 'after') await writeInStaging();
    // A disk that fails can lose the note of the bootstrap.
    const sound = production.filter(({ hasFailed, setup: { startsEmpty } }) => !hasFailed && !startsEmpty);
    const isWatched = sound.length === production.length || sound.some((each) => each.hasMissedBackup);
    if (writes === 'before' && isWatched && slips.isFolder === true)
      await control.until(
        'production stops for the backup that it has missed',
        () => this.#judge.figures.staleAlarms > 0,
      );
    else await control.pause([3000]);
  }

  /** Starts these hosts with new volumes, one after the other. */
  async #begin(setup: Setup, hosts: readonly number[], beginning: Beginning): Promise<readonly Volume[]> {
    const volumes = hosts.map((host) => this.#control.newVolume(setup, host, setup.name));
    const restored = { bootstrap: [], 'restore-each': volumes, 'restore-one': volumes.slice(0, 1) }[
      beginning
    ];
    for (const volume of restored) await volume.restore(this.#snapshot, restoredClusterId);
    if (beginning === 'restore-one' && this.#world.slips.isToldNew) {
      // Hosts that are told to be new bootstrap an empty cluster if they do not reach the restored member.
      this.#troublemaker.pauseUntil(
        () =>
          volumes.every((volume) => this.#control.hostOf(volume).volume === volume) &&
          this.#control.replicasOf(volumes).length === volumes.length,
      );
    }
    await this.#control.start(volumes, [0, 0, 20, 300]);
    return volumes;
  }

  async #swap(first: readonly Volume[], swap: Swap, setup: Setup, beginning: Beginning): Promise<void> {
    const { slips, random } = this.#world;
    // A member that stops early lacks the last writes.
    for (const host of random.shuffled(this.#hosts)) {
      host.stop();
      await this.#control.pause([0, 0, 0, 200]);
    }
    const others = first.filter(
      ({ initialMember }) => !swap.areOthersDown && !swap.hosts.includes(initialMember.host),
    );
    const [second] = await Promise.all([
      this.#begin(setup, swap.hosts, beginning),
      this.#control.start(others, [0, 300, 1500]),
    ]);
    const isWhole = swap.hosts.length === this.#hosts.length;
    if (slips.kind === 'interrupted-bootstrap' || swap.replacesMember || (isWhole && random.chance(0.7))) {
      await this.#control.establish(second);
    } else {
      await this.#control.pause([300, 1000, 2000, 4000]);
    }
    if (swap.replacesMember) await this.#wipeOne(second);
    const back = swap.back.flatMap((host) => first[host] ?? []);
    if (swap.losesLog) back[0]?.loseLog();
    if (random.chance(0.3)) await this.#restartAllBut(swap.back);
    await this.#control.start(back, [0, 0, 300, 2000]);
    await this.#control.pause([1500, 3000]);
  }

  /** After that no member remembers what its peers have said. */
  async #restartAllBut(hosts: readonly number[]): Promise<void> {
    const volumes = this.#hosts.flatMap(({ volume }, host) => (hosts.includes(host) ? [] : (volume ?? [])));
    for (const host of this.#hosts) host.stop();
    await this.#control.start(volumes, [0]);
  }

  async #wipeOne(volumes: readonly Volume[]): Promise<void> {
    const wiped = this.#world.random.pick(volumes);
    const empty = this.#control.newVolume(wiped.setup, wiped.initialMember.host, 'wiped');
    this.#control.hostOf(empty).start(empty);
    await this.#control.establish(volumes.map((volume) => (volume === wiped ? empty : volume)));
  }

  /** Stops all hosts in the middle of the bootstrap, before any write. */
  async #interrupt(entries: number, watched: readonly number[]): Promise<void> {
    const wanted = Math.min(entries, 3 + this.#hosts.length);
    const hasEntries = ({ member }: SlipHost): boolean =>
      (member?.core?.state.persistence.durableIndex ?? 0) >= wanted;
    await this.#control.until(
      'the first entries are written',
      () => this.#hosts.some((host, number) => watched.includes(number) && hasEntries(host)),
      0.5,
    );
    for (const host of this.#hosts) host.stop();
  }

  /**
   * Sets a member's volume back while its peers keep running. They have all entries by then, so that it cannot form a majority
   * with members that lag. It must notice unless it was a follower and its leader, the only one that has heard it, is replaced.
   */
  async #rollBack(volumes: readonly Volume[], number: number): Promise<void> {
    const { network, plan, report } = this.#world;
    const original = volumes[number];
    assert(original !== undefined);
    const host = this.#control.hostOf(original);
    const copy = this.#control.newVolume(original.setup, number, 'copy');
    const copiedIndex = Math.max(
      ...this.#control.replicasOf(volumes).map((replica) => replica.status().lastIndex),
    );
    await copy.copyFrom(original);
    copy.harm = 'rolled-back';
    this.#troublemaker.stop();
    network.heal();
    await this.#control.until(
      'the cluster goes on',
      () => (host.replica?.status().commitIndex ?? 0) > copiedIndex + 2,
    );
    this.#client.isWriting = false;
    await this.#control.pause([2 * plan.tickMs * plan.electionTimeoutTicks]);
    await this.#control.until('all members have all entries', () => this.#areLevel(volumes));
    const before = host.replica?.status();
    host.start(copy);
    const hasStopped = (): boolean => this.#judge.stoppedWith('damaged').includes(copy);
    await this.#control.until(
      'the rolled-back member stops or serves',
      () => hasStopped() || this.#client.served.has(copy),
    );
    const isWitnessed = before?.role === 'leader' || host.replica?.status().term === before?.term;
    if (!hasStopped() && isWitnessed) {
      report({
        property: 'rollback',
        explanation: `${copy.initialMember.name} serves again with an earlier volume`,
      });
    }
    this.#client.isWriting = true;
    this.#troublemaker.start();
    await this.#control.pause([300, 2000]);
    // A member that cannot replace itself stays out until it has its real volume.
    if (hasStopped() && !this.#world.slips.replacesItself) host.start(original);
    await this.#control.establish(this.#hosts.flatMap(({ volume }) => volume ?? []));
  }

  /** Starts the hosts that have a volume of this timeline, and no others. Each of them must serve, and one must take a write. */
  async #bringBack(timeline: string): Promise<void> {
    const { network, random, trace } = this.#world;
    const volumes = this.#judge.volumesOf(timeline);
    trace.story('operator', `brings back the history that begins with ${timeline}`);
    for (const host of this.#hosts) host.stop();
    network.heal();
    this.#client.served.clear();
    const written = this.#client.writtenAt(volumes);
    await this.#control.start(random.shuffled(volumes), [0]);
    await this.#control.until(
      `${volumes.map(({ name }) => name).join(', ')} serve their history again`,
      () =>
        volumes.every((volume) => this.#client.served.has(volume)) &&
        this.#client.writtenAt(volumes) > written,
    );
  }

  #areLevel(volumes: readonly Volume[]): boolean {
    const indexes = volumes.flatMap((volume) => {
      const core = this.#control.hostOf(volume).member?.core;
      return [core?.state.log.lastIndex, core?.commit, core?.state.persistence.durableIndex];
    });
    return new Set(indexes).size === 1;
  }

  async #takeSnapshot(): Promise<void> {
    const findStore = (): Replica['store'] | undefined =>
      this.#hosts.map(({ replica }) => replica?.store).find((each) => each?.isInstalling === false);
    await this.#control.until('a member can give a snapshot', () => findStore() !== undefined);
    const store = findStore();
    assert(store !== undefined);
    const snapshot = store.openSnapshot();
    this.#snapshot = [...snapshot.chunks()];
    snapshot.close();
    this.#judge.timelines.restore(restoredClusterId, keysOf(store));
  }
}
