import { advice, flags, joinAdvice, sameUrl, setting, type Wording } from '@quorate/protocol/internal';
import {
  formatMemberId,
  isVoter,
  type LoggedConfiguration,
  type LogIndex,
  type MemberAddress,
  type MemberId,
  toLogIndex,
} from '@quorate/raft';
import type { Identity } from '@quorate/storage';
import type { StoredIdentity } from '@quorate/storage/internal';
import { areOfOtherTimelines, claimOf, type HistoryClaim } from '../identity/history-claim.ts';
import { termIdAt } from '../identity/lineage.ts';
import type { Peer } from '../peers/peer-transport.ts';
import { hasRestoredState } from '../sources-of.ts';
import type { Admission } from './admission.ts';

/** What a process says about its cluster. One without data has the `clusterId` that it would bootstrap. */
export type Description = {
  readonly clusterId: bigint;
  /** The member that answers. It may be reached at another URL than that in its configuration. */
  readonly memberId?: MemberId;
  /** Its last committed configuration, or null if it has none yet. */
  readonly settled: LoggedConfiguration | null;
  /** The members that are known to have run. */
  readonly started: readonly MemberId[];
  /** Whether it has data that it has not read, or cannot read, so that `started` may lack members. False from earlier releases. */
  readonly isIncomplete: boolean;
  /** The sources of a restored cluster. New members keep them, so that clients follow the restore there too. */
  readonly restoredFrom?: readonly bigint[] | undefined;
  /** The revision of the restored state before and after the bump, if this member knows them. */
  readonly restoredRevisions?:
    | { readonly sourceRevision: number; readonly startRevision: number }
    | undefined;
  /** Absent from earlier releases, and from a process without data. */
  readonly history?: HistoryClaim | undefined;
  /** A hash of the token with which the cluster was bootstrapped, if this member knows it. */
  readonly tokenHash?: bigint | undefined;
};

type Answer = { readonly url: string; readonly description: Description };
/** `isUnknown`: a member runs there, and knows no member for the caller's certificate. */
export type Asked = Answer | { readonly url: string; readonly problem: Wording; readonly isUnknown: boolean };

/** The identity of this member in the cluster that it joins. */
export type Joined = {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  readonly joinedAt: LogIndex;
  /** The other members in the configuration at that index. */
  readonly joinedPeers: readonly Peer[];
} & Pick<Identity, 'restoredFrom' | 'origin' | 'unpublished' | 'history' | 'tokenHash'>;

type Ids = { readonly clusterId: bigint; readonly memberId: MemberId };

/** A process without usable data. */
export type Seeker = {
  readonly name: string;
  readonly peerUrl: string;
  /** The peer URLs of the other initial members, and of members that have greeted it. */
  readonly others: readonly string[];
  /** Its ids as an initial member. Null if it must not bootstrap a cluster. */
  readonly initialMember: Ids | null;
  /** The owner of its unusable data, if that is known. */
  readonly former: (Ids & Partial<StoredIdentity>) | null;
  /** The hash of the token that it was given. Default: it was given none, and joins a cluster with any token. */
  readonly tokenHash?: bigint | undefined;
  /** Whether it cannot ask to be added, so that somebody else has added it, maybe with its name. Default false. */
  readonly isAddedByOthers?: boolean;
  /**
   * Whether it was told that its cluster is new. It then never asks to be added, and bootstraps the cluster unless another one
   * answers. If it has run before in its own, the others tell it when it connects (docs/decisions/0016). Default false.
   */
  readonly isToldNew?: boolean;
  /** The id that its latest admission has returned. */
  readonly admittedAs: MemberId | null;
  /** The log index of the latest configuration with which a running member has greeted it. */
  readonly heardOf: number;
  /** Resolves within a time limit, and never rejects. */
  ask(url: string): Promise<Asked>;
};

export type StartDecision =
  /** `hasBegun`: other members run this cluster already. `isUnanimous`: all other initial members have answered. */
  | { readonly kind: 'bootstrap'; readonly hasBegun: boolean; readonly isUnanimous: boolean }
  | { readonly kind: 'join'; readonly joined: Joined }
  /** One of the members at `urls` must admit it first. `silent` says who has not answered, and may know better. */
  | {
      readonly kind: 'apply';
      readonly admission: Admission;
      readonly urls: readonly string[];
      readonly silent: readonly Wording[];
    }
  /** `isAdded`: it was told that its cluster is new, but a running one has added it. It must not bootstrap one from now on. */
  | { readonly kind: 'wait'; readonly reason: Wording; readonly isAdded?: true }
  | {
      readonly kind: 'clusters-differ' | 'other-history' | 'not-added' | 'already-started';
      readonly reason: Wording;
    };

