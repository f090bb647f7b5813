import { drawPlan } from '../plan/draw-plan.ts';
import { type OverloadShape, quietChoices, withOverload } from '../plan/overload-plan.ts';
import { modeOf, type Scenario } from './scenario.ts';

/** Twelve timeouts, in which one leader crashes and another loses power. */
const long = {
  periods: 12,
  failovers: [
    { kind: 'crash', period: 4 },
    { kind: 'power-loss', period: 10 },
  ],
} as const;

function overload(name: string, target: OverloadShape['target']): Scenario {
  return {
    name,
    plan: (seed) => {
      const mode = modeOf(seed);
      return withOverload(drawPlan(seed, quietChoices), { ...long, target, mode });
    },
    signs: [/succeeded\/refused\/late: .* \d+\/[1-9]\d+\//],
  };
}

/** At three times the capacity, writes succeed at a steady rate and in their order, and the others are refused early. */
export const overloadScenarios: readonly Scenario[] = [
  overload('busy-key', 'key'),
  overload('busy-cluster', 'cluster'),
];
