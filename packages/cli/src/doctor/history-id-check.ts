import { Check, type Finding, partiesBy } from '@quorate/admin/findings';
import { formatId } from '../format/units.ts';
import type { Answer } from './survey.ts';

const advice =
  'The cluster was bootstrapped or restored twice, and each history has data of its own. Delete no data directory before you have chosen one: see docs/operating/troubleshooting.md#two-histories.';

/** The history id of those that tell one. Null if none does, or if they differ. */
export function commonHistoryId(answers: readonly Answer[]): string | null {
  const { size, first } = partiesBy(answers, historyIdOf);
  return size === 1 ? first : null;
}

/**
 * The failure if members with one cluster id have different history ids, and else null. A member that tells none may only lag
 * behind, so it counts for neither side.
 */
export function findTwoTimelines(answers: readonly Answer[]): Finding | null {
  const clusterIds = new Set(answers.flatMap(({ status }) => status?.clusterId ?? []));
  const timelines = partiesBy(answers, historyIdOf);
  if (clusterIds.size > 1 || timelines.size <= 1) return null;
  const text = `members belong to different histories of one cluster id (${timelines.text})`;
  return new Check('identity').found('failure', text, advice);
}

function historyIdOf({ status }: Answer): string | null {
  return status?.historyId === undefined ? null : formatId(status.historyId);
}
