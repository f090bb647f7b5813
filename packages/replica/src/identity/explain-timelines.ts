import { advice, type Wording } from '@quorate/text';

/** One side of a conflict: who has the data, and `OwnTimeline.summary` of it. */
export type TimelineSide = { readonly holder: string; readonly summary: string };

/** Shows both sides of a conflict of timelines, and says how to keep either. `isBranch`: they have the same history id. */
export function explainTimelines(
  own: TimelineSide,
  others: readonly TimelineSide[],
  isBranch: boolean,
): Wording {
  const cause = isBranch
    ? 'members have run on old copies of their data directories'
    : 'a cluster is bootstrapped or restored a second time';
  const sides = [own, ...others].map(({ holder, summary }) => `${holder} has ${summary}`).join('; ');
  return advice`this member and its peers have two different histories under one cluster id, as when ${cause}, for example while the volumes are not mounted: ${sides}. No data was changed. To keep this member's data, stop all members, and start each with its directory of this history; if only this one is left, ${{ kind: 'recover' }}, and let the others join with empty directories. To keep the other data, put back this member's directory of that history, or move this one away and join again with an empty one. docs/operating/troubleshooting.md#two-histories has all steps`;
}
