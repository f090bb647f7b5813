import { advice, flags, joinAdvice, type Wording } from '@quorate/protocol/internal';
import { type MemberAddress, toLogIndex } from '@quorate/raft';
import { findOwn, hasUrl, type OwnEntry, problemOf, type Running } from './answers.ts';
import { bootstrapIndex } from './bootstrap-rules.ts';
import { refuse, stillReading, type Wait } from './start-decisions.ts';
import type { Ids, Joined, StartDecision, StartFacts } from './start-facts.ts';

// When a process without usable data may take an id that a cluster's configuration has for its peer URL.

/** Joins as the learner `own`, once a quorum confirms that it was added. The caller has checked that no peer knows it to have run. */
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
  // Prevent amnesia: a single peer may lag behind, and not know that this member has run, voted and then lost its data.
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
  /** The peers that are unreachable or still reading their data. One of them may know that the identity has been used. */
  readonly obstacles: readonly Wording[];
};

/**
 * An initial member of a restored cluster needs no restore of its own: it takes its id with an empty log, and fetches the state from
 * the leader. That is as safe as bootstrapping, if the caller waits for the same peers. Null if this process is no such member.
 * `initialIds` are the ids with which the process could bootstrap, if it may.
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

  // Prevent amnesia: every running peer must have the id as an initial member that has not run. A configuration that comes from a
  // snapshot has the index of that snapshot, so a higher index need not mean a membership change.
  const { id } = own.address;
  const isUnusedInitialMemberFor = (each: Running): boolean =>
    !each.started.includes(id) &&
    findOwn(each, peerUrl)?.address.id === id &&
    (id === initialIds?.memberId || each.committed.index === bootstrapIndex);
  if (!running.every(isUnusedInitialMemberFor)) return null;
  // A leader of an earlier release, which reports no history, would send only its log. That lacks the restored state.
  if (running.some(({ history }) => history === undefined)) return null;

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
