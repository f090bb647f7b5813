import { isReadOnlyTransaction } from '@quorate/kv';
import { operationsService } from '@quorate/protocol';
import type { WaitingParts } from './waiting-call.ts';
import { ApiError } from '../errors/api-error.ts';
import { type Method, unary } from '../method.ts';
import { completeHeader } from '../member.ts';
import { readsData } from '../rules.ts';
import { readTransaction } from '../kv/kv-reads.ts';

/** Lets a transaction that has failed wait for its turn, and returns the state that it needs for its next attempt. */
export const awaitTurn: Method<WaitingParts> = unary({
  rpc: operationsService.methods.awaitTurn,
  ...readsData,
  pool: 'waiting',
  slowness: 'expected',
  routes: [],
  handle: async (
    { member, waitingCalls }: WaitingParts,
    { id, waitMs, needsTurn, read = { compare: [], success: [], failure: [] } },
    context,
  ) => {
    if (!isReadOnlyTransaction(read))
      throw new ApiError('invalid-argument', 'the transaction of AwaitTurn must only read', 'none');
    const turns = member.transactionTurns;
    // A member that has applied the transaction's failure need not ask the leader for a read index. A reserved position
    // in the queue does not prove that, because it is older than its transaction.
    if (turns?.hasFailed(id) !== true) await member.linearize(context);
    const deadlineMs = Math.min(context.deadlineMs, member.clock.monotonicMs() + waitMs);
    const waiting = waitingCalls.begin(context);
    await turns?.wait(id, { deadlineMs, signal: waiting.signal });
    waiting.close();
    if (needsTurn === true && turns?.isWaiting(id) === true)
      return completeHeader(member, { header: undefined, succeeded: false, responses: [] });
    return readTransaction(member, read, context.untilClientDeadline());
  },
});
