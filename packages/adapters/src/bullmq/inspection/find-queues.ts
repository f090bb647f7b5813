import type { CallOptions, QuorateClient } from '@quorate/client';
import { isQueueKey, QueueKeys, queueOf } from '../store/layout.ts';

export type FoundQueue = {
  /** The name that the program gave, such as `mail`. */
  readonly name: string;
  /** The name with BullMQ's option `prefix` before it, such as `bull:mail`. */
  readonly qualifiedName: string;
};

/**
 * One page of keys can cover several small queues. If a page ends within a queue, the next page starts after that
 * queue.
 */
const pageKeys = 100;

/**
 * Finds the first `max` queues in a namespace, in the order of their keys. It jumps from one queue's key prefix to the
 * next, because no single key, not even `meta`, exists in every queue.
 */
export async function findQueues(
  store: QuorateClient,
  max: number,
  callOptions: CallOptions,
): Promise<{ readonly queues: FoundQueue[]; readonly isComplete: boolean }> {
  const names = new Set<string>();
  let from: Uint8Array | null = Uint8Array.of(0);
  while (from !== null && names.size <= max) {
    const { items } = await store.rangePage({ from }, { keysOnly: true, limit: pageKeys, ...callOptions });
    for (const entry of items) {
      const key = entry.keyText();
      if (isQueueKey(key, 0)) names.add(queueOf(key).name);
    }
    const last: Uint8Array | undefined = items.at(-1)?.key;
    from = last === undefined ? null : afterFolder(Buffer.from(last));
  }
  return { queues: [...names].slice(0, max).map(foundQueue), isComplete: names.size <= max };
}

/**
 * Finds the queues with this name, under any of BullMQ's prefixes. For a qualified name, such as `bull:mail`, it reads
 * only that queue's keys.
 */
export async function findQueuesNamed(
  store: QuorateClient,
  name: string,
  callOptions: CallOptions,
): Promise<FoundQueue[]> {
  if (!name.includes(':'))
    return (await findQueues(store, Infinity, callOptions)).queues.filter((queue) => queue.name === name);
  return (await store.count({ prefix: new QueueKeys(name).root }, callOptions)) > 0 ? [foundQueue(name)] : [];
}

/** BullMQ allows colons in a prefix, but not in a name. */
function foundQueue(qualifiedName: string): FoundQueue {
  return { name: qualifiedName.slice(qualifiedName.lastIndexOf(':') + 1), qualifiedName };
}

/**
 * Returns the first possible key after all keys that share the first segment of `key`. It ends with `0`, the character
 * after `/`. For a key without `/`, returns the key directly after it.
 */
function afterFolder(key: Buffer): Uint8Array {
  const slash = key.indexOf('/');
  return slash < 0
    ? Buffer.concat([key, Uint8Array.of(0)])
    : Buffer.concat([key.subarray(0, slash), Buffer.from('0')]);
}
