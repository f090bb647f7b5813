import assert from 'node:assert/strict';
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { type Replica, ReplicaError } from '@quorate/replica';
import { clusterId } from '../cluster/simulated-member.ts';
import { rootAuthor } from '../workload/root-author.ts';
import { isPublished, type SlipClient } from './slip-client.ts';
import type { SlipHost } from './slip-host.ts';
import type { SlipWorld } from './slip-world.ts';
import { type Setup, Volume } from './volume.ts';

/** The longest time for anything that must happen. A refused connection is tried again after ten seconds. */
const patienceMs = 60_000;

/** The steps that all slips share: to make volumes, to start hosts with them, and to wait. */
export class HostControl {
  readonly #world: SlipWorld;
  readonly #hosts: readonly SlipHost[];
  readonly #client: SlipClient;

  constructor(world: SlipWorld, hosts: readonly SlipHost[], client: SlipClient) {
    this.#world = world;
    this.#hosts = hosts;
    this.#client = client;
  }

  /** Every setup has the same ids, as when the same command runs again. */
  setUp(name: string): Setup {
    return {
      name,
      clusterId,
      tokenHash: 1n,
      startsEmpty: name === 'second' && this.#world.slips.startsEmpty === true,
      initialMembers: initialMembersOf(
        this.#hosts.map((_, host) => host),
        0,
      ),
    };
  }

  /** Waits until the members have served some writes, and each has on its disk that all of them have run. */
  async establish(volumes: readonly Volume[]): Promise<void> {
    const names = volumes.map(({ name }) => name).join(', ');
    const isReady = (replica: Replica): boolean => {
      const { configuration, memberId } = replica.status();
      return isPublished(replica) && configuration.voters.includes(memberId);
    };
    await this.until(
      `${names} are ready`,
      () => this.replicasOf(volumes).filter(isReady).length === volumes.length,
    );
    this.#client.isWriting = true;
    // The commit index reaches a disk with the entries that follow.
    for (let round = 0; round < 2; round += 1) {
      const revision = Math.max(...this.replicasOf(volumes).map(({ store }) => store.revision));
      const hasMore = ({ store }: Replica): boolean => !store.isInstalling && store.revision > revision;
      await this.until(
        `${names} take writes`,
        () => this.replicasOf(volumes).filter(hasMore).length === volumes.length,
      );
    }
    // A follower applies committed entries even if its own disk stalls.
    const lastIndex = Math.max(...this.replicasOf(volumes).map(({ store }) => store.appliedIndex));
    await this.until(`${names} have that on their disks`, () =>
      volumes.every(
        (volume) => (this.hostOf(volume).member?.core?.state.persistence.durableIndex ?? 0) >= lastIndex,
      ),
    );
    await this.pause([0, 300, 1000]);
  }

  newVolume(setup: Setup, host: number, name: string): Volume {
    const initialMember = setup.initialMembers.find((each) => each.host === host);
    assert(initialMember !== undefined);
    return new Volume(this.#world.plan, setup, initialMember, `${name}-${initialMember.name}`);
  }

  hostOf({ initialMember }: Volume): SlipHost {
    const host = this.#hosts[initialMember.host];
    assert(host !== undefined);
    return host;
  }

  replicasOf(volumes: readonly Volume[]): readonly Replica[] {
    return volumes.flatMap((volume) => this.hostOf(volume).replica ?? []);
  }

  async start(volumes: readonly Volume[], gapsMs: readonly number[]): Promise<void> {
    for (const [at, volume] of volumes.entries()) {
      if (at > 0) await this.pause(gapsMs);
      this.hostOf(volume).start(volume);
    }
  }

  /** Asks the leader to clear the alarms STALE. A failure is left to the next call. */
  disarm(): void {
    const [world, hosts] = [this.#world, this.#hosts];
    const replica = hosts.find(({ member }) => member?.core?.role === 'leader')?.replica ?? null;
    if (replica === null || replica.store.isInstalling) return;
    for (const raised of replica.store.alarms().filter(({ alarm }) => alarm === AlarmType.STALE)) {
      world.trace.story('operator', 'disarms the alarm STALE');
      const call = { deadlineMs: replica.clock.monotonicMs() + 1000, author: rootAuthor };
      replica
        .propose({ $case: 'alarm', alarm: { ...raised, action: AlarmAction.DEACTIVATE } }, call)
        .catch((error: unknown) => {
          if (!(error instanceof ReplicaError)) throw error;
        });
    }
  }

  /** Waits for one of these times. */
  async pause(choicesMs: readonly number[]): Promise<void> {
    const { kernel, random } = this.#world;
    await new Promise<void>((resolve) => {
      kernel.schedule(random.pick(choicesMs) * 1000, resolve);
    });
  }

  /** A violation ends the run, so this never resolves if the condition does not come true in time. */
  async until(
    what: string | (() => string),
    isTrue: () => boolean | Promise<boolean>,
    everyMs = 20,
  ): Promise<void> {
    const { kernel, transfers, report } = this.#world;
    let deadlineUs = kernel.nowUs + patienceMs * 1000;
    for (let state = isTrue(); !(typeof state === 'boolean' ? state : await state); state = isTrue()) {
      if (kernel.nowUs > deadlineUs && transfers.extendDeadline()) deadlineUs += patienceMs * 1000;
      if (kernel.nowUs > deadlineUs)
        report({
          property: 'liveness',
          explanation: `the operator waits in vain until ${typeof what === 'string' ? what : what()}`,
        });
      await this.pause([everyMs]);
    }
  }
}

export function initialMembersOf(hosts: readonly number[], idOffset: number): Setup['initialMembers'] {
  return hosts.map((host) => ({ host, id: toMemberId(BigInt(idOffset + host + 1)), name: `n${host + 1}` }));
}
