import { DeleteRangeRequest, type LockRequest, type LockResponse, lockService } from '@quorate/protocol';
import { unary, type Method } from '../method.ts';
import { changesData } from '../rules.ts';
import { execute } from '../execute.ts';
import { completeHeader, type Member } from '../member.ts';
import { OwnershipQueue } from './ownership-queue.ts';
import { waitForOwnership, leaseOrNew } from './wait-for-ownership.ts';
import { type WaitingCall, type WaitingParts } from './waiting-call.ts';

const { methods } = lockService;

/** etcd's Lock service. A call that waits when the member stops fails with `stopped`, and its key stays in the queue. */
export const lockMethods: readonly Method<WaitingParts>[] = [
  unary({
    rpc: methods.lock,
    ...changesData,
    pool: 'waiting',
    slowness: 'expected',
    routes: ['/v3/lock/lock'],
    handle: async ({ member, waitingCalls }, request, context) =>
      lock(member, request, waitingCalls.begin(context)),
  }),
  unary({
    rpc: methods.unlock,
    ...changesData,
    routes: ['/v3/lock/unlock'],
    handle: async ({ member }, { key }, context) => {
      const deleteRange = DeleteRangeRequest.create({ key });
      const answer = await execute(member, { $case: 'deleteRange', deleteRange }, context);
      return { header: completeHeader(member, answer.deleteRange).header };
    },
  }),
];

async function lock(
  member: Member,
  { name, lease }: LockRequest,
  waiting: WaitingCall,
): Promise<LockResponse> {
  try {
    const queue = new OwnershipQueue(member, name, 'session-expired');
    const owner = await leaseOrNew(member, lease, waiting);
    const ticket = await queue.enter(owner, new Uint8Array(0), waiting.uninterruptibleCall());
    const header = await waitForOwnership(queue, ticket, waiting);
    return { header, key: ticket.key };
  } finally {
    waiting.close();
  }
}
