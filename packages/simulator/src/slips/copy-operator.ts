import assert from 'node:assert/strict';
import type { OldCopies } from '../plan/draw-slips.ts';
import { chooseSide, type BranchChoice } from './choose-side.ts';
import type { CopyJudge } from './copy-judge.ts';
import { HostControl } from './host-control.ts';
import type { OperatorParts } from './operator.ts';
import { keysOf } from './slip-judge.ts';
import type { Volume } from './volume.ts';

/** A cluster has stopped serving stale data when the client has read none for so long. */
const quietMs = 2000;

/** Sets members back to old copies of their volumes, brings real volumes back, and then keeps one side. */
export class CopyOperator {
  readonly #parts: OperatorParts<CopyJudge>;
  readonly #control: HostControl;

  constructor(parts: OperatorParts<CopyJudge>) {
    this.#parts = parts;
    this.#control = new HostControl(parts.world, parts.hosts, parts.client);
  }

  async run(): Promise<void> {
    const { world, hosts, judge, troublemaker, backup } = this.#parts;
    const { slips, network, trace } = world;
    assert(slips.kind === 'old-copies');
    troublemaker.start();
    const setup = this.#control.setUp('real');
    const real = hosts.map((_, host) => this.#control.newVolume(setup, host, 'real'));
    await this.#control.start(real, [0, 0, 20, 300]);
    await this.#control.establish(real);
    const copies = await this.takeCopies(slips, real);
    await this.#work();
    await this.#setBack(slips, real, copies);
    await this.#work();
    for (const volume of slips.back.flatMap((host) => real[host] ?? [])) {
      if (this.#control.hostOf(volume).volume !== volume) this.#control.hostOf(volume).start(volume);
      await this.#control.pause([0, 0, 300, 2000, 6000]);
    }
    troublemaker.stop();
    network.heal();
    backup?.bucket.endFaults();
    await this.awaitNoStaleReads();
    const side =
      chooseSide(judge, slips.keeps) ?? chooseSide(judge, slips.keeps === 'real' ? 'copies' : 'real');
    if (side === null) trace.story('operator', 'needs a forced recovery');
    else await this.#keep(side, real);
  }

  async takeCopies(
    { hosts, taken }: Pick<OldCopies, 'hosts' | 'taken'>,
    real: readonly Volume[],
  ): Promise<readonly Volume[]> {
    const take = async (original: Volume): Promise<Volume> => {
      const copy = this.#control.newVolume(original.setup, original.initialMember.host, 'copy');
      this.#parts.world.trace.story('operator', `copies the volume ${original.name}`);
      this.#parts.judge.copies(original, copy);
      await copy.copyFrom(original);
      return copy;
    };
    if (taken === 'stopped') for (const host of this.#parts.hosts) host.stop();
    const copies = [];
    for (const original of hosts.flatMap((host) => real[host] ?? [])) {
      copies.push(await take(original));
      if (taken === 'apart') await this.#control.pause([20, 300, 1500]);
    }
    if (taken === 'stopped') await this.#control.start(real, [0]);
    return copies;
  }

  /** Lets the client write, and restarts some leaders, so that both sides have elections. */
  async #work(): Promise<void> {
    const { world, hosts } = this.#parts;
    for (let restarts = world.random.pick([0, 0, 1, 2]); ; restarts -= 1) {
      await this.#control.pause([100, 1000, 2500, 4000]);
      if (restarts === 0) return;
      const leader = hosts.find(({ member }) => member?.core?.role === 'leader');
      if (leader?.volume) leader.start(leader.volume);
    }
  }

  async #setBack(
    { hosts, others }: OldCopies,
    real: readonly Volume[],
    copies: readonly Volume[],
  ): Promise<void> {
    const { random } = this.#parts.world;
    const rest = real.filter(({ initialMember }) => !hosts.includes(initialMember.host));
    // A member that stops early lacks the last writes. If the others run, each host runs until it gets its copy.
    for (const host of others === 'run' ? [] : random.shuffled(this.#parts.hosts)) {
      host.stop();
      await this.#control.pause([0, 0, 0, 200]);
    }
    await Promise.all([
      this.#control.start(copies, [0, 0, 20, 300]),
      this.#control.start(others === 'restart' ? rest : [], [0, 300, 1500]),
    ]);
  }

  /** A cluster that lacks writes which one of its members or its backup has must stop serving. */
  async awaitNoStaleReads(): Promise<void> {
    const { world, judge, client, backup } = this.#parts;
    client.isWriting = false;
    judge.backedUp = (await backup?.spans()) ?? [];
    await this.#control.pause([quietMs]);
    await this.#control.until(
      () => `the cluster stops: ${judge.staleRead?.what}`,
      () => world.kernel.nowUs - (judge.staleRead?.atUs ?? 0) >= quietMs * 1000,
    );
    client.isWriting = true;
  }

  /** Starts the volumes of one side, and then the other hosts as they were. Replaces the members that cannot take part. */
  async #keep({ volumes, writes }: BranchChoice, real: readonly Volume[]): Promise<void> {
    const { world, hosts, judge, client, backup } = this.#parts;
    world.trace.story('operator', `keeps the data of ${volumes.map(({ name }) => name).join(', ')}`);
    const rest = real
      .filter(
        ({ initialMember }) => !volumes.some((volume) => volume.initialMember.host === initialMember.host),
      )
      .map((volume) => this.#control.hostOf(volume).volume ?? volume);
    for (const host of hosts) host.stop();
    await this.#control.start(world.random.shuffled(volumes), [0]);
    await this.#awaitService(writes);
    await this.#control.start(rest, [0, 300]);
    for (const volume of rest) {
      const needsOperator = (): boolean => {
        const { refusal } = judge.recordOf(volume);
        if (this.#control.hostOf(volume).keepsItsData) return true;
        return world.slips.replacesItself ? refusal === 'other-history' : refusal !== null;
      };
      await this.#control.until(`the member on ${volume.name} serves or stops`, () => {
        this.#control.disarm();
        return client.served.has(volume) || needsOperator();
      });
      if (!needsOperator()) continue;
      const empty = this.#control.newVolume(volume.setup, volume.initialMember.host, 'empty');
      empty.isReplacement = true;
      this.#control.hostOf(empty).start(empty);
    }
    await this.#awaitService(writes);
    if (backup !== null) {
      const isBackedUp = async (): Promise<boolean> => {
        this.#control.disarm();
        return backup.has(writes);
      };
      await this.#control.until('the backup has the data that is kept', isBackedUp, 300);
    }
  }

  /** Waits until every running host serves these writes, and one has taken another. */
  async #awaitService(writes: readonly string[]): Promise<void> {
    const { world, hosts, client } = this.#parts;
    const volumes = hosts.flatMap(({ volume }) => volume ?? []);
    client.served.clear();
    const written = client.writtenAt(volumes);
    await this.#control.until(`${volumes.map(({ name }) => name).join(', ')} serve`, () => {
      this.#control.disarm();
      return volumes.every((volume) => client.served.has(volume)) && client.writtenAt(volumes) > written;
    });
    for (const { store } of this.#control.replicasOf(volumes)) {
      const lost = store.isInstalling ? undefined : writes.find((key) => !keysOf(store).includes(key));
      if (lost !== undefined)
        world.report({
          property: 'kept-copies',
          explanation: `the side that is kept serves without ${lost}`,
        });
    }
  }
}
