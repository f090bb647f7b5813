import { isReadOnlyTransaction, isSerializableTransaction, StoreError } from '@quorate/kv';
import {
  type CompactionRequest,
  type CompactionResponse,
  kvService,
  type TxnRequest,
  type TxnResponse,
} from '@quorate/protocol';
import { Pace } from '../calls/pace.ts';
import { type HandledMethod, serverStream, unary } from '../method.ts';
import type { CallContext } from '../calls/call-context.ts';
import { replicaFailure } from '../errors/error-table.ts';
import { execute } from '../execute.ts';
import { keysOf, readRange, readTransaction } from './kv-reads.ts';
import { completeHeader, type Member } from '../member.ts';
import { answerRangeStream } from './range-stream.ts';

/** The number of records that a compaction removes before it pauses. */
const removalMaxRecords = 256;
/**
 * The shortest such pause in milliseconds. Removing records is quick, but the changed pages must be written to the
 * disk, and the log's writes would queue behind them. The pause allows 25,000 records a second, about as many as etcd
 * removes.
 */
const removalRestMs = 10;

/** etcd's KV service: reads, writes, transactions and compaction. */
export function kvMethods(member: Member): readonly HandledMethod[] {
  const { methods } = kvService;
  return [
    unary(methods.range, async (request, context) => {
      if (request.key.length === 0) throw new StoreError('key-not-provided');
      if (!request.serializable) await member.linearize(context, () => keysOf(request));
      return readRange(member, request, context.untilClientDeadline());
    }),
    serverStream(methods.rangeStream, (request, context) => answerRangeStream(member, request, context)),
    unary(methods.put, async (request, context) => {
      const answer = await execute(member, { $case: 'put', put: request }, context);
      return completeHeader(member, answer.put);
    }),
    unary(methods.deleteRange, async (request, context) => {
      const answer = await execute(member, { $case: 'deleteRange', deleteRange: request }, context);
      return completeHeader(member, answer.deleteRange);
    }),
    unary(methods.txn, async (request, context) => transact(member, request, context)),
    unary(methods.compact, async (request, context) =>
      completeHeader(member, await compact(member, request, context)),
    ),
  ];
}

/** Executes a transaction that only reads as a read, without an entry in the log. */
async function transact(member: Member, request: TxnRequest, context: CallContext): Promise<TxnResponse> {
  if (!isReadOnlyTransaction(request)) {
    return completeHeader(member, (await execute(member, { $case: 'txn', txn: request }, context)).txn);
  }
  if (!isSerializableTransaction(request)) await member.linearize(context);
  return readTransaction(member, request, context.untilClientDeadline());
}

async function compact(
  member: Member,
  request: CompactionRequest,
  context: CallContext,
): Promise<CompactionResponse> {
  const answer = await execute(member, { $case: 'compaction', compaction: request }, context);
  if (request.physical) {
    const { clock, store } = member;
    const pace = new Pace(clock, { restMinMs: removalRestMs });
    for (let startedMs = clock.monotonicMs(); !store.removeCompacted(removalMaxRecords); ) {
      // The compaction itself is complete, and only its space is not free yet. So the client's deadline applies.
      const isGivenUp = context.signal.aborted || clock.monotonicMs() >= context.clientDeadlineMs;
      if (isGivenUp) throw replicaFailure('unknown-outcome');
      await pace.restAfter(startedMs);
      startedMs = clock.monotonicMs();
    }
  }
  return answer.compaction;
}
