import { OptionNames } from '@quorate/client';
import type { IQueueBackend } from 'bullmq';
import { QuorateBackend } from './bullmq/backend.ts';
import { FetchPause } from './bullmq/locks/fetch-pause.ts';
import { timerMaxMs } from './bullmq/store/given.ts';
import { storeOf } from './bullmq/store/prefix.ts';
import { Queues } from './bullmq/queues.ts';
import { adapterNames, type AdapterOptions, adapterSpellings } from './key-space.ts';
import { positiveNumber } from './numeric-option.ts';
import { warnOfPeerMajor } from './peer-version.ts';

export {
  abandonCopy,
  type AbandonCopyOptions,
  type CopiedQueue,
  type CopyProgress,
  copyQueues,
  type CopyQueuesOptions,
} from './bullmq/copy/copy-queues.ts';
export type { SourceQueue } from './bullmq/copy/redis-queue.ts';

export type QuorateBackendOptions = AdapterOptions & {
  /**
   * How long a commit or a read of a `Queue` or `FlowProducer` may take, in milliseconds, with all its retries. The call then
   * rejects with a `QuorateError`, whose `outcome` says whether it may have taken effect. Workers wait without a limit.
   * Default: 15,000 in all, and the client's `timeoutMs` for each request.
   */
  readonly timeoutMs?: number;
};

/** BullMQ's `BackendFactory`. The option `connection` of queues and workers is ignored, so give `{}`. */
export type QuorateBackendFactory = (
  name: string,
  options: { readonly connection: object; readonly prefix?: string | undefined },
  kind?: { readonly blocking?: boolean; readonly withBlockingConnection?: boolean },
) => IQueueBackend;

const backendOptions = new OptionNames<QuorateBackendOptions>(
  { ...adapterNames, timeoutMs: true },
  { spellings: adapterSpellings },
);

/**
 * Lets BullMQ 6 keep its queues in Quorate: `setDefaultBackendFactory(quorateBackend({ client }))`. Do that before you make a
 * queue, which would otherwise connect to Redis. Close workers and queues before the client.
 *
 * All keys begin with `prefix`, by default `bullmq/`. Make one factory in a process, because its queues share their commits.
 */
export function quorateBackend(options: QuorateBackendOptions): QuorateBackendFactory {
  backendOptions.check('quorateBackend', options, arguments[1]);
  warnOfPeerMajor('quorateBackend', 'bullmq', 6);
  const store = storeOf('quorateBackend', options);
  const { client, timeoutMs } = options;
  const requestMs =
    timeoutMs === undefined
      ? null
      : Math.min(Math.ceil(positiveNumber('timeoutMs', timeoutMs, 'milliseconds')), timerMaxMs);
  const timeouts = { totalMs: requestMs ?? 15_000, requestMs };
  const queues = new Queues(store, timeouts, FetchPause.of(client));
  return (name, settings, { blocking, withBlockingConnection } = {}) =>
    new QuorateBackend(
      queues,
      name,
      settings as object,
      withBlockingConnection ? 'worker' : blocking ? 'events' : 'producer',
    );
}
