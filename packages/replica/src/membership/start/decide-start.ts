import { advice, joinAdvice, setting, type Wording } from '@quorate/text';
import { formatMemberId, type MemberId } from '@quorate/raft';
import { type Asked, findOwn, type OwnEntry, type Running, runningOf, unreachableOf } from './answers.ts';
import {
  bootstrap,
  bootstrapIfAllAgree,
  bootstrapUnlessBackedUp,
  hasBegun,
  noClusterYet,
} from './bootstrap-rules.ts';
import { findConflict } from './cluster-conflicts.ts';
import { findRestoredIdentity, joinIfConfirmed, restoredClusterIsIncomplete } from './join-rules.ts';
import { hasListened, refuse, stillReading, wait, waitToBootstrap, waitToJoin } from './start-decisions.ts';
import type {
  FormerOwner,
  StartDecision,
  StartFacts,
  StartLimits,
  StartMemory,
  StartSettings,
} from './start-facts.ts';

// Decides whether a starting process bootstraps a cluster, joins one, waits or refuses to start. The rules are pure
// functions: `runStart` gathers their facts in rounds, and asks again after each wait. The rules prevent two failures
// (docs/decisions/0024):
//
// - Split brain: empty members bootstrap a second cluster while the first one still has data.
// - Amnesia: a member that has lost its data runs under its old id. It could vote twice in one term, or help to elect
//   a leader that lacks an entry which the member had acknowledged.
//
// The rules depend on the option `initial-cluster-state`, which is `auto`, `existing` or `new`. A member with a cluster
// secret follows the rules for `auto` (see `effectiveState`), except that it never bootstraps if the option is `existing`.
//
// A wiped member has an empty directory, so only its peers can distinguish it from a new member. If the peers know that
// the member has run, the outcome depends on the option:
//
// - `auto`: The member asks the cluster to replace its old id, and joins as a learner with a new id. If the member has
//   no way to ask (`canRequestAdmission`), it refuses to start with `already-started`.
// - `existing`: The member refuses to start with `already-started`. An operator must remove it and add it again.
// - `new`: The member refuses in the same way, unless it is an initial member. An initial member starts under its old
//   id. It stops as soon as it connects to a peer that knows that this id has run.
//
// If no peer answers, a wiped member cannot learn that it has run, and acts like a new member:
//
// - `auto`: The member waits without a time limit. It can bootstrap alone only if it knows of no other member at all.
// - `existing`: After `roundsMax` rounds, the member refuses to start with `cluster-unreachable`.
// - `new`: After `gatherMs`, the member bootstraps with the id derived from `initial-cluster`, unless it finds a backup
//   of its cluster. The member stops later, when it connects to a peer that knows that this id has run.

export const defaultStartLimits: StartLimits = {
  answerTimeoutMs: 2_000,
  retryMs: 500,
  listenMs: 3_000,
  gatherMs: 2_000,
  roundsMax: 60,
  backupTimeoutMs: 20_000,
};

/**
 * Decides the next step of a starting process in one of these cases:
 * - The data directory is empty.
 * - The data directory is unusable.
 * - The data directory belongs to a single-member cluster, but `initial-cluster` now lists peers.
 */
export function decideStart(facts: StartFacts): StartDecision {
  const { directory } = facts;
  if (directory.kind === 'lone') return decideAfterRunningAlone(facts);
  if (directory.kind === 'unusable') return decideWithUnusableData(facts, directory.owner);
  switch (effectiveState(facts)) {
    case 'new':
      return decideNew(facts);
    case 'existing':
      return decideExisting(facts);
    case 'auto':
      return decideAuto(facts);
  }
}

/**
 * The `initial-cluster-state` that the rules follow. It is `auto` if the directory has data or the member has a cluster
 * secret, whatever the option says. Otherwise it is the option's value, except that `new` becomes `existing` once the
 * process has found a running cluster that it must join (`isAdded`).
 */
export function effectiveState({
  directory,
  hasSecret,
  state,
  isAdded,
}: StartSettings & StartMemory): StartSettings['state'] {
  if (directory.kind !== 'empty' || hasSecret) return 'auto';
  return isAdded ? 'existing' : state;
}

