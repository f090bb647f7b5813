import type { BalancerPlan } from '../plan/balancer-plan.ts';
import type { Fault } from '../plan/fault.ts';
import { onsetMs, progressPlan } from './progress-plan.ts';
import type { Scenario } from './scenario.ts';

const downAfterMs = 1000;
const forMs = 4000;

/** Each member has the fault in turn, so that it hits the client's member wherever the balancer has put the client. */
function behindBalancer(
  name: string,
  by: BalancerPlan['by'],
  faultOf: (host: number, atMs: number) => Fault,
): Scenario {
  const faults = [0, 1, 2].map((host) => faultOf(host, onsetMs + host * (forMs + 1000)));
  const balancer = { by, order: 'random', downAfterMs, idleMs: 60_000, hidesMembers: true } as const;
  const demands = { putEveryMs: 100, waitMaxMs: downAfterMs + 2000, medianBackMs: null, electionsMax: 3 };
  const changes = { balancer, durationMs: onsetMs + 3 * (forMs + 1000) };
  return {
    name,
    plan: (seed) => progressPlan(seed, faults, demands, changes),
    signs: [/gives a \w+ of witness/],
  };
}

const hang = (target: number, atMs: number): Fault => ({ kind: 'pause', target, atMs, forMs });
const cutOff = (host: number, atMs: number): Fault => ({ kind: 'partition', group: [host], atMs, forMs });

/** A client with one address is served within 2 s of when that address leads only to healthy members. */
export const balancerScenarios: readonly Scenario[] = [
  behindBalancer('hung-behind-service', 'connection', hang),
  behindBalancer('hung-behind-proxy', 'request', hang),
  behindBalancer('cut-off-behind-service', 'connection', cutOff),
  behindBalancer('cut-off-behind-proxy', 'request', cutOff),
];
