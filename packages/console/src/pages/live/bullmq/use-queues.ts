import { useRef } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { may } from '../../../api/rights.ts';
import { type Polled, usePolled } from '../../../api/use-polled.ts';
import { currentLocation } from '../../../navigation/location.ts';
import { shownKey, typedKey } from '../../data/store/key.ts';
import { prefixRange } from '../../data/store/key-range.ts';
import { liveAddress } from '../live-address.ts';
import { findQueues, type JobQueue, type JobQueues } from './bullmq-api.ts';
import { defaultQueuePrefix } from './layout.ts';

/** The pause after a read is at least this many times as long as the read, so that long queues do not keep the member busy. */
const restFactor = 10;
const pauseMaxMs = 60_000;
const searchIntervalMs = 30_000;

/** What the address says that the keys of queues begin with. */
export function queuePrefix(): string {
  return currentLocation().query.get('queue-prefix') || defaultQueuePrefix;
}

/** The address of the list of queues, or of one queue's failures. */
export function addressOfQueues(prefix: string, queue?: JobQueue): string {
  return liveAddress({
    view: 'queues',
    'queue-prefix': prefix === defaultQueuePrefix ? null : prefix,
    queue: queue === undefined ? null : shownKey(queue.folder.slice(typedKey(prefix).length, -1)),
    job: null,
  });
}

/** Like `usePolled`, but slower after a slow read, and without the value of earlier `inputs`. `load` gets its last result. */
export function usePaced<Value>(
  load: (signal: AbortSignal, earlier: Value | null) => Promise<Value>,
  intervalMs: number,
  inputs: readonly unknown[],
): Polled<Value> {
  const id = JSON.stringify(inputs);
  const last = useRef({ tookMs: 0, value: null as Value | null });
  const timed = async (signal: AbortSignal) => {
    const startMs = performance.now();
    const value = await load(signal, last.current.value);
    last.current = { tookMs: performance.now() - startMs, value };
    return { id, value };
  };
  const pauseMs = (): number => Math.max(intervalMs, Math.min(last.current.tookMs * restFactor, pauseMaxMs));
  const { value, error } = usePolled(timed, pauseMs, [id]);
  return { value: value?.id === id ? value.value : null, error };
}

/**
 * The queues, or null unless some are known. Pages show nothing of queues until then, not even an error: the store may
 * have none, and the user may have no right to ask. The list of queues reports both.
 */
export function useKnownQueues(api: Api): JobQueues | null {
  const prefix = typedKey(queuePrefix());
  const mayRead = may.read(prefixRange(prefix));
  const find = async (signal: AbortSignal) => (mayRead ? findQueues(api, prefix, prefix, signal) : null);
  const { value } = usePaced(find, searchIntervalMs, [prefix, mayRead]);
  return value !== null && value.queues.length > 0 ? value : null;
}
