import { Buffer } from 'node:buffer';
import type { Bytes } from '../bytes.ts';
import { type CallOptions, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { Comparison } from '../keys/compare.ts';
import { type Guarded, type WriteOptions, writeOptions } from '../keys/held.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { isCandidate } from './candidates.ts';
import { type Ownership, ownerOf, type QueueClient, queuePrefix } from './ownership.ts';
import { hasMissedChanges } from '../keys/watch/restore-check.ts';

/** The current leader of an election, with the value that it proclaims. */
export type Leader = {
  readonly key: Uint8Array;
  /** The leader's key-value entry. `entry.text()` returns the leader's value as text. */
  readonly entry: KeyValue;
  /** A number that is greater for each new leader. */
  readonly fencingToken: number;
};

/**
 * The leadership of an election. As with `Lock`, a leader that was paused may not know yet that it has been replaced.
 * To prevent split brain, pass `fencingToken` to the external resources that the leader changes, and pass `held` to the
 * leader's writes to the store.
 */
export class Leadership implements AsyncDisposable {
  readonly #ownership: Ownership;

  /** Made by `QuorateClient.campaign`. */
  constructor(ownership: Ownership) {
    this.#ownership = ownership;
  }

  get key(): Uint8Array {
    return this.#ownership.key;
  }

  /** A number that is greater for each new leader. */
  get fencingToken(): number {
    return this.#ownership.fencingToken;
  }

  /**
   * A condition that holds while this leadership lasts. Pass it to a write as the option `held`, or to
   * `transaction().if`.
   */
  get held(): Comparison {
    return this.#ownership.held;
  }

  /**
   * Aborted when the leadership may be lost, or is given up. Stop acting as the leader then. The first read begins to
   * watch the leader's key, so read it before the work starts.
   */
  get lost(): AbortSignal {
    return this.#ownership.lost;
  }

  /** Replaces the leader's value. Rejects with `not-owner` if the leadership is lost. */
  async proclaim<Given>(value: Bytes, options: Guarded<WriteOptions, Given> = {} as never): Promise<void> {
    writeOptions.check('leadership.proclaim', options, arguments[2]);
    await this.#ownership.setValue(value, options);
  }

  /** Gives up the leadership, so that the next candidate leads. It is no error if the leadership was already lost. */
  async resign(options: CallOptions = {}): Promise<void> {
    callOptions.check('leadership.resign', options, arguments[1]);
    await this.#ownership.giveUp(options);
  }

  /** Resigns. If that fails, the client keeps retrying while the lease lasts. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.resign().catch(() => undefined);
  }
}

export function toLeader(entry: KeyValue): Leader {
  return { key: entry.key, entry, fencingToken: entry.createRevision };
}

/** Yields the current leader, if there is one, and then each new leader and each new value of a leader. */
export async function* observeLeaders(
  client: QueueClient,
  caller: Caller,
  name: Bytes,
  signal: AbortSignal | undefined,
): AsyncGenerator<Leader, void, undefined> {
  const prefix = queuePrefix(name);
  let last: KeyValue | null = null;
  const readOwner = async (): ReturnType<typeof ownerOf> => ownerOf(client, name, { signal });
  const end = signal ?? new AbortController().signal;
  for (let reads = 0; ; reads += 1) {
    // The first read fails if the cluster is unreachable. Later reads, like the watch, wait until an outage ends.
    const { revision, owner } = await (reads === 0
      ? readOwner()
      : caller.sender.pauses.throughOutages(readOwner, end));
    const target = owner === null ? { prefix } : owner.key;
    // Open the watch before yielding, because the cluster may be restored from a backup during the `yield`. Opening a
    // watch records the cluster's identity, and the watch fails if the cluster is restored later. A watch opened after
    // the restore would not fail. It would start at a revision from before the restore, and could miss a change of
    // leader.
    const watch = client.watch(target, { startRevision: revision + 1, signal });
    try {
      if (owner !== null && (last === null || !isSameEntry(owner, last))) {
        last = owner;
        yield toLeader(owner);
      }
      for await (const event of watch) {
        if (owner === null && !isCandidate(event.entry, prefix.length)) continue;
        // Leave this loop to read the owner again in two cases: a first candidate has entered the empty queue, or the
        // leader's key was deleted.
        if (owner === null || event.type === 'delete') break;
        last = event.entry;
        yield toLeader(event.entry);
      }
    } catch (error) {
      // After a compaction or a restore, read the owner again.
      if (!hasMissedChanges(error)) throw error;
    } finally {
      await watch.close();
    }
  }
}

/**
 * Whether two entries come from the same write. The revision alone does not show that, because a restored cluster
 * reuses revisions.
 */
function isSameEntry(one: KeyValue, other: KeyValue): boolean {
  return (
    one.modRevision === other.modRevision &&
    Buffer.compare(one.key, other.key) === 0 &&
    Buffer.compare(one.value, other.value) === 0
  );
}