/** The log index of the configuration with which a cluster is bootstrapped. */
const bootstrapIndex = 1;

/** Asks the others once, and decides the next step of a process without usable data. docs/decisions/0024 has the rules. */
export async function decideStart(seeker: Seeker): Promise<StartDecision> {
  const asked = await askAround(seeker);
  const running = runningOf(asked);
  if (seeker.isToldNew !== true) return decideAmong(seeker, asked, running);
  const restored = joinRestored(seeker, asked, running);
  if (restored !== null) return restored;
  const loading = asked.find((each) => 'description' in each && isLoadingRestore(each.description));
  if (loading !== undefined) return wait(`${loading.url} is loading a restored state`);
  return decideForNew(seeker, asked, running);
}

/** The others on its list may be new too, and a majority of that list. So it bootstraps nothing beside a cluster that answers. */
function decideForNew(seeker: Seeker, asked: readonly Asked[], running: readonly Running[]): StartDecision {
  const { initialMember, name, peerUrl } = seeker;
  const isOwn = ({ clusterId, settled }: Running): boolean =>
    clusterId === initialMember?.clusterId &&
    settled.configuration.addresses.some(({ id }) => id === initialMember.memberId);
  const usual = decideToBootstrap(seeker, asked, running.filter(isOwn));
  if (usual.hasBegun) return usual;
  const list = setting('initial-cluster');
  const notAdded = (url: string, or: Wording = ''): StartDecision => ({
    kind: 'not-added',
    reason: advice`${url} belongs to a cluster that does not have ${peerUrl}${or}, so this member does not bootstrap a second one. To grow that cluster, ${{ kind: 'add-member', name, peerUrl }}, and start this member again. For a separate cluster, take that address out of ${list}`,
  });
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
        if (each.isUnknown)
          return notAdded(each.url, advice` (or ${setting('peer-cert-file')} is not for that URL)`);
      } else if (
        each.description.settled === null &&
        each.description.isIncomplete &&
        each.description.clusterId !== initialMember?.clusterId
      ) {
        // A member that has just joined will soon say more.
        return each.description.history === undefined ? notAdded(each.url) : wait(unread(each.url));
      }
    }
    return usual;
  }
  const decision = decideAmong({ ...seeker, initialMember: null, isAddedByOthers: true }, asked, others);
  if (decision.kind === 'wait') return { ...decision, isAdded: true };
  if (decision.kind !== 'apply') return decision;
  const { replaces } = decision.admission;
  if (replaces === null) return notAdded(latest.url);
  if (others.some(({ started }) => started.includes(replaces)))
    return { kind: 'already-started', reason: hasRunBefore(replaces) };
  return {
    kind: 'clusters-differ',
    reason: advice`${latest.url} has begun a cluster with another ${list} or ${setting('initial-cluster-token')}, so this member does not bootstrap a second one: give all initial members the same, and start those that had another with empty data directories`,
  };
}

/** Why a process without data cannot run as the member at its URL. */
export function hasRunBefore(memberId: MemberId): Wording {
  const id = formatMemberId(memberId);
  return advice`the member at this URL (${id}) has run before, and its data is not in this data directory: ${{ kind: 'find-data-or-rejoin', id }}`;
}