/**
 * Decides for a member that has run as a single-member cluster, when `initial-cluster` now lists peers. The member
 * starts only if none of those peers has data, because a peer must be empty to join this member's cluster.
 */
function decideAfterRunningAlone({ asked }: StartFacts): StartDecision {
  const peerWithData = asked.find((each) =>
    'problem' in each
      ? each.rejectsCertificate
      : each.description.committed !== null || each.description.isIncomplete,
  );
  if (peerWithData !== undefined) return refuse('runs-alone', `${peerWithData.url} has data of its own`);

  // Wait for every listed peer: an unreachable one may hold data, and serving now risks split brain.
  const unreachable = unreachableOf(asked);
  if (unreachable.length === 0) return { kind: 'open' };
  return wait(
    advice`this member has run alone, and waits until all others in ${setting('initial-cluster')} answer without data: start them, or take them out of the list (${joinAdvice(unreachable, '; ')})`,
  );
}

/**
 * The directory is damaged or rolled back, or the member that owned it was removed. The process never bootstraps,
 * because the data proves that a cluster exists. The process asks that cluster for a new id instead. `formerOwner` is
 * null if the identity file is damaged too.
 */
function decideWithUnusableData(facts: StartFacts, formerOwner: FormerOwner | null): StartDecision {
  const { asked, others, peerUrl } = facts;
  if (isOwnUrlTaken(facts)) return wait(ownUrlIsTaken(peerUrl));
  // No peer is known. Before refusing, give running members that are not in `initial-cluster` time to connect.
  if (others.length === 0)
    return hasListened(facts)
      ? refuse('unusable-data', 'no other member has a copy of the data')
      : wait(null);

  const running = runningOf(asked);
  const [latest] = running;
  if (latest === undefined)
    return isCertificateRejected(asked) ? requestAdmission(facts, running, null) : wait(noClusterYet(facts));

  // Joining quarantines or deletes the old data, so first check that the peers have the same cluster and timeline as
  // that data. If the peers have another cluster or timeline, this directory may hold the last copy.
  const conflict = findConflict(facts, { latest, running, formerOwner }, wait);
  if (conflict !== null) return conflict;

  const restored = formerOwner === null ? findRestoredIdentity(facts, running, null) : null;
  if (restored?.obstacles.length === 0) return { kind: 'join', joined: restored.joined };
  if (restored !== null && !hasAnyMemberRun(running)) return wait(restoredClusterIsIncomplete(restored));

  // When this process requests a new id, the cluster removes only the member at this process's peer URL. The cluster
  // may list the directory's former owner under another URL. That member would then stay in the cluster although its
  // data is gone. So wait until the operator corrects the URL or removes that member.
  const own = findOwn(latest, peerUrl);
  const formerEntry = latest.committed.configuration.addresses.find(({ id }) => id === formerOwner?.memberId);
  if (formerEntry !== undefined && formerEntry.id !== own?.address.id) {
    const id = formatMemberId(formerEntry.id);
    return wait(
      `the data is that of member ${id} at ${formerEntry.peerUrls.join()}: use that URL, or remove that member`,
    );
  }
  if (own === null) return requestAdmission(facts, running, null);

  // Prevent amnesia: do not take over the id that the cluster lists at this URL (`own`) if that id is the former
  // owner's, or if any process may have run under it. Ask the cluster to replace that id with a new one.
  if (formerEntry !== undefined || mayHaveRun(own, running) || isAdmissionOfOtherProcess(own, facts))
    return requestAdmission(facts, running, own);
  return joinIfConfirmed(facts, { own, latest, running }, wait);
}

