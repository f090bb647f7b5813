import { advice, flags, joinAdvice, setting, type Wording } from '@quorate/text';
import { type Asked, problemOf, type Running, runningOf } from './answers.ts';
import { isFolder } from './own-backup.ts';
import {
  backupRefusal,
  hasListened,
  isPending,
  refuse,
  stillReading,
  wait,
  waitToBootstrap,
} from './start-decisions.ts';
import type { LateFacts, SearchFacts, StartDecision, StartFacts } from './start-facts.ts';

// The rules that decide whether an initial member may bootstrap its cluster.

/** The log index of the configuration with which a cluster is bootstrapped. */
export const bootstrapIndex = 1;
/** Once a backup search has run this long, the starting member logs that it is waiting for the search. */
const slowSearchMs = 3_000;

/**
 * The bootstrap rule for `initial-cluster-state` `auto`: bootstrap only if every other initial member answers, and
 * reports the same cluster id. `latestIndex` is the log index of the latest configuration that a peer has reported,
 * or 0 if no peer has reported one.
 */
export function bootstrapIfAllAgree(facts: StartFacts, latestIndex: number): StartDecision {
  const { ids, heardOf, asked } = facts;
  const keepWaiting = waitToBootstrap(facts);

  // Prevent split brain: require every initial member, not only a quorum. If two of three members are wiped and the
  // third is unreachable, the two would otherwise bootstrap a second cluster while the third still has the data.
  const peers = answersOfOthers(facts).map((each) => ({
    url: each.url,
    obstacle: obstacleToBootstrap(each, ids.clusterId),
  }));
  if (peers.some(({ obstacle }) => obstacle !== null)) {
    const states = peers.map(({ url, obstacle }) => obstacle ?? `${url} is ready`);
    return keepWaiting(advice`waiting for the initial members: ${joinAdvice(states, '; ')}`);
  }
  // Prevent split brain: all initial members may be wiped, while a member that joined later still has the data. Such
  // a member announces the log index of its configuration when it connects to this process (`heardOf`). Wait if that
  // configuration is newer than both the bootstrap configuration and those in the peers' answers.
  if (heardOf > Math.max(bootstrapIndex, latestIndex)) {
    return keepWaiting(
      'a running member greets this one and has later data than the initial members, so no second cluster is bootstrapped: start them with their data, or recover the cluster from that member',
    );
  }
  if (!hasBegun(facts, runningOf(asked))) return bootstrapUnlessBackedUp(facts, hasListened(facts));
  // Peers already run the cluster, and they searched for a backup before they bootstrapped. So this member needs no
  // search. It may have found a backup in an earlier round, though, and begun the countdown to a refusal with
  // `backup-exists`. Clearing `refusedInRound` stops that countdown.
  return hasListened(facts) ? bootstrap(facts) : wait(null, { refusedInRound: null });
}

/**
 * Decides to bootstrap a cluster that no member runs yet, unless a backup of that cluster exists. Starting empty
 * despite a backup would hide the loss of the data, and would issue the same revisions and fencing tokens again.
 */
export function bootstrapUnlessBackedUp(facts: StartFacts, hasWaitedForPeers: boolean): StartDecision {
  const { searches, asked, others, refusedInRound, round } = facts;
  if (searches === null) return { kind: 'search-backups' };
  const pending = searches.find(isPending);
  if (pending !== undefined) return waitForSearch(pending);
  const backup = backupRefusal(facts);
  if (backup === null) return hasWaitedForPeers ? bootstrap(facts) : wait(null);

  // Do not advise a restore while an unreachable peer may have newer data than the backup.
  if (asked.some((each) => 'problem' in each))
    return waitToBootstrap(facts)('waiting for the other initial members, which may have data');
  // A backup exists and all peers are empty, so the start will be refused. First keep answering the peers for a few
  // rounds, so that they also see that all members are empty, and refuse too.
  if (others.length > 0) return waitToBootstrap(facts, { refusedInRound: refusedInRound ?? round })(null);
  return hasWaitedForPeers ? refuse('backup-exists', backup) : waitToBootstrap(facts)(null);
}

