import { stageOf } from '../format/upgrade.ts';
import type { ReadVersion } from '../connection/read-cluster-version.ts';
import { Check, type Finding } from './examination.ts';

const check = new Check('cluster version');

/** Says how far an upgrade has come. Finds nothing in a cluster without a cluster version. */
export function checkClusterVersion({ found, problem }: ReadVersion): readonly Finding[] {
  if (problem !== null) return [check.found('warning', `unknown: ${problem}`, 'Run the command again.')];
  if (found === null) return [];
  const { text, advice } = stageOf(found);
  return [advice === null ? check.ok(text) : check.found('warning', text, advice)];
}
