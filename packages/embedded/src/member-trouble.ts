import { adviceOfLine, canonicalUrl } from '@quorate/text';
import { isVoter } from '@quorate/raft';
import type { RunningServer } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import type { OptionWords } from './option-words.ts';

/** Why a member cannot serve: words that follow its name, and advice. */
export type Trouble = {
  readonly cause: string;
  readonly hint: string;
  readonly lacksMajority?: true;
  readonly hasStopped?: true;
};

type Server = Pick<RunningServer, 'status' | 'peers' | 'versionObstacle'>;
type Addresses = Pick<ServerConfiguration, 'initialCluster' | 'initialAdvertisePeerUrls' | 'listenPeerUrls'>;

/** The trouble of a member that had to stop. */
export function stopped(failure: Error): Trouble {
  return {
    cause: `has stopped: ${failure.message}`,
    hint: 'Close the member, and open it again when the cause is fixed. member.failed resolves when it stops.',
    hasStopped: true,
  };
}

/** Finds out why a running member cannot serve. Null if nothing is known to be wrong. */
export function findTrouble(server: Server, addresses: Addresses, words: OptionWords): Trouble | null {
  const { memberId, leader, configuration } = server.status();
  // A member that has just joined knows no voters yet, but those that have admitted it.
  const { voters } = configuration;
  const peers = server.peers().filter(({ id }) => voters.length === 0 || isVoter(configuration, id));
  const away = peers.filter(({ problem }) => problem !== null);
  const hasVote = isVoter(configuration, memberId);
  const hasMajority = away.length * 2 < peers.length + (hasVote ? 1 : 0);
  const list = away
    .map((peer) => {
      const { name, urls, problem } = peer;
      const listed = addresses.initialCluster.find(({ peerUrl }) => urls.map(canonicalUrl).includes(peerUrl));
      return `${listed?.name ?? name} at ${hosts(urls)} (${words.text(adviceOfLine(peer, problem ?? ''))})`;
    })
    .join(', ');
  if (away.length > 0 && !hasMajority) {
    const cause = `cannot reach a majority of its cluster: no connection to ${list}`;
    const misplaced = findMisplacement(server, addresses);
    return misplaced === null
      ? { cause, hint: majorityHint, lacksMajority: true }
      : { ...misplaced, cause: `${cause}; ${misplaced.cause}`, lacksMajority: true };
  }
  const obstacle = server.versionObstacle();
  if (obstacle !== null) return { cause: `is not ready: ${obstacle}`, hint: versionHint };
  const others = away.length === 0 ? '' : `; it has no connection to ${list}`;
  if (!hasVote) {
    const hint =
      'Await member.ready. If it was added with learner: true, call client.promoteMember on a voter.';
    return { cause: `has no vote yet, and serves only serializable reads${others}`, hint };
  }
  if (leader === null) return { cause: `knows no leader yet${others}`, hint: electionHint };
  const isLeaderAway = away.some(({ id }) => id === leader);
  return isLeaderAway ? { cause: `cannot reach its leader${others}`, hint: electionHint } : null;
}

const majorityHint =
  'A majority of the members must run at these addresses, each with the same members. Await member.ready to wait for them at the start. Reads with serializable: true work without them.';
const versionHint =
  'The raise of the cluster version needs every member. Open the missing one, or call client.removeMember. Then await member.ready.';
const electionHint =
  'Try again: an election takes about electionTimeoutMs. If this lasts, look for a process whose event loop is blocked, and open the members with logger: console.';

/** The others confirm a connection by calling back, so they refuse a member that is not where their log says. */
function findMisplacement(server: Server, addresses: Addresses): Trouble | null {
  const { memberId, configuration } = server.status();
  const known = configuration.addresses.find(({ id }) => id === memberId)?.peerUrls;
  if (known === undefined) return null;
  if (addresses.listenPeerUrls.length === 0) {
    const cause = `the others call it at ${hosts(known)}, but without the option members it does not listen`;
    return { cause, hint: 'Open it with members.' };
  }
  const [url = ''] = addresses.initialAdvertisePeerUrls;
  if (known.map(canonicalUrl).includes(url)) return null;
  return {
    cause: `the cluster knows it as ${known.join(', ')}, but members makes it ${url}, and changing members does not update a stored address`,
    hint: `Let a running member call client.updateMember(0x${memberId.toString(16)}n, ['${url}']). If all have moved, see "Recover from a lost majority" in docs/guides/embedded-operations.md.`,
  };
}

/** Writes URLs as `members` has them. */
function hosts(urls: readonly string[]): string {
  return urls.map((url) => url.replace(/^https?:\/\//, '')).join(' or ');
}