/** The directory is empty, and the operator says that the cluster is new. The process bootstraps even if peers are unreachable. */
function decideNew(facts: StartFacts): StartDecision {
  const { asked, ids, peerUrl, elapsedMs, limits } = facts;
  const keepWaiting = waitToBootstrap(facts);
  const running = runningOf(asked);

  // If a peer was restored from a backup, join it. Bootstrapping would start an empty cluster beside the restored one.
  const restored = findRestoredIdentity(facts, running, ids);
  if (restored !== null && findConflict(facts, { latest: restored.peer, running }, wait) === null)
    return { kind: 'join', joined: restored.joined };
  const loading = asked.find(isLoadingRestore);
  if (loading !== undefined) return keepWaiting(`${loading.url} is loading a restored state`);

  // If the peers already run this initial member's cluster, start under the id derived from `initial-cluster`. This
  // rule is meant for a member that starts late, but it also lets a wiped initial member start. The wiped member is
  // stopped later, in the peer handshake, when a peer reports that the id has run before (docs/decisions/0016).
  const isOwnCluster = ({ clusterId, committed }: Running): boolean =>
    clusterId === ids.clusterId && committed.configuration.addresses.some(({ id }) => id === ids.memberId);
  if (hasBegun(facts, running.filter(isOwnCluster))) return bootstrap(facts);

  // Prevent split brain: do not bootstrap while a peer runs another cluster. This process and the empty peers in
  // `initial-cluster` could form the quorum of a second cluster.
  const foreign = running.filter(
    (each) => !isOwnCluster(each) && !isMisconfiguredInitialMember(each, peerUrl),
  );
  const [latest] = foreign;
  if (latest !== undefined) return decideNewBesideCluster(facts, latest, foreign);

  // A peer that reports no configuration may still belong to another cluster. There are two signs of that:
  // - The peer rejects this process's certificate.
  // - The peer reports another cluster id, and has data that it has not read or cannot read (`isIncomplete`).
  for (const each of asked) {
    if ('problem' in each) {
      if (!each.rejectsCertificate) continue;
      return refuseSecondCluster(
        facts,
        each.url,
        advice` (or ${setting('peer-cert-file')} is not for that URL)`,
      );
    }
    const { committed, isIncomplete, clusterId, history } = each.description;
    if (committed !== null || !isIncomplete || clusterId === ids.clusterId) continue;
    // This peer has data of another cluster, but reports no configuration. If the peer reports a timeline (`history`),
    // it has only just joined that cluster. In that case, wait until the peer has the configuration. Without a
    // timeline, refuse to bootstrap.
    return history === undefined ? refuseSecondCluster(facts, each.url) : keepWaiting(stillReading(each.url));
  }

  const hasWaitedForPeers = asked.every((each) => 'description' in each) || elapsedMs >= limits.gatherMs;
  return bootstrapUnlessBackedUp(facts, hasWaitedForPeers);
}

/**
 * Decides for a process whose `initial-cluster-state` is `new`, when its peers already run a cluster other than the one
 * that the process would bootstrap. The process joins the peers' cluster if an operator has added the process as a
 * member.
 */
function decideNewBesideCluster(
  facts: StartFacts,
  latest: Running,
  running: readonly Running[],
): StartDecision {
  // Remember that a cluster exists (`isAdded`). Otherwise the process would bootstrap in a later round, if these peers
  // became unreachable.
  const keepWaiting = waitToJoin(facts, { isAdded: true });
  const conflict = findConflict(facts, { latest, running }, keepWaiting);
  if (conflict !== null) return conflict;

  const restored = findRestoredIdentity(facts, running, null);
  if (restored?.obstacles.length === 0) return { kind: 'join', joined: restored.joined };
  if (restored !== null) return keepWaiting(restoredClusterIsIncomplete(restored));

  const own = findOwn(latest, facts.peerUrl);
  if (own === null) return refuseSecondCluster(facts, latest.url);
  // Prevent amnesia: a wiped member stops here.
  if (isKnownToHaveRun(own, running)) return refuseUsedId(own.address.id);
  if (own.isVoter) {
    return refuse(
      'clusters-differ',
      advice`${latest.url} has begun a cluster with another ${setting('initial-cluster')} or ${setting('initial-cluster-token')}, so this member does not bootstrap a second one: give all initial members the same, and start those that had another with empty data directories`,
    );
  }
  return joinIfConfirmed(facts, { own, latest, running }, keepWaiting);
}

/**
 * Decides for an empty directory when `initial-cluster-state` is `existing`. That value means that the operator has
 * already added this member to a cluster. The process never bootstraps, and never requests admission.
 */
