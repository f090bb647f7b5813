import { type OperationBatch, operationsService, type ResultBatch } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';
import { bidiStream, type HandledMethod } from '../method.ts';
import type { Member } from '../member.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { OperationExecutor, type OperationOptions } from './operation-executor.ts';
import { operationsMax } from './operation-request.ts';
import { ResultQueue } from './result-queue.ts';
import { RunningWork } from './running-work.ts';

/** The most messages of one stream that are executed at a time. */
const batchesMax = 64;

/** Quorate's own Operations service. */
export function operationMethods(member: Member, options: OperationOptions): readonly HandledMethod[] {
  return [
    bidiStream(operationsService.methods.execute, (requests, context) =>
      executeAll(member, options, requests, context),
    ),
  ];
}

async function* executeAll(
  member: Member,
  options: OperationOptions,
  requests: AsyncIterable<OperationBatch>,
  context: StreamContext,
): AsyncGenerator<ResultBatch> {
  const results = new ResultQueue();
  const executor = new OperationExecutor(member, options, context, results);
  const running = new RunningWork(batchesMax);
  const executeRequests = async (): Promise<void> => {
    for await (const batch of requests) {
      if (batch.operations.length > operationsMax) {
        const message = `a message has ${batch.operations.length} operations, and at most ${operationsMax} are allowed`;
        results.fail(new ApiError('invalid-argument', message, 'none'));
        return;
      }
      await running.start(async () => executor.execute(batch).catch((error: unknown) => results.fail(error)));
    }
    await running.finish();
    results.end();
  };
  const executing = executeRequests();
  try {
    for (let batch = await results.next(); batch !== null; batch = await results.next()) yield batch;
  } finally {
    results.abandon();
    await executing;
  }
}
