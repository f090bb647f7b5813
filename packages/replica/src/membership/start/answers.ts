import { advice, sameUrl, type Wording } from '@quorate/text';
import {
  isVoter,
  type LoggedConfiguration,
  type LogIndex,
  type MemberAddress,
  type MemberId,
} from '@quorate/raft';
import type { HistoryClaim } from '../../identity/history-claim.ts';
import type { Peer } from '../../peers/peer-transport.ts';

/**
 * What a peer reports about its cluster. If the peer has no data, `clusterId` is the id of the cluster that the peer
 * would bootstrap.
 */
export type Description = {
  readonly clusterId: bigint;
  /**
   * The id of the member that answers. It identifies that member in a configuration even if the member was reached at
   * another URL than the configuration lists.
   */
  readonly memberId?: MemberId;
  /** The peer's last committed configuration, or null if it has none yet. */
  readonly committed: LoggedConfiguration | null;
  /** The members that are known to have run. */
  readonly started: readonly MemberId[];
  /**
   * Whether `started` may be missing some members, because the peer has not read, or cannot read, some of its data.
   */
  readonly isIncomplete: boolean;
  /**
   * The ids of the clusters from which the peer's cluster was restored. New members store these ids, so that a client
   * can detect the restore no matter which member it connects to.
   */
  readonly restoredFrom?: readonly bigint[] | undefined;
  /**
   * Set if the cluster was restored, and the peer knows both revisions:
   *
   * - `sourceRevision`: the revision of the state in the backup.
   * - `startRevision`: the revision to which the restore raised that state.
   */
  readonly restoredRevisions?:
    | { readonly sourceRevision: number; readonly startRevision: number }
    | undefined;
  /**
   * The peer's timeline: the bootstrap, restore or forced recovery from which its data descends. Absent if the peer
   * has no data.
   */
  readonly history?: HistoryClaim | undefined;
  /** A hash of the token with which the cluster was bootstrapped. Absent if the peer does not know the hash. */
  readonly tokenHash?: bigint | undefined;
};

/** A peer that did not describe its cluster. */
export type NoAnswer = {
  readonly url: string;
  readonly problem: Wording;
  /**
   * Whether the peer is running, but refused to answer because it rejected this process's certificate. A peer rejects a
   * certificate that matches no member of the peer's cluster.
   */
  readonly rejectsCertificate: boolean;
};
export type Asked = NoAnswer | { readonly url: string; readonly description: Description };

/** The answer of a peer that runs in a cluster, which means that it reports a committed configuration. */
export type Running = Description & { readonly url: string; readonly committed: LoggedConfiguration };

/** The answers of running members, sorted so that the latest configuration comes first. */
export function runningOf(asked: readonly Asked[]): readonly Running[] {
  return asked
    .flatMap((each) => ('description' in each ? [{ ...each.description, url: each.url }] : []))
    .filter((each): each is Running => each.committed !== null)
    .toSorted((left, right) => right.committed.index - left.committed.index);
}

/**
 * The problem with each peer that could not be reached. Leaves out peers that reject this process's certificate,
 * because those were reached.
 */
export function unreachableOf(asked: readonly Asked[]): readonly Wording[] {
  return asked.flatMap((each) => ('problem' in each && !each.rejectsCertificate ? [problemOf(each)] : []));
}

export function problemOf({ url, problem }: NoAnswer): Wording {
  return advice`${url}: ${problem}`;
}

export function hasUrl(urls: readonly string[], url: string): boolean {
  return urls.some((each) => sameUrl(each, url));
}

/** What a peer's committed configuration says about the member that has this process's peer URL. */
export type OwnEntry = {
  readonly address: MemberAddress;
  readonly peers: readonly Peer[];
  readonly index: LogIndex;
  readonly isVoter: boolean;
  readonly hasStarted: boolean;
};

export function findOwn({ committed, started }: Description, peerUrl: string): OwnEntry | null {
  const address = committed?.configuration.addresses.find(({ peerUrls }) => hasUrl(peerUrls, peerUrl));
  if (committed === null || address === undefined) return null;
  return {
    address,
    peers: committed.configuration.addresses
      .filter(({ id }) => id !== address.id)
      .map(({ id, peerUrls }) => ({ id, urls: peerUrls })),
    index: committed.index,
    isVoter: isVoter(committed.configuration, address.id),
    hasStarted: started.includes(address.id),
  };
}
