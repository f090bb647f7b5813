import { isAccessRefusal, StoreError, thisMember } from '@quorate/kv';
import { AlarmRequest } from '@quorate/protocol';
import { type Call, ReplicaError, type Timer } from '@quorate/replica';
import type { Member } from './member.ts';
import { isStale } from './stale-messages.ts';

/**
 * Runs `attempt`, which must have no effect if access is denied. This member may not have applied the latest
 * permissions yet, so after a denial it catches up and runs `attempt` again. The second result is final.
 * `Replica.propose` does the same for writes.
 */
export async function catchUpBeforeRefusal<Result>(
  member: Pick<Member, 'linearize'>,
  call: Call,
  attempt: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await attempt();
  } catch (error) {
    if (!isRefusal(error)) throw error;
    await member.linearize(call, () => []);
    return attempt();
  }
}

export function isRefusal(error: unknown): boolean {
  return error instanceof StoreError && isAccessRefusal(error.code);
}

/**
 * Waits until the member has applied the latest changes of users, permissions and members. The STALE alarm refuses all
 * reads, but root must be able to log in to clear it. During that alarm the member catches up by listing the alarms,
 * which goes through the log.
 */
export async function catchUpWithoutData(
  member: Pick<Member, 'linearize' | 'propose' | 'store'>,
  call: Call,
): Promise<void> {
  try {
    await member.linearize(call, () => []);
  } catch (error) {
    if (!(error instanceof ReplicaError && error.code === 'corrupt' && isStale(member.store))) throw error;
    const { deadlineMs, signal } = call;
    const own = { deadlineMs, ...(signal && { signal }), author: thisMember };
    await member.propose({ $case: 'alarm', alarm: AlarmRequest.create({}) }, own);
  }
}

/** Long enough for most elections, and far shorter than the timeout of a call. */
const leaderCheckMs = 500;

/**
 * Catches up and resolves to true. Resolves to false if the member has no leader, so that the caller can fall back on
 * the member's local state.
 */
export async function tryToCatchUp(
  member: Pick<Member, 'linearize' | 'propose' | 'store' | 'status' | 'clock'>,
  call: Call,
): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  const checkLater = (): Timer =>
    member.clock.setTimer(leaderCheckMs, () => {
      if (member.status().leader === null) resolve(false);
      else timer = checkLater();
    });
  let timer = checkLater();
  catchUpWithoutData(member, call).then(
    () => resolve(true),
    (error: unknown) =>
      error instanceof ReplicaError && error.code === 'no-leader' ? resolve(false) : reject(error),
  );
  return promise.finally(() => timer.cancel());
}
