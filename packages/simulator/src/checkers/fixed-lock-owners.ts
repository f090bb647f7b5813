import { type CommandBody, type Store, thisMember } from '@quorate/kv';
import type { KeyValue } from '@quorate/protocol';
import type { Violation } from '../cluster/run-observer.ts';
import { fixedLockKey } from '../workload/fixed-lock.ts';
import { rangeRequest, toBytes, toText } from '../workload/requests.ts';

/**
 * Follows the lock with a fixed name through the log. An owner loses it only by its own release or with its lease, and never
 * gets it back. Each attempt to take the lock has a value of its own, which only its release compares.
 */
export class FixedLockOwners {
  violation: Violation | null = null;
  readonly #owners = new Set<string>();
  #held: KeyValue | undefined;

  /** Notes the command at this index of the log, which the store has applied. */
  observe(index: number, body: CommandBody, store: Store): void {
    const before = this.#held;
    const [now] = store.range(rangeRequest({ key: toBytes(fixedLockKey) }), thisMember).kvs;
    if (now?.modRevision === before?.modRevision) return;
    this.#held = now;
    if (before !== undefined && store.lease(before.lease) !== undefined && !isRelease(body, before))
      this.#violated(index, `takes the lock away from ${toText(before.value)}`);
    if (now === undefined) return;
    const owner = toText(now.value);
    if (this.#owners.has(owner)) this.#violated(index, `brings back the lock of ${owner}`);
    this.#owners.add(owner);
  }

  #violated(index: number, what: string): void {
    this.violation ??= { property: 'lock-owner', explanation: `entry ${index} ${what}` };
  }
}

function isRelease(body: CommandBody, { value }: KeyValue): boolean {
  const target = body.$case === 'txn' ? body.txn.compare[0]?.targetUnion : undefined;
  return target?.$case === 'value' && toText(target.value) === toText(value);
}
