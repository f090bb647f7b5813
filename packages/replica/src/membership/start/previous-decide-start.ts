import { advice, flags, joinAdvice, setting, type Wording } from '@quorate/protocol/internal';
import { formatMemberId, type MemberAddress, type MemberId, toLogIndex } from '@quorate/raft';
import type { StoredIdentity } from '@quorate/storage/internal';
import { areOfOtherTimelines, claimOf, type HistoryClaim } from '../../identity/history-claim.ts';
import { termIdAt } from '../../identity/lineage.ts';
import { hasRestoredState } from '../../sources-of.ts';
import type { Admission } from '../admission.ts';
import {
  type Asked,
  type Description,
  findOwn,
  hasUrl,
  type NoAnswer,
  type OwnEntry,
  type Running,
  runningOf,
} from './answers.ts';
import { describeBackup, isFolder } from './own-backup.ts';
import type {
  FormerOwner,
  Ids,
  Joined,
  LateFacts,
  RefusalCode,
  SearchFacts,
  StartDecision,
  StartFacts,
  StartLimits,
  StartMemory,
  StartSettings,
} from './start-facts.ts';

// The rules of a start, as pure functions. `runStart` gathers their facts, and docs/decisions/0024 gives their reasons.

export const defaultStartLimits: StartLimits = {
  answerTimeoutMs: 2_000,
  retryMs: 500,
  listenMs: 3_000,
  gatherMs: 2_000,
  roundsMax: 60,
  backupTimeoutMs: 20_000,
};

/** A member that refuses to bootstrap a cluster answers for so many more rounds, so that the other initial members come to refuse too. */
const refusalRounds = 4;
/** A search that takes longer is named as the reason of the wait. */
const slowSearchMs = 3_000;
/** The log index of the configuration with which a cluster is bootstrapped. */
const bootstrapIndex = 1;

/** The facts of a process without usable data, and what follows from its options. */
type Seeker = StartFacts & {
  readonly believed: StartSettings['state'];
  /** Its ids as an initial member. Null if it must not bootstrap a cluster. */
  readonly initialMember: Ids | null;
  readonly former: FormerOwner | null;
};

/** Decides the next step of a process that cannot simply open its data directory. */
export function decideStart(facts: StartFacts): StartDecision {
  const { directory, ids, isListed, state } = facts;
  if (directory.kind === 'lone') return decideForLone(facts);
  const believed = effectiveState(facts);
  // A list from DNS has this member under another name.
  const mayBootstrap =
    believed === 'auto' ? directory.kind === 'empty' && state !== 'existing' && isListed : believed === 'new';
  const former = directory.kind === 'unusable' ? directory.owner : null;
  const decision = decideWithoutData({
    ...facts,
    believed,
    former,
    initialMember: mayBootstrap ? ids : null,
  });
  return decision.kind === 'wait' ? limitWait({ ...facts, ...decision.remember }, decision) : decision;
}

/**
 * Decides what a backup of another timeline means that turns up after the bootstrap. It stops the cluster only if it would have
 * refused the start, and the start could not see it. A bucket that has answered has answered for good, but a folder that is not
 * mounted looks empty. Any other backup may be that of a second cluster with the same URL, and only fails `doctor`.
 */
export function decideLateBackup(facts: LateFacts): 'raise-alarm' | 'fail-doctor' {
  const { note, backup, marksOwnBackups, isWrittenBeforeBootstrap } = facts;
  const wasMissed = isWrittenBeforeBootstrap && (isFolder(backup) || note.awaitsBucket);
  return wasMissed && note.raisesAlarm && marksOwnBackups ? 'raise-alarm' : 'fail-doctor';
}

/**
 * Without a secret, an empty member believes the state `existing`, and `new` until a cluster has added it. It then never asks to be
 * added. If it has run before, the others tell it when it connects (docs/decisions/0016). Any other member finds out.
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

/** The others join this member if they have no cluster of their own. A silent one may have one, so it waits. */
function decideForLone({ asked }: StartFacts): StartDecision {
  const rival = asked.find((each) =>
    'problem' in each
      ? each.rejectsCertificate
      : each.description.committed !== null || each.description.isIncomplete,
  );
  if (rival !== undefined) return refuse('runs-alone', `${rival.url} has data of its own`);
  const silent = silentOf(asked);
  if (silent.length === 0) return { kind: 'open' };
  return wait(
    advice`this member has run alone, and waits until all others in ${setting('initial-cluster')} answer without data: start them, or take them out of the list (${joinAdvice(silent, '; ')})`,
  );
}