function decideAmong(seeker: Seeker, asked: readonly Asked[], running: readonly Running[]): StartDecision {
  const { name, peerUrl, initialMember, former } = seeker;
  const [latest] = running;
  const apply = (replaces: MemberId | null, becomesVoter = true): StartDecision => {
    const urls = running.map(({ url }) => url);
    const silent = asked.flatMap((each) => ('problem' in each && !each.isUnknown ? [problemOf(each)] : []));
    return { kind: 'apply', admission: { name, peerUrl, replaces, becomesVoter }, urls, silent };
  };
  if (latest === undefined) {
    return asked.some((each) => 'isUnknown' in each && each.isUnknown)
      ? apply(null)
      : found(seeker, asked, 0);
  }
  const decided = findConflict(latest, running, seeker) ?? joinRestored(seeker, asked, running);
  if (decided !== null) return decided;
  const { clusterId, settled } = latest;
  const own = findOwn(latest, peerUrl);
  const old = settled.configuration.addresses.find(({ id }) => id === former?.memberId);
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
    return found(seeker, asked, settled.index);
  }
  // An admission adds a name. The process that asked for it may have acknowledged entries without being published.
  const isOfOtherProcess = addedAs !== '' && id !== seeker.admittedAs && seeker.isAddedByOthers !== true;
  if (hasRun || own.isVoter || isOfOtherProcess) return apply(id, own.isVoter || becomesVoter);
  if (addedAs !== '' && addedAs !== name) {
    const reason = advice`the member at this URL was added as ${addedAs}, and this is ${name}: start it with ${flags({ name: addedAs })}`;
    return { kind: 'not-added', reason };
  }
  // A single member may lag behind, and not know that this one has voted and has lost its data since.
  const { voters, addresses } = settled.configuration;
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
function joinRestored(
  seeker: Seeker,
  asked: readonly Asked[],
  running: readonly Running[],
): StartDecision | null {
  const restored = running.find((each) => each.restoredFrom !== undefined);
  const own = restored === undefined ? null : findOwn(restored, seeker.peerUrl);
  if (restored === undefined || own?.address.name !== seeker.name || seeker.former !== null) return null;
  const { id } = own.address;
  // A configuration that comes from a snapshot has the index of that snapshot, so a higher index need not mean a change.
  const listsInitialMember = (each: Running): boolean =>
    findOwn(each, seeker.peerUrl)?.address.id === id &&
    (id === seeker.initialMember?.memberId || each.settled.index === bootstrapIndex);
  const isKnown = running.some((each) => each.started.includes(id) || !listsInitialMember(each));
  // A leader of an earlier release would send its log, which lacks the restored state.
  const hasOldRelease = running.some(({ history }) => history === undefined);
  if (isKnown || hasOldRelease || findConflict(restored, running, seeker) !== null) return null;
  const obstacles = asked.flatMap((each) => {
    if ('problem' in each) return [problemOf(each)];
    const { isIncomplete, settled, history, clusterId } = each.description;
    const hasJustJoined = settled === null && history?.id === 0n && clusterId === restored.clusterId;
    return isIncomplete && !hasJustJoined ? [unread(each.url)] : [];
  });
  if (obstacles.length > 0 && seeker.isToldNew !== true) {
    // A cluster that runs without this member can take it as a new one.
    if (seeker.isAddedByOthers !== true && running.some(({ started }) => started.length > 0)) return null;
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

function joinedAs(own: Found, { clusterId }: Running, running: readonly Running[]): Joined {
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

function isLoadingRestore({ settled, restoredFrom, history }: Description): boolean {
  return settled === null && restoredFrom !== undefined && history === undefined;
}

/** Asks the known members, and then those that they name: the list may be years old. */
async function askAround(seeker: Seeker): Promise<readonly Asked[]> {
  const askAll = async (urls: readonly string[]) => Promise.all(urls.map(async (url) => seeker.ask(url)));
  const asked = await askAll(seeker.others);
  const known = [seeker.peerUrl, ...seeker.others];
  const running = runningOf(asked);
  const further = (running[0]?.settled.configuration.addresses ?? [])
    .filter(({ id }) => !running.some(({ memberId }) => memberId === id))
    .filter(({ peerUrls }) => !peerUrls.some((url) => hasUrl(known, url)))
    .flatMap(({ peerUrls }) => peerUrls.slice(0, 1));
  return [...asked, ...(await askAll(further))];
}

type Running = Description & { readonly url: string; readonly settled: LoggedConfiguration };

/** The answers of running members, the latest configuration first. */
function runningOf(asked: readonly Asked[]): readonly Running[] {
  return asked
    .flatMap((each) => ('description' in each ? [{ ...each.description, url: each.url }] : []))
    .filter((each): each is Running => each.settled !== null)
    .toSorted((left, right) => right.settled.index - left.settled.index);
}

function findConflict(latest: Running, running: readonly Running[], seeker: Seeker): StartDecision | null {
  const { former, tokenHash } = seeker;
  const differ = (reason: Wording): StartDecision => ({ kind: 'clusters-differ', reason });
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
    return {
      kind: 'other-history',
      reason: advice`this member cannot run with the data in ${setting('data-dir')}, which does not have the history ${named.history.id.toString(16)} of ${named.url}: it is from another bootstrap or restore, or from before the cluster got that id. No data was changed: to join that cluster, move the directory away; to keep this data, stop the other members first`,
    };
  }
  const kin = claims.filter(({ history }) => history.id === own.id);
  if (kin.length > 0) return former.keptEntry === undefined ? null : findOtherBranch(kin, former.keptEntry);
  const id = own.id.toString(16);
  const other = claims.find(({ history }) => areOfOtherTimelines(claimOf(own), history));
  if (other === undefined)
    return wait(`waiting for a member of history ${id}, to which the data here belongs`);
  const theirs = other.history.isCommitted ? `history ${other.history.id.toString(16)}` : 'another one';
  return {
    kind: 'other-history',
    reason: advice`the unusable data in ${setting('data-dir')} is of history ${id}, and ${other.url} has ${theirs}. No data was changed: start the others with their directories of history ${id}, or move this one away to join them`,
  };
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
  return {
    kind: 'other-history',
    reason: advice`the unusable data in ${setting('data-dir')} has committed entries that ${url} lacks, as when members have run on old copies of their data directories. No data was changed: start the others with their real directories, or move this one away to join them`,
  };
}

/**
 * Bootstraps only if all other initial members have answered. Of fewer, those that have lost their data could be a majority,
 * and bootstrap a second cluster beside the remains of the first.
 */
function found(seeker: Seeker, all: readonly Asked[], latestIndex: number): StartDecision {
  const { initialMember, others, heardOf } = seeker;
  const states = all
    .filter(({ url }) => others.includes(url))
    .map((each) => ({ url: each.url, obstacle: obstacleOf(each, initialMember) }));
  if (initialMember === null || states.some(({ obstacle }) => obstacle !== null)) {
    const fine = initialMember === null ? 'has no data' : 'is ready';
    const list = states.map(({ url, obstacle }) => obstacle ?? `${url} ${fine}`);
    const awaited = initialMember === null ? 'a running cluster' : 'the initial members';
    return wait(advice`waiting for ${awaited}: ${joinAdvice(list, '; ')}`);
  }
  if (heardOf <= Math.max(bootstrapIndex, latestIndex)) return decideToBootstrap(seeker, all, runningOf(all));
  return wait(
    'a running member greets this one and has later data than the initial members, so no second cluster is bootstrapped: start them with their data, or recover the cluster from that member',
  );
}

function decideToBootstrap(
  { initialMember }: Seeker,
  asked: readonly Asked[],
  running: readonly Running[],
): StartDecision & { kind: 'bootstrap' } {
  const hasBegun = running.some(
    ({ clusterId, started, history }) =>
      clusterId === initialMember?.clusterId && (started.length > 0 || history?.isCommitted === true),
  );
  return { kind: 'bootstrap', hasBegun, isUnanimous: asked.every((each) => 'description' in each) };
}

function problemOf({ url, problem }: Exclude<Asked, Answer>): Wording {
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

function hasUrl(urls: readonly string[], url: string): boolean {
  return urls.some((each) => sameUrl(each, url));
}

function wait(reason: Wording): StartDecision {
  return { kind: 'wait', reason };
}

/** The entry of this member in the configuration of another one. */
export type Found = {
  readonly address: MemberAddress;
  readonly peers: readonly Peer[];
  readonly index: LogIndex;
  readonly isVoter: boolean;
  readonly hasStarted: boolean;
};

export function findOwn({ settled, started }: Description, peerUrl: string): Found | null {
  const address = settled?.configuration.addresses.find(({ peerUrls }) => hasUrl(peerUrls, peerUrl));
  if (settled === null || address === undefined) return null;
  return {
    address,
    peers: settled.configuration.addresses
      .filter(({ id }) => id !== address.id)
      .map(({ id, peerUrls }) => ({ id, urls: peerUrls })),
    index: settled.index,
    isVoter: isVoter(settled.configuration, address.id),
    hasStarted: started.includes(address.id),
  };
}
