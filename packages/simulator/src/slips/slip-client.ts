import { type Replica, ReplicaError } from '@quorate/replica';
import { toBytes } from '../workload/requests.ts';
import { rootAuthor } from '../workload/root-author.ts';
import type { SlipHost } from './slip-host.ts';
import type { SlipWorld } from './slip-world.ts';
import type { Setup, Volume } from './volume.ts';

const thinkMeanMs = 60;
const deadlineMs = 1000;

/** Sees what the client is told. */
export interface ClientWatcher {
  acknowledged(key: string): void;
  /** A linearizable read begins. Returns the function that checks the member when it may answer. */
  reads(): (volume: Volume, replica: Replica) => void;
}

/** Writes new keys and reads all keys, at any host whose member is ready for clients, whatever timeline that has. */
export class SlipClient {
  isWriting = false;
  /** The cluster that gets no writes meanwhile. */
  spared: Setup | null = null;
  /** The volumes whose members have answered a linearizable read since this was last cleared. */
  readonly served = new Set<Volume>();
  /** The number of acknowledged writes by the volume of the member that answered. */
  readonly #written = new Map<Volume, number>();
  readonly #world: SlipWorld;
  readonly #hosts: readonly SlipHost[];
  readonly #judge: ClientWatcher;
  #writes = 0;

  constructor(world: SlipWorld, hosts: readonly SlipHost[], judge: ClientWatcher) {
    this.#world = world;
    this.#hosts = hosts;
    this.#judge = judge;
  }

  /** The number of writes that the members on these volumes have acknowledged. */
  writtenAt(volumes: readonly Volume[]): number {
    return volumes.reduce((sum, volume) => sum + (this.#written.get(volume) ?? 0), 0);
  }

  start(): void {
    const { kernel, random } = this.#world;
    // Each check reads all keys, so a long run must not go on at the first pace.
    const meanMs = thinkMeanMs * (1 + this.#writes / 50);
    kernel.schedule(random.exponential(meanMs * 1000), () => this.start());
    const { volume, replica } = random.pick(this.#hosts);
    if (volume === null || replica === null || !isPublished(replica)) return;
    const call =
      this.isWriting && volume.setup !== this.spared && random.chance(0.6)
        ? this.#write(volume, replica)
        : this.#read(volume, replica);
    void call.catch((error: unknown) => {
      if (!(error instanceof ReplicaError)) throw error;
      this.#world.trace.detail('client', () => `gets ${error.code} from ${volume.initialMember.name}`);
    });
  }

  async #write(volume: Volume, replica: Replica): Promise<void> {
    this.#writes += 1;
    const key = `w${this.#writes}`;
    const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
    const put = { key: toBytes(key), value: toBytes(volume.name), lease: 0n, ...flags };
    await replica.propose({ $case: 'put', put }, { ...callOf(replica), author: rootAuthor });
    this.#world.trace.detail('client', () => `has written ${key} at ${volume.initialMember.name}`);
    this.#judge.acknowledged(key);
    this.#written.set(volume, this.writtenAt([volume]) + 1);
  }

  async #read(volume: Volume, replica: Replica): Promise<void> {
    const check = this.#judge.reads();
    await replica.linearize(callOf(replica));
    if (replica.store.isInstalling) return;
    check(volume, replica);
    this.served.add(volume);
  }
}

/** A server takes clients when its member has published itself with this directory. */
export function isPublished(replica: Replica): boolean {
  const { store, directory } = replica;
  const { memberId, unpublished } = directory.identity;
  return unpublished !== true && !store.isInstalling && store.memberAttributes().has(memberId);
}

function callOf({ clock }: Replica): { readonly deadlineMs: number } {
  return { deadlineMs: clock.monotonicMs() + deadlineMs };
}
