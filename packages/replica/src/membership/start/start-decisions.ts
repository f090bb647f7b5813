import { advice, flags, setting, type Wording } from '@quorate/text';
import { describeBackup } from './own-backup.ts';
import type { RefusalCode, SearchFacts, StartDecision, StartFacts, StartMemory } from './start-facts.ts';

// Helpers for two decisions at a member's startup: to wait, or to refuse to start. Each case of `decideStart` chooses
// how long the member may wait.

/**
 * Returns a decision to wait, with `reason` for the log. Returns a refusal instead once the start has waited too
 * long.
 */
export type Wait = (reason: Wording) => StartDecision;

/**
 * The number of rounds for which a member delays its `backup-exists` refusal. The member keeps answering its peers
 * during those rounds. The other initial members need those answers in order to refuse too.
 */
const refusalRounds = 4;

export function refuse(code: RefusalCode, reason: Wording): StartDecision {
  return { kind: 'refuse', code, reason };
}

/**
 * Returns a decision to wait, which never times out. `reason` is null for a short wait that is part of a normal
 * start. Such a wait is not logged.
 */
export function wait(reason: Wording | null, remember: Partial<StartMemory> = {}): StartDecision {
  return { kind: 'wait', reason, remember };
}

/**
 * Returns the wait function for a member that might bootstrap. Such a member waits without a time limit, except in this
 * case:
 *
 * 1. In round `refusedInRound`, the member sees that a backup exists and that no initial member has data.
 * 2. Its peers see the same, refuse to start, and stop answering.
 * 3. The member would now wait for those peers for ever. To avoid that, the member refuses with `backup-exists` once
 *    `refusalRounds` rounds have passed since step 1. It refuses regardless of its current reason for waiting.
 */
export function waitToBootstrap(
  facts: StartFacts,
  remember: Partial<StartMemory> = {},
): (reason: Wording | null) => StartDecision {
  const { round, refusedInRound } = facts;
  return (reason) => {
    const backup = backupRefusal(facts);
    if (backup === null) return wait(reason, remember);
    if (refusedInRound !== null && round >= refusedInRound + refusalRounds)
      return refuse('backup-exists', backup);
    return wait(reason === null ? null : advice`${reason}. Otherwise ${backup}`, remember);
  };
}

/**
 * Returns the wait function for a member that can only join a cluster to which it was already added. Such a member is
 * not allowed to bootstrap or to ask to be added. From round `roundsMax` on, the returned function refuses with
 * `cluster-unreachable`.
 */
export function waitToJoin(facts: StartFacts, remember: Partial<StartMemory> = {}): Wait {
  return (reason) => {
    if (facts.round >= facts.limits.roundsMax) {
      return refuse(
        'cluster-unreachable',
        advice`no member of the cluster answers, or too few: ${reason}; check the URLs in ${setting('initial-cluster')}, and that the members run`,
      );
    }
    // If `initial-cluster-state` is `new`, the member may have found a backup of its cluster before it found a running
    // peer. In that case, `waitToBootstrap` mentions the backup in the reason for waiting, or refuses with
    // `backup-exists`.
    if (backupRefusal(facts) !== null) return waitToBootstrap(facts, remember)(reason);
    return wait(advice`cannot join yet, will keep trying: ${reason}`, remember);
  };
}

/**
 * If a search has found a backup of the member's cluster, returns the message with which the member refuses to
 * bootstrap. Null if no backup was found, and also while any search is still pending.
 */
export function backupRefusal(facts: StartFacts): Wording | null {
  const searches = facts.searches ?? [];
  if (searches.some(isPending)) return null;
  const backup = searches
    .map(({ answer }) => answer)
    .find((answer) => answer !== null && answer !== 'no-backup');
  if (backup === undefined) return null;
  return advice`this member has no data and would bootstrap an empty cluster, but ${describeBackup(backup)}. If the data is only missing, as on a volume that is not mounted, bring it back. If it is lost, restore one member and then start all as usual: ${backup.restoreStep}. To start empty on purpose, start the members once with ${flags({ 'start-empty': true })}`;
}

/**
 * Whether the member must still wait for this backup search. The wait has no time limit, because one outage can take
 * both the data directory and the bucket away.
 */
export function isPending({ answer }: SearchFacts): boolean {
  return answer === null;
}

/**
 * Whether this process has listened for connections for at least `listenMs`. That wait gives running members time to
 * connect to this process, even if they are not listed in `initial-cluster`.
 */
export function hasListened({ listenedMs, limits }: StartFacts): boolean {
  return listenedMs >= limits.listenMs;
}

export function stillReading(url: string): Wording {
  return `${url} has data, and has not read all of it yet`;
}
