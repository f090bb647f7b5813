import { advice, flags, setting, type Wording } from '@quorate/protocol/internal';
import { describeBackup } from './own-backup.ts';
import type { RefusalCode, SearchFacts, StartDecision, StartFacts, StartMemory } from './start-facts.ts';

// The ways in which a start refuses or waits. Each case of `decideStart` chooses how long it may wait.

/**
 * Returns a decision to wait, with `reason` for the log. Returns a refusal instead once the start has waited too
 * long.
 */
export type Wait = (reason: Wording) => StartDecision;

/**
 * Before a member refuses to start because a backup exists, it keeps answering its peers for this many rounds. The
 * other initial members need those answers to reach the same refusal.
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
 * Returns the wait function for a member that might bootstrap. Such a member waits without a limit, with one exception:
 *
 * 1. In the round `refusedInRound`, the member sees that all initial members are empty although a backup exists.
 * 2. Its peers see the same, refuse to start, and stop answering.
 * 3. The member would now wait for those peers for ever. So `refusalRounds` rounds after step 1, it refuses with
 *    `backup-exists`, whatever it is waiting for by then.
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
 * Returns the wait function for a member that may neither bootstrap nor request admission, and so can only join a
 * cluster that has already added it. From round `roundsMax` on, the function refuses with `cluster-unreachable`.
 */
export function waitToJoin(facts: StartFacts, remember: Partial<StartMemory> = {}): Wait {
  return (reason) => {
    if (facts.round >= facts.limits.roundsMax) {
      return refuse(
        'cluster-unreachable',
        advice`no member of the cluster answers, or too few: ${reason}; check the URLs in ${setting('initial-cluster')}, and that the members run`,
      );
    }
    // A member with the state `new` may have found a backup of its cluster before it found a running peer. In that
    // case `waitToBootstrap` adds the backup to the reason, or refuses with `backup-exists`.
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
  if (searches.some((search) => isPending(search, facts))) return null;
  const backup = searches
    .map(({ answer }) => answer)
    .find((answer) => answer !== null && answer !== 'no-backup');
  if (backup === undefined) return null;
  return advice`this member has no data and would bootstrap an empty cluster, but ${describeBackup(backup)}. If the data is only missing, as on a volume that is not mounted, bring it back. If it is lost, restore one member and then start all as usual: ${backup.restoreStep}. To start empty on purpose, start the members once with ${flags({ 'start-empty': true })}`;
}

/**
 * Whether the start must still wait for this backup search. A search times out when its source has been silent, or has
 * kept failing, for `backupTimeoutMs`. A slow search that keeps getting responses does not time out, and with
 * `wait-for-backup` no search does.
 */
export function isPending(
  { answer, failure, silentMs }: SearchFacts,
  { waitsForBackup, limits }: StartFacts,
): boolean {
  return (
    answer === null && (waitsForBackup || Math.max(silentMs, failure?.forMs ?? 0) < limits.backupTimeoutMs)
  );
}

/**
 * Whether running members that are not in `initial-cluster` have had time (`listenMs`) to connect to this process.
 */
export function hasListened({ listenedMs, limits }: StartFacts): boolean {
  return listenedMs >= limits.listenMs;
}

export function stillReading(url: string): Wording {
  return `${url} has data, and has not read all of it yet`;
}
