import type { Identity } from '@quorate/storage';
import { sourcesOf } from '../../sources-of.ts';
import { type Asked, type Description, findOwn } from './answers.ts';
import type { StartSettings } from './start-facts.ts';

export type FalseStartFacts = Pick<StartSettings, 'state' | 'peerUrl'> & {
  /** The owner of the data directory. */
  readonly identity: Identity;
  /** Whether the log is known to be undamaged, and to hold nothing but the bootstrap entry. */
  readonly isLogUnused: boolean;
  readonly asked: readonly Asked[];
};

/**
 * Whether the data directory is left over from a false start, and may be deleted. A false start goes like this:
 *
 * 1. An initial member is wiped, and restarts with `initial-cluster-state` set to `new`. It creates a data directory
 *    with its old member id.
 * 2. The member stops, because a peer reports that this id has run before.
 * 3. The operator removes the member, adds it again, and starts it with `initial-cluster-state` set to `existing`.
 *
 * The directory from step 1 would now keep the member from joining under its new id. Deleting any other directory
 * could lose data, so the answer is false in every doubtful case, as when no peer answers.
 */
export function isFalseStart(facts: FalseStartFacts): boolean {
  // A member clears `unpublished` once it has announced its start to the cluster. So a directory without that flag
  // belongs to a member that has really run, and is not from a false start.
  if (facts.state !== 'existing' || facts.identity.unpublished !== true) return false;
  return facts.asked.some(
    (each) =>
      'description' in each && losesNoData(facts, each.description) && isReplaced(facts, each.description),
  );
}

/**
 * Whether deleting the directory loses no data, judging by one peer's answer. Even a member that never announced its
 * start may have acknowledged writes before it crashed. Those writes are safe only if the peer belongs to the cluster
 * that committed them. So both of these must hold:
 *
 * - If the directory may hold data, the peer must have the directory's cluster id. The directory may hold data if its
 *   log may have been used, or if its cluster was restored or recovered.
 * - If the directory has a history id, the peer must have the same history id. A history id identifies one bootstrap,
 *   restore or recovery.
 */
function losesNoData({ identity, isLogUnused }: FalseStartFacts, peer: Description): boolean {
  const mayHoldData = !isLogUnused || sourcesOf(identity) !== null;
  if (mayHoldData && peer.clusterId !== identity.clusterId) return false;
  return identity.history === undefined || peer.history?.id === identity.history.id;
}

/**
 * Whether the peer's committed configuration shows that the directory's owner was replaced: the configuration no longer
 * lists the owner, and the member at this process's peer URL is a learner that has never run.
 */
function isReplaced({ identity, peerUrl }: FalseStartFacts, peer: Description): boolean {
  const successor = findOwn(peer, peerUrl);
  if (successor === null || successor.isVoter || successor.hasStarted) return false;
  return [successor.address, ...successor.peers].every(({ id }) => id !== identity.memberId);
}