function decideExisting(facts: StartFacts): StartDecision {
  const { asked, others, name, peerUrl } = facts;
  if (others.length === 0) {
    return refuse(
      'cluster-unreachable',
      advice`${setting('initial-cluster')} names no other member: to join a cluster, name at least one of its members there`,
    );
  }
  const keepWaiting = waitToJoin(facts);
  // The peers that answer may not have received the log entry that added this member yet. So refuse with `not-added`
  // only when all peers have answered.
  const unreachable = unreachableOf(asked);
  const notAdded =
    unreachable.length === 0
      ? refuse('not-added', mustBeAdded(name, peerUrl))
      : keepWaiting(
          advice`no member that answers knows this one, but another may: ${joinAdvice(unreachable, '; ')}`,
        );

  const running = runningOf(asked);
  const [latest] = running;
  if (latest === undefined) return isCertificateRejected(asked) ? notAdded : keepWaiting(noClusterYet(facts));
  const conflict = findConflict(facts, { latest, running }, keepWaiting);
  if (conflict !== null) return conflict;

  const restored = findRestoredIdentity(facts, running, null);
  if (restored?.obstacles.length === 0) return { kind: 'join', joined: restored.joined };
  if (restored !== null) return keepWaiting(restoredClusterIsIncomplete(restored));

  const own = findOwn(latest, peerUrl);
  if (own === null) return notAdded;
  // Prevent amnesia: a wiped member stops here.
  if (mayHaveRun(own, running)) return refuseUsedId(own.address.id);
  return joinIfConfirmed(facts, { own, latest, running }, keepWaiting);
}

/**
 * Decides for an empty directory when the effective `initial-cluster-state` is `auto`. Depending on the peers' answers,
 * the process bootstraps, joins, or asks the cluster for a new member id. If the cluster already lists a member at the
 * process's peer URL, that request also removes the listed member.
 */
function decideAuto(facts: StartFacts): StartDecision {
  const { asked, ids, isListed, state, peerUrl } = facts;
  const keepWaiting = waitToBootstrap(facts);
  if (isOwnUrlTaken(facts)) return keepWaiting(ownUrlIsTaken(peerUrl));

  // Only an initial member may bootstrap, so `initial-cluster` must contain this member's name (`isListed`). The name
  // can be missing when `initial-cluster` comes from DNS, which may list this member under a different name. The member
  // can then join, but not bootstrap.
  const initialIds = isListed && state !== 'existing' ? ids : null;
  const running = runningOf(asked);
  const [latest] = running;
  if (latest === undefined) {
    if (isCertificateRejected(asked)) return requestAdmission(facts, running, null);
    return initialIds === null ? keepWaiting(noClusterYet(facts)) : bootstrapIfAllAgree(facts, 0);
  }
  const conflict = findConflict(facts, { latest, running }, keepWaiting);
  if (conflict !== null) return conflict;

  const restored = findRestoredIdentity(facts, running, initialIds);
  if (restored?.obstacles.length === 0) return { kind: 'join', joined: restored.joined };
  // The cluster was restored from a backup, and the restore reserved an id for this process. Some peers have not yet
  // confirmed that the id is unused. Wait for those peers only if no member of the cluster has run yet. Once any member
  // has run, the cluster can admit this process under a new id instead.
  if (restored !== null && !hasAnyMemberRun(running))
    return keepWaiting(restoredClusterIsIncomplete(restored));

  const own = findOwn(latest, peerUrl);
  if (own === null) return requestAdmission(facts, running, null);
  // An initial member that has never run, and starts after the others, uses the id derived from `initial-cluster`.
  const isInitialMember =
    own.address.id === initialIds?.memberId && latest.clusterId === initialIds.clusterId;
  if (isInitialMember && !isKnownToHaveRun(own, running))
    return bootstrapIfAllAgree(facts, latest.committed.index);
  // Prevent amnesia: a wiped member asks the cluster to replace its old id. In a later round it joins as a learner with the new id.
  if (mayHaveRun(own, running) || isAdmissionOfOtherProcess(own, facts))
    return requestAdmission(facts, running, own);
  return joinIfConfirmed(facts, { own, latest, running }, keepWaiting);
}

/** Asks the cluster to add this process, in place of the member `replaced` if there is one. Refuses if the process cannot ask. */
function requestAdmission(
  { name, peerUrl, canRequestAdmission }: StartFacts,
  running: readonly Running[],
  replaced: OwnEntry | null,
): StartDecision {
  if (!canRequestAdmission)
    return replaced === null
      ? refuse('not-added', mustBeAdded(name, peerUrl))
      : refuseUsedId(replaced.address.id);
  const becomesVoter = replaced === null || replaced.isVoter || replaced.address.becomesVoter === true;
  const admission = { name, peerUrl, replaces: replaced?.address.id ?? null, becomesVoter };
  return { kind: 'request-admission', admission, urls: running.map(({ url }) => url) };
}

