import { advice, joinAdvice, sameUrl, setting, type Wording } from '@quorate/protocol/internal';
import {
  formatMemberId,
  isVoter,
  type LoggedConfiguration,
  type LogIndex,
  type MemberAddress,
  type MemberId,
} from '@quorate/raft';
import type { Peer } from '../peers/peer-transport.ts';
import type { Admission } from './admission.ts';

/** What a process says about its cluster. One without data has the `clusterId` that it would found. */
export type Description = {
  readonly clusterId: bigint;
  /** Its last committed configuration, or null if it has none yet. */
  readonly settled: LoggedConfiguration | null;
  /** The members that are known to have run. */
  readonly started: readonly MemberId[];
  /** Whether it has data that it has not read, or cannot read, so that `started` may lack members. False from earlier releases. */
  readonly isIncomplete: boolean;
  /** The sources of a restored cluster. New members keep them, so that clients follow the restore there too. */
  readonly restoredFrom?: readonly bigint[] | undefined;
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
  readonly restoredFrom?: readonly bigint[];
};

type Ids = { readonly clusterId: bigint; readonly memberId: MemberId };

/** A process without usable data. */
export type Seeker = {
  readonly name: string;
  readonly peerUrl: string;
  /** The peer URLs of the other founding members, and of members that have greeted it. */
  readonly others: readonly string[];
  /** Its ids as a founding member. Null if it must not found a cluster. */
  readonly founder: Ids | null;
  /** The owner of its unusable data, if that is known. */
  readonly former: Ids | null;
  /** The id that its latest admission has returned. */
  readonly admittedAs: MemberId | null;
  /** The log index of the latest configuration with which a running member has greeted it. */
  readonly heardOf: number;
  /** Resolves within a time limit, and never rejects. */
  ask(url: string): Promise<Asked>;
};

export type Place =
  | { readonly kind: 'found' }
  | { readonly kind: 'join'; readonly joined: Joined }
  /** One of the members at `urls` must admit it first. */
  | { readonly kind: 'apply'; readonly admission: Admission; readonly urls: readonly string[] }
  | { readonly kind: 'wait'; readonly reason: Wording }
  | { readonly kind: 'clusters-differ'; readonly reason: Wording };

/** The log index of the configuration with which a cluster is founded. */
const foundingIndex = 1;

/** Asks the others once, and decides the next step of a process without usable data. docs/decisions/0024 has the rules. */
export async function findPlace(seeker: Seeker): Promise<Place> {
  const { name, peerUrl, founder, former } = seeker;
  const asked = await askAround(seeker);
  const running = runningOf(asked);
  const [latest] = running;
  const apply = (replaces: MemberId | null, becomesVoter = true): Place => {
    const urls = running.map(({ url }) => url);
    return { kind: 'apply', admission: { name, peerUrl, replaces, becomesVoter }, urls };
  };
  if (latest === undefined) {
    return asked.some((each) => 'isUnknown' in each && each.isUnknown)
      ? apply(null)
      : found(seeker, asked, 0);
  }
  const conflict = findConflict(latest, running, former);
  if (conflict !== null) return { kind: 'clusters-differ', reason: conflict };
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
  if (!hasRun && id === founder?.memberId && clusterId === founder.clusterId) {
    return found(seeker, asked, settled.index);
  }
  // Only an admission adds a name. The process that asked for it may have acknowledged entries without being published.
  const isOfOtherProcess = addedAs !== '' && id !== seeker.admittedAs;
  if (hasRun || own.isVoter || isOfOtherProcess) return apply(id, own.isVoter || becomesVoter);
  // A single member may lag behind, and not know that this one has voted and has lost its data since.
  const { voters, addresses } = settled.configuration;
  const confirms = ({ id: voter, peerUrls }: MemberAddress): boolean => {
    const answer = running.find(({ url }) => hasUrl(peerUrls, url));
    return (
      voters.includes(voter) && answer?.isIncomplete === false && findOwn(answer, peerUrl)?.address.id === id
    );
  };
  if (addresses.filter(confirms).length * 2 <= voters.length) {
    return wait('waiting until a majority of the members says that this one was added and has not run yet');
  }
  const joined = { clusterId, memberId: id, joinedAt: own.index, joinedPeers: own.peers };
  const restoredFrom = running.find((each) => each.restoredFrom)?.restoredFrom;
  return { kind: 'join', joined: { ...joined, ...(restoredFrom && { restoredFrom }) } };
}

/** Asks the known members, and then those that they name: the list may be years old. */
async function askAround(seeker: Seeker): Promise<readonly Asked[]> {
  const askAll = async (urls: readonly string[]) => Promise.all(urls.map(async (url) => seeker.ask(url)));
  const asked = await askAll(seeker.others);
  const known = [seeker.peerUrl, ...seeker.others];
  const further = (runningOf(asked)[0]?.settled.configuration.addresses ?? [])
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

function findConflict(latest: Running, running: readonly Running[], former: Ids | null): Wording | null {
  const other = running.find(({ clusterId }) => clusterId !== latest.clusterId);
  if (other !== undefined) {
    return advice`${latest.url} and ${other.url} belong to different clusters: name the members of one cluster in ${setting('initial-cluster')}`;
  }
  if (former === null || former.clusterId === latest.clusterId) return null;
  return advice`the unusable data in ${setting('data-dir')} is of another cluster than ${latest.url}: move it away to join that one`;
}

/**
 * Founds only if all other founding members have answered. Of fewer, those that have lost their data could be a majority,
 * and found a second cluster beside the remains of the first.
 */
function found({ founder, others, heardOf }: Seeker, all: readonly Asked[], latestIndex: number): Place {
  const states = all
    .filter(({ url }) => others.includes(url))
    .map((each) => ({ url: each.url, obstacle: obstacleOf(each, founder) }));
  if (founder === null || states.some(({ obstacle }) => obstacle !== null)) {
    const fine = founder === null ? 'has no data' : 'is ready';
    const list = states.map(({ url, obstacle }) => obstacle ?? `${url} ${fine}`);
    const awaited = founder === null ? 'a running cluster' : 'the founding members';
    return wait(advice`waiting for ${awaited}: ${joinAdvice(list, '; ')}`);
  }
  if (heardOf <= Math.max(foundingIndex, latestIndex)) return { kind: 'found' };
  return wait(
    'a running member greets this one and has later data than the founding members, so no second cluster is founded: start them with their data, or recover the cluster from that member',
  );
}

function obstacleOf(asked: Asked, founder: Ids | null): Wording | null {
  if ('problem' in asked) return advice`${asked.url}: ${asked.problem}`;
  if (asked.description.isIncomplete) return `${asked.url} has data, and has not read all of it yet`;
  if (founder === null || asked.description.clusterId === founder.clusterId) return null;
  return advice`${asked.url} has another ${setting('initial-cluster')} or ${setting('initial-cluster-token')}`;
}

function hasUrl(urls: readonly string[], url: string): boolean {
  return urls.some((each) => sameUrl(each, url));
}

function wait(reason: Wording): Place {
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
