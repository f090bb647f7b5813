import type { Call, CallStages } from '@quorate/replica';

type TimedCall = Call & { stages?: CallStages | undefined };

/**
 * Makes all writes of one log entry share the stages of the first write. Returns the `stages` field for the call that
 * proposes the entry.
 */
export function shareStages(writes: readonly { readonly call: TimedCall }[]): Pick<TimedCall, 'stages'> {
  const stages = writes[0]?.call.stages;
  for (const { call } of writes) call.stages = stages;
  return { stages };
}
