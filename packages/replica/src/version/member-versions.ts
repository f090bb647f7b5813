import { type MemberId, membersOf } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import { servedVersionMin } from '../options/version-policy.ts';
import { PeerCallError, type ResponseTo } from '../peers/peer-call.ts';

/** What a running member announces. */
export type Announcement = {
  /** The number of its release, such as `0.2.0`. */
  readonly release: string;
  /** The highest cluster version that it understands. */
  readonly versionMax: number;
  /** Whether it forbids the leader to raise the version by itself. */
  readonly isHolding: boolean;
};

/** `announced` is null if the member does not answer. */
export type MemberVersion = { readonly id: MemberId; readonly announced: Announcement | null };

type Ping = ResponseTo<{ readonly type: 'ping' }>;

/** This member's answer to a ping. It speaks for an older successor, which might not open the data after a raise. */
export function pingAnswer({ clock, options, store }: Driver): Ping {
  const { max, isHeld, olderSuccessor } = options.versionPolicy;
  const older = olderSuccessor?.() ?? null;
  const wallMs = Math.floor(clock.wallMs());
  return {
    type: 'ping',
    wallMs,
    version: older ?? options.version,
    clusterVersionMax: older === null ? max : Math.max(store.versions.formatVersion, servedVersionMin),
    holdsClusterVersion: isHeld,
  };
}

/**
 * Asks every member that the log may still be sent to, learners too. Announcements are never cached, because a member
 * may have been downgraded since. Waits for at most an election timeout.
 * Rejects with a ReplicaError if this member stops.
 */
export async function askMemberVersions(driver: Driver, call: Call): Promise<readonly MemberVersion[]> {
  const ids = new Set(driver.core.configurations.flatMap(({ configuration }) => membersOf(configuration)));
  const deadlineMs = Math.min(call.deadlineMs, driver.clock.monotonicMs() + driver.electionTimeoutMs);
  const ask = async (id: MemberId): Promise<MemberVersion> => {
    try {
      const isSelf = id === driver.memberId;
      const answer = isSelf
        ? pingAnswer(driver)
        : await driver.callPeer(id, { type: 'ping' }, { ...call, deadlineMs });
      const {
        version: release,
        clusterVersionMax: versionMax = 1,
        holdsClusterVersion: isHolding = false,
      } = answer;
      return { id, announced: { release, versionMax, isHolding } };
    } catch (error) {
      if (error instanceof PeerCallError) return { id, announced: null };
      throw error;
    }
  };
  return Promise.all([...ids].map(ask));
}
