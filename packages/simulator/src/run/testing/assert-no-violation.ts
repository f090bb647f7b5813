import assert from 'node:assert/strict';
import { drawPlan, type PlanChoices } from '../../plan/draw-plan.ts';
import { runInThread } from './run-in-thread.ts';

/** Runs the plan of a seed; resolves to the number of operations that were answered. */
export async function assertNoViolation(seed: number, choices: PlanChoices): Promise<number> {
  const { violation, figures } = await runInThread(drawPlan(seed, choices), 'off');
  const replay = `npm run simulate -- --start ${seed} --seeds 1`;
  assert.equal(violation, null, `seed ${seed}: ${violation?.property}: ${violation?.explanation}\n${replay}`);
  return figures.operations.answered;
}
