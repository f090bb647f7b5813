import { advice, flags, joinAdvice, type Wording } from '@quorate/text';
import { type MemberAddress, toLogIndex } from '@quorate/raft';
import { findOwn, hasUrl, type OwnEntry, problemOf, type Running } from './answers.ts';
import { bootstrapIndex } from './bootstrap-rules.ts';
import { refuse, stillReading, type Wait } from './start-decisions.ts';
import type { Ids, Joined, StartDecision, StartFacts } from './start-facts.ts';

// A process without usable data may find that a cluster's configuration already lists a member at its peer URL. These
// rules decide whether the process may join under that member's id.

/**
 * Decides whether this process may join under the id of `own`, the learner that the cluster lists at the process's peer
 * URL. The process joins once a majority of the voters confirm that they list this id at this URL. Until then, it
 * waits. It is refused if `own` was added under another name.
 *
 * The caller must already have checked that no peer has recorded a start under this id.
 */
export function joinIfConfirmed(
  { name, peerUrl }: StartFacts,
  {
    own,
    latest,
    running,
  }: { readonly own: OwnEntry; readonly latest: Running; readonly running: readonly Running[] },
  wait: Wait,
): StartDecision {
  const { id, name: addedAs } = own.address;
  if (addedAs !== '' && addedAs !== name) {
    const reason = advice`the member at this URL was added as ${addedAs}, and this is ${name}: start it with ${flags({ name: addedAs })}`;
    return refuse('not-added', reason);
  }
  // Require a majority of the voters. A single peer may lag behind, and not know that this member has run, voted and
  // then lost its data. Under its old id, the member could then vote twice in one term.
  const { voters, addresses } = latest.committed.configuration;
  const confirms = ({ id: voter, peerUrls }: MemberAddress): boolean => {
    const answer = running.find(({ url, memberId }) => memberId === voter || hasUrl(peerUrls, url));
    return (
      voters.includes(voter) && answer?.isIncomplete === false && findOwn(answer, peerUrl)?.address.id === id
    );
  };
  if (addresses.filter(confirms).length * 2 <= voters.length)
    return wait('waiting until a majority of the members says that this one was added and has not run yet');
  return { kind: 'join', joined: joinedAs(own, latest, running) };
}

/** The unused identity of an initial member of a restored cluster. */
type RestoredIdentity = {
  readonly joined: Joined;
  /** The peer that has reported the restore. */
  readonly peer: Running;
  /**
   * One message for each peer that is unreachable or still reading its data. Such a peer may know that a process has
   * already run under the member id.
   */
  readonly obstacles: readonly Wording[];
};

/**
 * Finds the id that a cluster restored from a backup has reserved for this process as an initial member. Returns null
 * if there is no such id, or if some process may have run under it.
 *
 * Such a member needs no restore of its own: it starts under that id with an empty log, and fetches the state from
 * the leader. That start is as safe as a bootstrap if the caller waits until `obstacles` in the result is empty.
 *
 * `initialIds` are the ids derived from `initial-cluster`, or null if the process may not bootstrap.
 */
export function findRestoredIdentity(
  { name, peerUrl, asked }: StartFacts,
  running: readonly Running[],
  initialIds: Ids | null,
): RestoredIdentity | null {
  const peer = running.find((each) => each.restoredFrom !== undefined);
  if (peer?.restoredFrom === undefined) return null;
  const own = findOwn(peer, peerUrl);
  if (own?.address.name !== name) return null;

  // Never run under an id whose votes and entries were lost. All of these must hold for every running peer:
  // - The peer has recorded no start under the id.
  // - The peer lists the id at this process's URL.
  // - The id belongs to an initial member: either the id is derived from `initial-cluster`, or the log index of the
  //   peer's configuration is still `bootstrapIndex`. Checking only the index would miss some initial members. A
  //   configuration that was loaded from a snapshot has the snapshot's index, even if the membership never changed.
  const { id } = own.address;
  const isUnusedInitialMemberFor = (each: Running): boolean =>
    !each.started.includes(id) &&
    findOwn(each, peerUrl)?.address.id === id &&
    (id === initialIds?.memberId || each.committed.index === bootstrapIndex);
  if (!running.every(isUnusedInitialMemberFor)) return null;

  const obstacles = asked.flatMap((each) => {
    if ('problem' in each) return [problemOf(each)];
    const { isIncomplete, committed, history, clusterId } = each.description;
    const hasJustJoined = committed === null && history?.id === 0n && clusterId === peer.clusterId;
    return isIncomplete && !hasJustJoined ? [stillReading(each.url)] : [];
  });
  const [sourceId, ...replaces] = peer.restoredFrom;
  const revisions = running.find((each) => each.restoredRevisions)?.restoredRevisions;
  const origin = sourceId !== undefined && revisions && { origin: { sourceId, ...revisions, replaces } };
  const joined = joinedAs({ ...own, index: toLogIndex(bootstrapIndex) }, peer, running);
  return { joined: { ...joined, ...origin, unpublished: true }, peer, obstacles };
}

export function restoredClusterIsIncomplete({ obstacles }: RestoredIdentity): Wording {
  return advice`waiting for the initial members of the restored cluster: ${joinAdvice(obstacles, '; ')}`;
}

function joinedAs(own: OwnEntry, { clusterId }: Running, running: readonly Running[]): Joined {
  const restoredFrom = running.find((each) => each.restoredFrom)?.restoredFrom;
  const tokenHash = running.find((each) => each.tokenHash !== undefined)?.tokenHash;
  const history = running.find((each) => each.history?.isCommitted)?.history;
  return {
    ...{ clusterId, memberId: own.address.id, joinedAt: own.index, joinedPeers: own.peers },
    ...(restoredFrom && { restoredFrom }),
    ...(tokenHash !== undefined && { tokenHash }),
    ...(history && { history: { id: history.id, index: history.index } }),
  };
}
