import { stageOf } from '../format/upgrade.ts';
import type { ReadVersion } from '../connection/read-cluster-version.ts';
import { type Finding, finding, ok } from './examination.ts';

const check = 'cluster version';

/** Says how far an upgrade has come. Finds nothing in a cluster without a cluster version. */
export function checkClusterVersion({ found, problem }: ReadVersion): readonly Finding[] {
  if (problem !== null)
    return [finding('warning', check, null, `unknown: ${problem}`, 'Run the command again.')];
  if (found === null) return [];
  const { text, advice } = stageOf(found);
  return [advice === null ? ok(check, null, text) : finding('warning', check, null, text, advice)];
}
