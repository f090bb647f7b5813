import { isAccessRefusal, StoreError } from '@quorate/kv';
import { type Call, ReplicaError, type Timer } from '@quorate/replica';
import type { Member } from './member.ts';

/**
 * Makes an attempt that has no effect if its user is refused. This member may not have applied the latest permissions yet, so
 * after a refusal it catches up, and the second attempt decides. `Replica.propose` does the same for writes.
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

/** Long enough for most elections, and far shorter than the time limit of a call. */
const leaderCheckMs = 500;

/** Catches up, or resolves to false if the member has no leader, for a caller who can then go by the member's own state. */
export async function tryToCatchUp(
  member: Pick<Member, 'linearize' | 'status' | 'clock'>,
  call: Call,
): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  const checkLater = (): Timer =>
    member.clock.setTimer(leaderCheckMs, () => {
      if (member.status().leader === null) resolve(false);
      else timer = checkLater();
    });
  let timer = checkLater();
  member
    .linearize(call, () => [])
    .then(
      () => resolve(true),
      (error: unknown) =>
        error instanceof ReplicaError && error.code === 'no-leader' ? resolve(false) : reject(error),
    );
  return promise.finally(() => timer.cancel());
}