function decideWithoutData(seeker: Seeker): StartDecision {
  const { believed, others, asked, atOwnUrl, directory } = seeker;
  if (believed === 'existing' && others.length === 0) {
    return refuse(
      'cluster-unreachable',
      advice`${setting('initial-cluster')} names no other member: to join a cluster, name at least one of its members there`,
    );
  }
  if (atOwnUrl !== null && isTaken(atOwnUrl))
    return wait(`another process runs as this member at ${seeker.peerUrl}: stop one of the two`);
  if (directory.kind === 'unusable' && others.length === 0)
    return hasListened(seeker)
      ? refuse('unusable-data', 'no other member has a copy of the data')
      : wait(null);
  const running = runningOf(asked);
  if (believed !== 'new') {
    const decision = decideAmong(seeker, running);
    return decision.kind === 'request-admission'
      ? (findObstacleToApply(seeker, decision.admission) ?? decision)
      : decision;
  }
  const restored = joinRestored(seeker, running);
  if (restored !== null) return restored;
  const loading = asked.find((each) => 'description' in each && isLoadingRestore(each.description));
  if (loading !== undefined) return wait(`${loading.url} is loading a restored state`);
  return decideForNew(seeker, running);
}

/** Ends a wait that has lasted too long, or says what would follow it. */
function limitWait(facts: StartFacts, decision: StartDecision & { kind: 'wait' }): StartDecision {
  const { round, refusedInRound, limits } = facts;
  const { reason } = decision;
  const mustJoin = effectiveState(facts) === 'existing';
  if (reason !== null && mustJoin && round >= limits.roundsMax) {
    return refuse(
      'cluster-unreachable',
      advice`no member of the cluster answers, or too few: ${reason}; check the URLs in ${setting('initial-cluster')}, and that the members run`,
    );
  }
  const backup = backupRefusal(facts);
  if (backup !== null && refusedInRound !== null && round >= refusedInRound + refusalRounds)
    return refuse('backup-exists', backup);
  if (reason === null) return decision;
  if (backup !== null) return { ...decision, reason: advice`${reason}. Otherwise ${backup}` };
  return mustJoin ? { ...decision, reason: advice`cannot join yet, will keep trying: ${reason}` } : decision;
}

/** Whether another process with data answers at this member's own URL. The cluster would replace a healthy member. */
function isTaken(own: Asked): boolean {
  if ('problem' in own) return own.rejectsCertificate;
  const { description, url } = own;
  return description.isIncomplete || findOwn(description, url)?.address.id === description.memberId;
}

function findObstacleToApply(
  { believed, canRequestAdmission, asked }: Seeker,
  { name, peerUrl, replaces }: Admission,
): StartDecision | null {
  if (believed === 'auto' && canRequestAdmission) return null;
  if (replaces !== null) return hasRunBefore(replaces);
  const silent = silentOf(asked);
  if (believed === 'existing' && silent.length > 0)
    return wait(advice`no member that answers knows this one, but another may: ${joinAdvice(silent, '; ')}`);
  return refuse('not-added', mustBeAdded(name, peerUrl));
}

export function mustBeAdded(name: string, peerUrl: string): Wording {
  return advice`the cluster runs without ${peerUrl}, or the certificate in ${setting('peer-cert-file')} is not for it: ${{ kind: 'add-member', name, peerUrl }} first, or correct ${setting('initial-advertise-peer-urls')}`;
}

