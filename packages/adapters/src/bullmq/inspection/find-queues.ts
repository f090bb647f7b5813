import type { CallOptions, QuorateClient } from '@quorate/client';
import { isQueueKey, QueueKeys, queueOf } from '../store/layout.ts';

export type FoundQueue = {
  /** The name that the program gave, such as `mail`. */
  readonly name: string;
  /** With BullMQ's option `prefix`, such as `bull:mail`. */
  readonly qualifiedName: string;
};

/** One page covers several small queues. The rest of a larger one is skipped. */
const pageKeys = 100;

/**
 * Finds the first `max` queues in a namespace, in the order of their keys. It goes from folder to folder, because a queue may
 * lack `meta` or any other single key.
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

/** The queues that a name can mean. For a qualified name, this reads only that queue's keys. */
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

/** The first possible key after the top folder of `key`, or after the key itself if it is in none. `0` follows `/`. */
function afterFolder(key: Buffer): Uint8Array {
  const slash = key.indexOf('/');
  return slash < 0
    ? Buffer.concat([key, Uint8Array.of(0)])
    : Buffer.concat([key.subarray(0, slash), Buffer.from('0')]);
}
