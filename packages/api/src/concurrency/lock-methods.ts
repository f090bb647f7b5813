import { DeleteRangeRequest, type LockRequest, type LockResponse, lockService } from '@quorate/protocol';
import { type HandledMethod, unary } from '../method.ts';
import { execute } from '../execute.ts';
import { completeHeader, type Member } from '../member.ts';
import { OwnershipQueue } from './ownership-queue.ts';
import { waitForTurn, leaseOrNew } from './wait-for-turn.ts';
import { type WaitingCall, WaitingCalls } from './waiting-call.ts';

/** etcd's Lock service. When `stopping` is aborted, waiting calls fail with `stopped` and keep their places. */
export function lockMethods(member: Member, stopping: AbortSignal): readonly HandledMethod[] {
  const waitingCalls = new WaitingCalls(member, stopping);
  return [
    unary(lockService.methods.lock, async (request, context) =>
      lock(member, request, waitingCalls.begin(context)),
    ),
    unary(lockService.methods.unlock, async ({ key }, context) => {
      const deleteRange = DeleteRangeRequest.create({ key });
      const answer = await execute(member, { $case: 'deleteRange', deleteRange }, context);
      return { header: completeHeader(member, answer.deleteRange).header };
    }),
  ];
}

async function lock(
  member: Member,
  { name, lease }: LockRequest,
  waiting: WaitingCall,
): Promise<LockResponse> {
  try {
    const queue = new OwnershipQueue(member, name, 'session-expired');
    const owner = await leaseOrNew(member, lease, waiting);
    const place = await queue.enter(owner, new Uint8Array(0), waiting.uninterruptibleCall());
    const header = await waitForTurn(queue, place, waiting);
    return { header, key: place.key };
  } finally {
    waiting.close();
  }
}