/** The others on its list may be new too, and a majority of that list. So it bootstraps nothing beside a cluster that answers. */
function decideForNew(seeker: Seeker, running: readonly Running[]): StartDecision {
  const { initialMember, name, peerUrl, asked } = seeker;
  const isOwn = ({ clusterId, committed }: Running): boolean =>
    clusterId === initialMember?.clusterId &&
    committed.configuration.addresses.some(({ id }) => id === initialMember.memberId);
  if (hasBegun(seeker, running.filter(isOwn))) return bootstrapLate(seeker);
  const list = setting('initial-cluster');
  const notAdded = (url: string, or: Wording = ''): StartDecision =>
    refuse(
      'not-added',
      advice`${url} belongs to a cluster that does not have ${peerUrl}${or}, so this member does not bootstrap a second one. To grow that cluster, ${{ kind: 'add-member', name, peerUrl }}, and start this member again. For a separate cluster, take that address out of ${list}`,
    );
  // An initial member with a wrong list or token waits for this member. It has no cluster yet, and must not hold up those that agree.
  const isWaiting = (each: Running): boolean =>
    each.started.length === 0 &&
    each.history?.isCommitted !== true &&
    each.restoredFrom === undefined &&
    findOwn(each, peerUrl)?.isVoter === true;
  const others = running.filter((each) => !isOwn(each) && !isWaiting(each));
  const [latest] = others;
  if (latest === undefined) {
    for (const each of asked) {
      if ('problem' in each) {
        if (each.rejectsCertificate)
          return notAdded(each.url, advice` (or ${setting('peer-cert-file')} is not for that URL)`);
      } else if (
        each.description.committed === null &&
        each.description.isIncomplete &&
        each.description.clusterId !== initialMember?.clusterId
      ) {
        // A member that has just joined will soon say more.
        return each.description.history === undefined ? notAdded(each.url) : wait(unread(each.url));
      }
    }
    return bootstrapFirst(seeker);
  }
  const decision = decideAmong({ ...seeker, initialMember: null, believed: 'existing' }, others);
  if (decision.kind === 'wait') return { ...decision, remember: { isAdded: true } };
  if (decision.kind !== 'request-admission') return decision;
  const { replaces } = decision.admission;
  if (replaces === null) return notAdded(latest.url);
  if (others.some(({ started }) => started.includes(replaces))) return hasRunBefore(replaces);
  return refuse(
    'clusters-differ',
    advice`${latest.url} has begun a cluster with another ${list} or ${setting('initial-cluster-token')}, so this member does not bootstrap a second one: give all initial members the same, and start those that had another with empty data directories`,
  );
}

/** Why a process without data cannot run as the member at its URL. */
function hasRunBefore(memberId: MemberId): StartDecision {
  const id = formatMemberId(memberId);
  return refuse(
    'already-started',
    advice`the member at this URL (${id}) has run before, and its data is not in this data directory: ${{ kind: 'find-data-or-rejoin', id }}`,
  );
}

function decideAmong(seeker: Seeker, running: readonly Running[]): StartDecision {
  const { name, peerUrl, initialMember, former, asked } = seeker;
  const [latest] = running;
  const apply = (replaces: MemberId | null, becomesVoter = true): StartDecision => {
    const urls = running.map(({ url }) => url);
    return { kind: 'request-admission', admission: { name, peerUrl, replaces, becomesVoter }, urls };
  };
  if (latest === undefined) {
    return asked.some((each) => 'rejectsCertificate' in each && each.rejectsCertificate)
      ? apply(null)
      : bootstrapIfAllAgree(seeker, 0);
  }
  const decided = findConflict(latest, running, seeker) ?? joinRestored(seeker, running);
  if (decided !== null) return decided;
  const { clusterId, committed } = latest;
  const own = findOwn(latest, peerUrl);
  const old = committed.configuration.addresses.find(({ id }) => id === former?.memberId);
  if (old !== undefined && old.id !== own?.address.id) {
    const id = formatMemberId(old.id);
    return wait(
      `the data is that of member ${id} at ${old.peerUrls.join()}: use that URL, or remove that member`,
    );
  }
  if (own === null) return apply(null);
  const { id, name: addedAs, becomesVoter = false } = own.address;
  const hasRun = old !== undefined || running.some(({ started }) => started.includes(id));
  if (!hasRun && id === initialMember?.memberId && clusterId === initialMember.clusterId) {
    return bootstrapIfAllAgree(seeker, committed.index);
  }
  // An admission adds a name. The process that asked for it may have acknowledged entries without being published.
  const isOfOtherProcess = addedAs !== '' && id !== seeker.admittedAs && seeker.believed !== 'existing';
  if (hasRun || own.isVoter || isOfOtherProcess) return apply(id, own.isVoter || becomesVoter);
  if (addedAs !== '' && addedAs !== name) {
    const reason = advice`the member at this URL was added as ${addedAs}, and this is ${name}: start it with ${flags({ name: addedAs })}`;
    return refuse('not-added', reason);
  }
  // A single member may lag behind, and not know that this one has voted and has lost its data since.
  const { voters, addresses } = committed.configuration;
  const confirms = ({ id: voter, peerUrls }: MemberAddress): boolean => {
    const answer = running.find(({ url, memberId }) => memberId === voter || hasUrl(peerUrls, url));
    return (
      voters.includes(voter) && answer?.isIncomplete === false && findOwn(answer, peerUrl)?.address.id === id
    );
  };
  if (addresses.filter(confirms).length * 2 <= voters.length) {
    return wait('waiting until a majority of the members says that this one was added and has not run yet');
  }
  return { kind: 'join', joined: joinedAs(own, latest, running) };
}