export function bootstrap(facts: StartFacts): StartDecision {
  const searches = facts.searches ?? [];
  const passed = searches.filter(({ answer }) => answer === 'no-backup');
  return { kind: 'bootstrap', passed: searches.some(isPending) ? [] : passed };
}

/** Whether peers already run the cluster that this initial member would bootstrap. */
export function hasBegun({ ids }: StartFacts, running: readonly Running[]): boolean {
  return running.some(
    ({ clusterId, started, history }) =>
      clusterId === ids.clusterId && (started.length > 0 || history?.isCommitted === true),
  );
}

/**
 * Returns the message that explains why this process is waiting: none of its peers runs a cluster yet. Used when the
 * process is allowed to join a cluster, but not to bootstrap one.
 */
export function noClusterYet(facts: StartFacts): Wording {
  const states = answersOfOthers(facts).map((each) => whyInconclusive(each) ?? `${each.url} has no data`);
  return advice`waiting for a running cluster: ${joinAdvice(states, '; ')}`;
}

/**
 * Decides whether to raise an alarm when a running cluster finds a backup from another timeline. The cluster's own
 * timeline is the data written since its bootstrap. The alarm stops the cluster, so it is raised only if all of these
 * hold:
 *
 * - The backup was written before the bootstrap, and would have prevented the bootstrap had it been found then.
 * - The search before the bootstrap could have missed the backup, because it is in a folder. A folder looks empty while
 *   its volume is not mounted.
 * - The `BootstrapNote` allows the alarm (`raisesAlarm`).
 * - The cluster can tell its own backups from others (`marksOwnBackups`).
 *
 * Any other backup may belong to a second cluster with the same backup URL, and only makes `quorate doctor` fail.
 */
export function decideLateBackup(facts: LateFacts): 'raise-alarm' | 'fail-doctor' {
  const { note, backup, marksOwnBackups, isWrittenBeforeBootstrap } = facts;
  const wasMissed = isWrittenBeforeBootstrap && isFolder(backup);
  return wasMissed && note.raisesAlarm && marksOwnBackups ? 'raise-alarm' : 'fail-doctor';
}

function waitForSearch({ source, failure, elapsedMs }: SearchFacts): StartDecision {
  if (failure === null && elapsedMs < slowSearchMs) return wait(null);
  const reason = advice`must see whether ${source} has a backup of this cluster, and waits until it has answered: ${failure ?? 'no answer yet'}. If the cluster is new, or may begin empty, start the members once with ${flags({ 'start-empty': true })}`;
  return { kind: 'wait', reason, waitsFor: 'backup' };
}

/**
 * The answers of the peers that are in `initial-cluster` or have connected to this process. Leaves out members that
 * were asked only because a peer's configuration lists them.
 */
function answersOfOthers({ asked, others }: StartFacts): readonly Asked[] {
  return asked.filter(({ url }) => others.includes(url));
}

function obstacleToBootstrap(asked: Asked, clusterId: bigint): Wording | null {
  if ('problem' in asked || asked.description.isIncomplete) return whyInconclusive(asked);
  if (asked.description.clusterId === clusterId) return null;
  return advice`${asked.url} has another ${setting('initial-cluster')} or ${setting('initial-cluster-token')}`;
}

/**
 * Returns the reason why a peer's answer is inconclusive, or null if the answer is conclusive. A conclusive answer
 * shows which members have ever run. An answer is inconclusive if the request failed, or if the peer has not read all
 * of its stored data.
 */
function whyInconclusive(asked: Asked): Wording | null {
  if ('problem' in asked) return problemOf(asked);
  return asked.description.isIncomplete ? stillReading(asked.url) : null;
}