function isKnownToHaveRun({ address }: OwnEntry, running: readonly Running[]): boolean {
  return running.some(({ started }) => started.includes(address.id));
}

/**
 * Whether some process may have run under the id of `own`. Always true if `own` is a voter: a voter may have voted even
 * if no peer has recorded its start. This rule does not lock out new members, because a new member is always added as a
 * learner.
 */
function mayHaveRun(own: OwnEntry, running: readonly Running[]): boolean {
  return own.isVoter || isKnownToHaveRun(own, running);
}

/**
 * Whether the id that the cluster lists at this process's peer URL may have been granted to an earlier process. Such an
 * id is not safe to reuse: the earlier process may have acknowledged entries, and lost them, before the cluster
 * recorded its start. True if both of these hold:
 *
 * - The listed member has a name. A process that requests admission always gives its name, so a member without a name
 *   was not added by such a request.
 * - The id is not the one that this process was granted (`admittedAs`).
 */
function isAdmissionOfOtherProcess({ address }: OwnEntry, { admittedAs }: StartFacts): boolean {
  return address.name !== '' && address.id !== admittedAs;
}

function hasAnyMemberRun(running: readonly Running[]): boolean {
  return running.some(({ started }) => started.length > 0);
}

/**
 * Whether some peer rejects this process's certificate. Such a peer belongs to a running cluster that has not added
 * this member.
 */
function isCertificateRejected(asked: readonly Asked[]): boolean {
  return asked.some((each) => 'problem' in each && each.rejectsCertificate);
}

/**
 * Whether another process with data answers at this member's peer URL. If so, this process must not request admission:
 * the cluster would remove the member at that URL, which is healthy.
 */
function isOwnUrlTaken({ atOwnUrl }: StartFacts): boolean {
  if (atOwnUrl === null) return false;
  if ('problem' in atOwnUrl) return atOwnUrl.rejectsCertificate;
  const { description, url } = atOwnUrl;
  return description.isIncomplete || findOwn(description, url)?.address.id === description.memberId;
}

function isLoadingRestore(asked: Asked): boolean {
  if ('problem' in asked) return false;
  const { committed, restoredFrom, history } = asked.description;
  return committed === null && restoredFrom !== undefined && history === undefined;
}

/**
 * Whether a peer has bootstrapped with another `initial-cluster` or token, and still waits for this member's vote. Such
 * a peer has committed nothing. The correctly configured initial members must therefore still be able to bootstrap.
 */
function isMisconfiguredInitialMember(peer: Running, peerUrl: string): boolean {
  return (
    peer.started.length === 0 &&
    peer.history?.isCommitted !== true &&
    peer.restoredFrom === undefined &&
    findOwn(peer, peerUrl)?.isVoter === true
  );
}

function ownUrlIsTaken(peerUrl: string): Wording {
  return `another process runs as this member at ${peerUrl}: stop one of the two`;
}

export function mustBeAdded(name: string, peerUrl: string): Wording {
  return advice`the cluster runs without ${peerUrl}, or the certificate in ${setting('peer-cert-file')} is not for it: ${{ kind: 'add-member', name, peerUrl }} first, or correct ${setting('initial-advertise-peer-urls')}`;
}

function refuseUsedId(memberId: MemberId): StartDecision {
  const id = formatMemberId(memberId);
  return refuse(
    'already-started',
    advice`the member at this URL (${id}) has run before, and its data is not in this data directory: ${{ kind: 'find-data-or-rejoin', id }}`,
  );
}

function refuseSecondCluster(
  { name, peerUrl }: StartFacts,
  url: string,
  otherCause: Wording = '',
): StartDecision {
  return refuse(
    'not-added',
    advice`${url} belongs to a cluster that does not have ${peerUrl}${otherCause}, so this member does not bootstrap a second one. To grow that cluster, ${{ kind: 'add-member', name, peerUrl }}, and start this member again. For a separate cluster, take that address out of ${setting('initial-cluster')}`,
  );
}
