import { isAccessRefusal, StoreError } from '@quorate/kv';
import type { Call } from '@quorate/replica';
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
