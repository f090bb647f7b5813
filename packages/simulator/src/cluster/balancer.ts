import { isVoter } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import { type Replica, ReplicaError } from '@quorate/replica';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { BalancerPlan } from '../plan/balancer-plan.ts';
import type { SimulatedMember } from './simulated-member.ts';

export const balancerAddress = 'balancer:2379';

const checkEveryMs = 250;
const checkTimeoutMs = 2_000;

type BalancerParts = {
  readonly kernel: Kernel;
  readonly trace: Trace;
  readonly random: RandomStream;
  /** Grows when members join. */
  readonly members: readonly SimulatedMember[];
};

/** Checks the health of the members, and chooses among those that pass. It leaves open what already leads to the others. */
export class Balancer {
  readonly plan: BalancerPlan;
  /** What a member sees of a balancer of requests: one connection for all clients. */
  readonly connection = { remoteAddress: 'balancer' };
  readonly #parts: BalancerParts;
  /** When each member last passed a check. */
  readonly #passedUs = new Map<SimulatedMember, number>();
  #turn = 0;

  constructor(plan: BalancerPlan, parts: BalancerParts) {
    this.plan = plan;
    this.#parts = parts;
    this.#checkAll();
  }

  /** The host for a new connection or request of a client. Null if no member is healthy and listens. */
  choose(client: string): number | null {
    const { kernel, trace, random, members } = this.#parts;
    const sinceUs = kernel.nowUs - this.plan.downAfterMs * 1000;
    const healthy = members.filter((each) => each.api !== null && (this.#passedUs.get(each) ?? 0) > sinceUs);
    if (healthy.length === 0) return null;
    this.#turn += this.plan.order === 'random' ? random.integer(healthy.length) : 1;
    const { host, name } = (healthy[this.#turn % healthy.length] as SimulatedMember).identity;
    trace.detail('balancer', () => `gives a ${this.plan.by} of ${client} to ${name}`);
    return host;
  }

  #checkAll(): void {
    const { kernel, members } = this.#parts;
    for (const member of members) {
      if (!member.isPaused) member.life?.after(0, () => void this.#check(member));
    }
    kernel.schedule(checkEveryMs * 1000, () => this.#checkAll());
  }

  async #check(member: SimulatedMember): Promise<void> {
    const { replica } = member;
    if (replica !== null && (await isReady(replica))) this.#passedUs.set(member, this.#parts.kernel.nowUs);
  }
}

/** Stands for `/readyz`, which belongs to the server. */
async function isReady(replica: Replica): Promise<boolean> {
  try {
    await replica.linearize({ deadlineMs: replica.clock.monotonicMs() + checkTimeoutMs });
  } catch (error) {
    if (error instanceof ReplicaError) return false;
    throw error;
  }
  const { configuration, memberId } = replica.status();
  return isVoter(configuration, memberId) && replica.health.diskHungMs === 0;
}
