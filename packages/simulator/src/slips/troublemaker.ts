import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import type { SlipTrouble } from '../plan/draw-slips.ts';
import type { SlipHost } from './slip-host.ts';
import type { SlipWorld } from './slip-world.ts';
import type { Volume } from './volume.ts';

const gapMeanMs = 1000;
/** The operator waits for the cluster between its steps, so the faults must end at some time. */
const faultsMax = 16;
const slowSyncUs = 50_000;

/** Cuts links and disturbs the mounted volumes, while the operator makes its slip. */
export class Troublemaker {
  faults = 0;
  readonly #world: SlipWorld;
  readonly #hosts: readonly SlipHost[];
  readonly #random: RandomStream;
  /** The functions that end the present faults. */
  readonly #ends = new Set<() => void>();
  #isAwaited: (() => boolean) | null = null;
  #cancel: (() => void) | null = null;

  constructor(world: SlipWorld, hosts: readonly SlipHost[]) {
    this.#world = world;
    this.#hosts = hosts;
    this.#random = seededRandom(world.plan.seed, 'slips.troubles');
  }

  start(): void {
    const { kernel, slips } = this.#world;
    const { troubles = [] } = slips;
    if (troubles.length === 0 || this.faults === faultsMax) return;
    let isCancelled = false;
    this.#cancel = () => {
      isCancelled = true;
    };
    kernel.schedule(this.#random.exponential(gapMeanMs * 1000), () => {
      if (isCancelled) return;
      if (this.#isAwaited?.() !== false) {
        this.#isAwaited = null;
        this.faults += 1;
        this.#inject(this.#random.pick(troubles));
      }
      this.start();
    });
  }

  /** Ends the present faults, and makes no more until `start`. */
  stop(): void {
    this.#cancel?.();
    this.#endAll();
  }

  /** Ends the present faults, and makes no more until something is true. */
  pauseUntil(isTrue: () => boolean): void {
    this.#isAwaited = isTrue;
    this.#endAll();
  }

  #endAll(): void {
    for (const end of this.#ends) end();
    this.#ends.clear();
  }

  #inject(trouble: SlipTrouble): void {
    const forMs = this.#random.pick([200, 1000, 3000]);
    const end =
      trouble === 'partition' || trouble === 'one-way'
        ? this.#cut(trouble, forMs)
        : this.#disturb(trouble, forMs);
    if (end === null) return;
    this.#ends.add(end);
    this.#world.kernel.schedule(forMs * 1000, () => {
      if (this.#ends.delete(end)) end();
    });
  }

  #cut(kind: 'partition' | 'one-way', forMs: number): (() => void) | null {
    const { network, trace } = this.#world;
    if (this.#hosts.length === 1) return null;
    const others = this.#random.shuffled(this.#hosts.map((_, host) => host));
    const group = others.splice(0, this.#random.between(1, others.length - 1));
    const out = group.flatMap((from) => others.map((to) => [from, to] as const));
    const paths = kind === 'one-way' ? out : [...out, ...out.map(([from, to]) => [to, from] as const)];
    trace.story('fault', `${kind} of ${group.map((host) => `n${host + 1}`).join(', ')} for ${forMs} ms`);
    for (const [from, to] of paths) network.paths.block(from, to);
    return () => {
      for (const [from, to] of paths) network.paths.unblock(from, to);
      network.flush();
    };
  }

  #disturb(kind: Exclude<SlipTrouble, 'partition' | 'one-way'>, forMs: number): (() => void) | null {
    const { volume } = this.#random.pick(this.#hosts);
    if (volume === null) return null;
    const { kernel, trace } = this.#world;
    const { trouble } = volume.disk;
    trace.story('fault', `${kind} of the volume ${volume.name} for ${forMs} ms`);
    volume.hasFailed ||= kind !== 'disk-stall' && kind !== 'slow-disk';
    if (kind === 'disk-stall') trouble.stalledUntilUs = kernel.nowUs + forMs * 1000;
    else if (kind === 'slow-disk') trouble.syncExtraUs = slowSyncUs;
    else if (kind === 'disk-full') volume.disk.capacityBytes = 0;
    else if (kind === 'sync-failure') trouble.failingSyncs = 1;
    else trouble.failingWrites = 1;
    return () => repair(volume);
  }
}

function repair({ disk }: Volume): void {
  Object.assign(disk.trouble, { stalledUntilUs: 0, syncExtraUs: 0, failingSyncs: 0, failingWrites: 0 });
  disk.capacityBytes = Infinity;
}
