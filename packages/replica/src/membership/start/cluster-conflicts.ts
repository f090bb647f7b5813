import { advice, setting } from '@quorate/text';
import type { StoredIdentity } from '@quorate/storage';
import { areOfOtherTimelines, claimOf, type HistoryClaim } from '../../identity/history-claim.ts';
import { termIdAt } from '../../identity/lineage.ts';
import { hasRestoredState } from '../../sources-of.ts';
import type { Running } from './answers.ts';
import { refuse, type Wait } from './start-decisions.ts';
import type { FormerOwner, StartDecision, StartFacts } from './start-facts.ts';

type Evidence = {
  readonly running: readonly Running[];
  /**
   * The reference peer for the cluster id check. The other peers and `formerOwner` must have the same cluster id as
   * this peer. Error messages include this peer's URL.
   */
  readonly latest: Running;
  /**
   * The identity of the member whose unusable data is in this process's data directory. Default: null, which means that
   * the directory is empty, or that its identity file is damaged.
   */
  readonly formerOwner?: FormerOwner | null;
};

/**
 * Keeps a process from joining the wrong cluster, or one side of a split brain. On a conflict, returns a decision to
 * refuse or to wait. Returns null if the running peers, the `initial-cluster-token` and any unusable data in the data
 * directory all belong to one cluster and one timeline.
 *
 * A timeline is one incarnation of a cluster. It begins with a bootstrap, a restore or a forced recovery. Its id is the
 * history id.
 */
export function findConflict(
  { tokenHash }: StartFacts,
  { latest, running, formerOwner = null }: Evidence,
  wait: Wait,
): StartDecision | null {
  const other = running.find(({ clusterId }) => clusterId !== latest.clusterId);
  if (other !== undefined) {
    return refuse(
      'clusters-differ',
      advice`${latest.url} and ${other.url} belong to different clusters: name the members of one cluster in ${setting('initial-cluster')}`,
    );
  }
  if (formerOwner !== null && formerOwner.clusterId !== latest.clusterId) {
    return refuse(
      'clusters-differ',
      advice`the unusable data in ${setting('data-dir')} is of another cluster than ${latest.url}: move it away to join that one`,
    );
  }
  // Skip the `initial-cluster-token` check if the data directory is known to hold a member's data (`formerOwner`). That
  // member has already run in this cluster, so it belongs here even if it is now started with a different token.
  const outsider = running.find((each) => (each.tokenHash ?? tokenHash) !== tokenHash);
  if (tokenHash !== undefined && formerOwner === null && outsider !== undefined) {
    return refuse(
      'clusters-differ',
      advice`the cluster at ${outsider.url} has another ${setting('initial-cluster-token')} than this member, which therefore does not join it: correct the token, or the addresses in ${setting('initial-cluster')}`,
    );
  }
  return findOtherTimeline(running, formerOwner, wait);
}

/**
 * Checks that the peers, and any unusable data in this directory, all belong to one timeline. Returns null if they do,
 * and otherwise a decision to refuse or to wait. The check prevents data loss: joining quarantines or deletes the
 * unusable data, which may be the last copy of its timeline.
 */
function findOtherTimeline(
  running: readonly Running[],
  formerOwner: FormerOwner | null,
  wait: Wait,
): StartDecision | null {
  const claims = running.flatMap(({ url, history }) => (history === undefined ? [] : [{ url, history }]));
  for (const one of claims) {
    const other = claims.find(({ history }) => areOfOtherTimelines(one.history, history));
    if (other !== undefined)
      return wait(`${one.url} and ${other.url} have two different histories: see their logs`);
  }
  if (formerOwner === null) return null;
  const { history: own, keptEntry, unpublished } = formerOwner;
  if (own === undefined) {
    // The unusable data has no history id, so its timeline cannot be compared with the cluster's. Allow the join in two
    // cases only:
    // - The directory holds nothing of value. Its member has never told a cluster that it is running, and the directory
    //   was not restored from a backup.
    // - No peer has a committed history id either.
    const isBlank = unpublished === true && !hasRestoredState(formerOwner);
    const named = claims.find(({ history }) => history.isCommitted);
    if (isBlank || named === undefined) return null;
    return refuse(
      'other-history',
      advice`this member cannot run with the data in ${setting('data-dir')}, which does not have the history ${named.history.id.toString(16)} of ${named.url}: it is from another bootstrap or restore, or from before the cluster got that id. No data was changed: to join that cluster, move the directory away; to keep this data, stop the other members first`,
    );
  }
  const sameTimeline = claims.filter(({ history }) => history.id === own.id);
  if (sameTimeline.length > 0)
    return keptEntry === undefined ? null : findOtherBranch(sameTimeline, keptEntry, wait);
  const id = own.id.toString(16);
  const other = claims.find(({ history }) => areOfOtherTimelines(claimOf(own), history));
  if (other === undefined)
    return wait(`waiting for a member of history ${id}, to which the data here belongs`);
  const theirs = other.history.isCommitted ? `history ${other.history.id.toString(16)}` : 'another one';
  return refuse(
    'other-history',
    advice`the unusable data in ${setting('data-dir')} is of history ${id}, and ${other.url} has ${theirs}. No data was changed: start the others with their directories of history ${id}, or move this one away to join them`,
  );
}

/**
 * Takes the last committed entry in this directory's unusable data, and checks that the peers have it too. Returns:
 *
 * - A decision to wait, if no peer has committed up to that entry's index yet.
 * - A refusal, if the first peer that has committed that far is known to have a different entry at that index.
 * - Null otherwise.
 *
 * Equal history ids do not prove that the peers have the entry. Members that are restarted on old copies of their
 * directories keep their history id, but write different entries from there on. The unusable data may then hold the
 * only copy of some writes.
 */
function findOtherBranch(
  claims: readonly { readonly url: string; readonly history: HistoryClaim }[],
  { index, termId }: NonNullable<StoredIdentity['keptEntry']>,
  wait: Wait,
): StartDecision | null {
  const peerWithEntry = claims.find(({ history }) => history.durableCommit >= index);
  if (peerWithEntry === undefined)
    return wait(`waiting for a member that has entry ${index}, with which the data here ends`);
  const { url, history } = peerWithEntry;
  if (history.lineage === undefined || (termIdAt(history.lineage, index) ?? termId) === termId) return null;
  return refuse(
    'other-history',
    advice`the unusable data in ${setting('data-dir')} has committed entries that ${url} lacks, as when members have run on old copies of their data directories. No data was changed: start the others with their real directories, or move this one away to join them`,
  );
}
