import {
  type Operation,
  type OperationBatch,
  OperationMethod,
  operationsService,
  type ResultBatch,
} from '@quorate/protocol';
import { Reservation } from '../calls/reservation.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { txn } from '../kv/kv-methods.ts';
import { bidiStream, type Method } from '../method.ts';
import { readsData, user } from '../rules.ts';
import { type BatchParts, checkCount } from './batch-parts.ts';
import { OperationExecutor } from './operation-executor.ts';
import { ResultQueue } from './result-queue.ts';
import { RunningWork } from './running-work.ts';

/**
 * One stream executes 64 large messages at a time, or 2,048 small ones. Further messages are not read, so the member
 * cannot see how long they have waited. The limit is therefore above what a client has in flight, and load is shed at a
 * later stage.
 */
const runningMax = 2048;
const largeWeight = runningMax / 64;
/** A message has weight 1, plus 1 for each `operationsPerWeight` operations or `bytesPerWeight` bytes. */
const operationsPerWeight = 128;
const bytesPerWeight = 16 * 1024;

const { methods } = operationsService;

/** Quorate's own Operations service. In etcd each operation would be a separate call, so each needs a valid token. */
export const operationMethods: readonly Method<BatchParts>[] = [
  bidiStream({
    rpc: methods.execute,
    ...readsData,
    access: { ...user, endsWithToken: true },
    // The stream's operations are admitted one by one.
    learner: 'serves',
    pool: 'streams',
    routes: [],
    handle: executeAll,
  }),
  { ...txn, rpc: methods.txn, routes: [] },
];

async function* executeAll(
  parts: BatchParts,
  requests: AsyncIterable<OperationBatch>,
  context: StreamContext,
): AsyncGenerator<ResultBatch> {
  const results = new ResultQueue(new Reservation(parts.memory, context.connection));
  const running = new RunningWork(runningMax);
  const executeRequests = async (): Promise<void> => {
    let responseMaxBytes = 0;
    for await (const { operations, ...message } of requests) {
      checkCount(operations, 'operations');
      // A response limit also applies to the later messages of the stream.
      responseMaxBytes = message.responseMaxBytes ||= responseMaxBytes;
      await running.start(weightOf(operations), () =>
        new OperationExecutor(parts, context, results, message).execute(operations),
      );
      operations.length = 0; // The generators of an idle stream still refer to its last message.
      if (!results.hasRoom) await results.room();
    }
    await running.finish();
    results.end();
  };
  const executing = executeRequests().catch((error: unknown) => results.fail(error));
  try {
    for (let batch = await results.next(); batch !== null; batch = await results.next()) {
      yield batch;
      batch.results.length = 0;
    }
  } finally {
    results.abandon();
    await executing;
  }
}

function weightOf(operations: readonly Operation[]): number {
  let bytes = 0;
  let count = 0;
  for (const { method, request } of operations) {
    bytes += request.length;
    // A key takes at least two bytes, and as much memory as an operation.
    count += method === OperationMethod.GET_MANY ? request.length / 2 : 1;
  }
  return Math.min(largeWeight, 1 + Math.floor(count / operationsPerWeight + bytes / bytesPerWeight));
}