/**
 * An initial member of a restored cluster needs no restore of its own: it takes its id with an empty log, and fetches the state
 * from the leader. That is as safe as bootstrapping, under the same rule. Null if this is no such member.
 */
function joinRestored(seeker: Seeker, running: readonly Running[]): StartDecision | null {
  const restored = running.find((each) => each.restoredFrom !== undefined);
  const own = restored === undefined ? null : findOwn(restored, seeker.peerUrl);
  if (restored === undefined || own?.address.name !== seeker.name || seeker.former !== null) return null;
  const { id } = own.address;
  // A configuration that comes from a snapshot has the index of that snapshot, so a higher index need not mean a change.
  const listsInitialMember = (each: Running): boolean =>
    findOwn(each, seeker.peerUrl)?.address.id === id &&
    (id === seeker.initialMember?.memberId || each.committed.index === bootstrapIndex);
  const isKnown = running.some((each) => each.started.includes(id) || !listsInitialMember(each));
  // A leader of an earlier release would send its log, which lacks the restored state.
  const hasOldRelease = running.some(({ history }) => history === undefined);
  if (isKnown || hasOldRelease || findConflict(restored, running, seeker) !== null) return null;
  const obstacles = seeker.asked.flatMap((each) => {
    if ('problem' in each) return [problemOf(each)];
    const { isIncomplete, committed, history, clusterId } = each.description;
    const hasJustJoined = committed === null && history?.id === 0n && clusterId === restored.clusterId;
    return isIncomplete && !hasJustJoined ? [unread(each.url)] : [];
  });
  if (obstacles.length > 0 && seeker.believed !== 'new') {
    // A cluster that runs without this member can take it as a new one.
    if (seeker.believed !== 'existing' && running.some(({ started }) => started.length > 0)) return null;
    return wait(
      advice`waiting for the initial members of the restored cluster: ${joinAdvice(obstacles, '; ')}`,
    );
  }
  const [sourceId, ...replaces] = restored.restoredFrom ?? [];
  const revisions = running.find((each) => each.restoredRevisions)?.restoredRevisions;
  const origin = sourceId !== undefined && revisions && { origin: { sourceId, ...revisions, replaces } };
  const joined = joinedAs({ ...own, index: toLogIndex(bootstrapIndex) }, restored, running);
  return { kind: 'join', joined: { ...joined, ...origin, unpublished: true } };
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

function isLoadingRestore({ committed, restoredFrom, history }: Description): boolean {
  return committed === null && restoredFrom !== undefined && history === undefined;
}

function findConflict(latest: Running, running: readonly Running[], seeker: Seeker): StartDecision | null {
  const { former, tokenHash } = seeker;
  const differ = (reason: Wording): StartDecision => refuse('clusters-differ', reason);
  const other = running.find(({ clusterId }) => clusterId !== latest.clusterId);
  if (other !== undefined) {
    return differ(
      advice`${latest.url} and ${other.url} belong to different clusters: name the members of one cluster in ${setting('initial-cluster')}`,
    );
  }
  if (former !== null && former.clusterId !== latest.clusterId) {
    return differ(
      advice`the unusable data in ${setting('data-dir')} is of another cluster than ${latest.url}: move it away to join that one`,
    );
  }
  // A member that has run in the cluster belongs to it, whatever its options say.
  const outsider = running.find((each) => (each.tokenHash ?? tokenHash) !== tokenHash);
  if (tokenHash !== undefined && former === null && outsider !== undefined) {
    return differ(
      advice`the cluster at ${outsider.url} has another ${setting('initial-cluster-token')} than this member, which therefore does not join it: correct the token, or the addresses in ${setting('initial-cluster')}`,
    );
  }
  return findOtherTimeline(running, former);
}

/** Unusable data is quarantined or deleted when its member joins again, so the cluster must show that it has the same timeline. */
function findOtherTimeline(running: readonly Running[], former: Seeker['former']): StartDecision | null {
  const claims = running.flatMap(({ url, history }) => (history === undefined ? [] : [{ url, history }]));
  for (const one of claims) {
    const other = claims.find(({ history }) => areOfOtherTimelines(one.history, history));
    if (other !== undefined)
      return wait(`${one.url} and ${other.url} have two different histories: see their logs`);
  }
  if (former === null) return null;
  const own = former.history;
  if (own === undefined) {
    // Only a new directory that has not run can be said to have nothing of its own.
    const isBlank = former.unpublished === true && !hasRestoredState(former);
    const named = claims.find(({ history }) => history.isCommitted);
    if (isBlank || named === undefined) return null;
    return refuse(
      'other-history',
      advice`this member cannot run with the data in ${setting('data-dir')}, which does not have the history ${named.history.id.toString(16)} of ${named.url}: it is from another bootstrap or restore, or from before the cluster got that id. No data was changed: to join that cluster, move the directory away; to keep this data, stop the other members first`,
    );
  }
  const kin = claims.filter(({ history }) => history.id === own.id);
  if (kin.length > 0) return former.keptEntry === undefined ? null : findOtherBranch(kin, former.keptEntry);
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

/** A disk that was set back is an old copy of one branch of its timeline, and may have writes that another branch lacks. */
function findOtherBranch(
  claims: readonly { readonly url: string; readonly history: HistoryClaim }[],
  { index, termId }: NonNullable<StoredIdentity['keptEntry']>,
): StartDecision | null {
  const judge = claims.find(({ history }) => history.durableCommit >= index);
  if (judge === undefined)
    return wait(`waiting for a member that has entry ${index}, with which the data here ends`);
  const { url, history } = judge;
  if (history.lineage === undefined || (termIdAt(history.lineage, index) ?? termId) === termId) return null;
  return refuse(
    'other-history',
    advice`the unusable data in ${setting('data-dir')} has committed entries that ${url} lacks, as when members have run on old copies of their data directories. No data was changed: start the others with their real directories, or move this one away to join them`,
  );
}

/**
 * Bootstraps only if all other initial members have answered. Of fewer, those that have lost their data could be a majority,
 * and bootstrap a second cluster beside the remains of the first.
 */
function bootstrapIfAllAgree(seeker: Seeker, latestIndex: number): StartDecision {
  const { initialMember, others, heardOf, asked } = seeker;
  const states = asked
    .filter(({ url }) => others.includes(url))
    .map((each) => ({ url: each.url, obstacle: obstacleOf(each, initialMember) }));
  if (initialMember === null || states.some(({ obstacle }) => obstacle !== null)) {
    const fine = initialMember === null ? 'has no data' : 'is ready';
    const list = states.map(({ url, obstacle }) => obstacle ?? `${url} ${fine}`);
    const awaited = initialMember === null ? 'a running cluster' : 'the initial members';
    return wait(advice`waiting for ${awaited}: ${joinAdvice(list, '; ')}`);
  }
  if (heardOf <= Math.max(bootstrapIndex, latestIndex))
    return hasBegun(seeker, runningOf(asked)) ? bootstrapLate(seeker) : bootstrapFirst(seeker);
  return wait(
    'a running member greets this one and has later data than the initial members, so no second cluster is bootstrapped: start them with their data, or recover the cluster from that member',
  );
}

/** Whether other members run the cluster of this initial member already. */
function hasBegun({ ids }: Seeker, running: readonly Running[]): boolean {
  return running.some(
    ({ clusterId, started, history }) =>
      clusterId === ids.clusterId && (started.length > 0 || history?.isCommitted === true),
  );
}

/** The members that have begun the cluster have decided about its backup. */
function bootstrapLate(seeker: Seeker): StartDecision {
  return seeker.believed === 'new' || hasListened(seeker)
    ? bootstrap(seeker)
    : wait(null, { refusedInRound: null });
}

/** An empty cluster must not start beside its own backup, where it would give out revisions and fencing tokens again. */
function bootstrapFirst(seeker: Seeker): StartDecision {
  const { searches, asked, others, believed, limits } = seeker;
  if (searches === null) return { kind: 'search-backups' };
  const pending = searches.find((search) => isPending(search, seeker));
  if (pending !== undefined) return waitForSearch(pending, seeker);
  const isUnanimous = asked.every((each) => 'description' in each);
  const hasWaited =
    believed === 'new' ? isUnanimous || seeker.elapsedMs >= limits.gatherMs : hasListened(seeker);
  const backup = backupRefusal(seeker);
  if (backup === null) return hasWaited ? bootstrap(seeker) : wait(null);
  if (!isUnanimous) return wait('waiting for the other initial members, which may have data');
  if (others.length > 0) return wait(null, { refusedInRound: seeker.refusedInRound ?? seeker.round });
  return hasWaited ? refuse('backup-exists', backup) : wait(null);
}

function bootstrap(seeker: Seeker): StartDecision {
  const searches = seeker.searches ?? [];
  const passed = searches.filter(({ answer }) => answer === null || answer === 'no-backup');
  return { kind: 'bootstrap', passed: searches.some((search) => isPending(search, seeker)) ? [] : passed };
}

/** A source that answers is waited for, however long the whole search takes. */
function isPending(
  { answer, failure, silentMs }: SearchFacts,
  { waitsForBackup, limits }: StartFacts,
): boolean {
  return (
    answer === null && (waitsForBackup || Math.max(silentMs, failure?.forMs ?? 0) < limits.backupTimeoutMs)
  );
}

function waitForSearch(
  { source, failure, elapsedMs }: SearchFacts,
  { waitsForBackup, limits }: StartFacts,
): StartDecision {
  const limit = waitsForBackup
    ? advice`until it has answered, because of ${setting('wait-for-backup')}`
    : `unless it fails or is silent for ${limits.backupTimeoutMs / 1000} s`;
  const reason = advice`must see whether ${source} has a backup of this cluster, and waits ${limit}`;
  if (failure !== null) return wait(advice`${reason}: ${failure.reason}`);
  return wait(elapsedMs >= slowSearchMs ? reason : null);
}

function backupRefusal(facts: StartFacts): Wording | null {
  const { searches } = facts;
  if (searches?.some((search) => isPending(search, facts)) === true) return null;
  const backup = searches
    ?.map(({ answer }) => answer)
    .find((answer) => answer !== null && answer !== 'no-backup');
  if (backup === undefined) return null;
  return advice`this member has no data and would bootstrap an empty cluster, but ${describeBackup(backup)}. If the data is only missing, as on a volume that is not mounted, bring it back. If it is lost, restore one member and then start all as usual: ${backup.restoreStep}. To start empty on purpose, start the members once with ${flags({ 'start-empty': true })}`;
}

function hasListened({ listenedMs, limits }: StartFacts): boolean {
  return listenedMs >= limits.listenMs;
}

function silentOf(asked: readonly Asked[]): readonly Wording[] {
  return asked.flatMap((each) => ('problem' in each && !each.rejectsCertificate ? [problemOf(each)] : []));
}

function problemOf({ url, problem }: NoAnswer): Wording {
  return advice`${url}: ${problem}`;
}

function unread(url: string): Wording {
  return `${url} has data, and has not read all of it yet`;
}

function obstacleOf(asked: Asked, initialMember: Ids | null): Wording | null {
  if ('problem' in asked) return problemOf(asked);
  if (asked.description.isIncomplete) return unread(asked.url);
  if (initialMember === null || asked.description.clusterId === initialMember.clusterId) return null;
  return advice`${asked.url} has another ${setting('initial-cluster')} or ${setting('initial-cluster-token')}`;
}

function wait(reason: Wording | null, remember: Partial<StartMemory> = {}): StartDecision {
  return { kind: 'wait', reason, remember };
}

function refuse(code: RefusalCode, reason: Wording): StartDecision {
  return { kind: 'refuse', code, reason };
}
