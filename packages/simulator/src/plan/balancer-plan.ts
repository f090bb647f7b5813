import type { RandomStream } from '@quorate/raft/testing';

/** A load balancer between the clients and the members. */
export type BalancerPlan = {
  /** What it chooses a member for. A stream is one request. */
  readonly by: 'connection' | 'request';
  readonly order: 'in-turn' | 'random';
  /** A member gets nothing new when it has passed no health check for this long. */
  readonly downAfterMs: number;
  /** A balancer of requests ends one on which nothing was sent for this long. */
  readonly idleMs: number;
  /** Whether the addresses that members advertise are unreachable for its clients. */
  readonly hidesMembers: boolean;
  /** Whether its clients have the option `followMembers`. Default false. */
  readonly followsMembers?: boolean;
};

/** Runs that demand progress get one more often: only they show a client that stays with a useless member. */
export function drawBalancer(
  random: RandomStream,
  demandsProgress: boolean,
  isChosen: boolean | undefined,
): BalancerPlan | undefined {
  const isDrawn = random.chance(demandsProgress ? 0.5 : 0.1);
  if (!(isChosen ?? isDrawn)) return undefined;
  const plan: BalancerPlan = {
    by: random.pick(['connection', 'request']),
    order: random.pick(['in-turn', 'random']),
    downAfterMs: random.pick([1000, 1500]),
    idleMs: random.pick([2000, 60_000]),
    hidesMembers: random.chance(0.5),
  };
  return { ...plan, followsMembers: !plan.hidesMembers && random.chance(0.5) };
}
