import { type Store, thisMember } from '@quorate/kv';
import { dataKey, guardedKey, lockName, readGuarded } from '../workload/lock-record.ts';
import { rangeRequest, toBytes, toText } from '../workload/requests.ts';

const wholeQueue = rangeRequest({ key: toBytes(`${lockName}/`), rangeEnd: toBytes(`${lockName}0`) });

/** A write of the guarded key, with the queue for the lock at that revision. */
export type GuardedWrite = {
  readonly revision: number;
  readonly value: string;
  readonly token: number;
  /** The key in the queue that the writer claims to own. */
  readonly key: string;
  readonly queue: readonly { readonly key: string; readonly token: number }[];
};

/** The true history of the key that the lock guards. It reads the key after each command of the log. */
export class GuardedWrites {
  readonly all: GuardedWrite[] = [];

  /** Notes a command that was applied. Nothing else may use the store. */
  observe(store: Store): void {
    const { revision } = store;
    const [guarded] = store.range(rangeRequest({ key: toBytes(guardedKey) }), thisMember).kvs;
    if (guarded?.modRevision !== revision || this.all.at(-1)?.revision === revision) return;
    const value = toText(guarded.value);
    const { kvs } = store.range(wholeQueue, thisMember);
    const queue = kvs
      .map((kv) => ({ key: toText(kv.key), token: kv.createRevision }))
      .filter(({ key }) => key !== dataKey);
    this.all.push({ revision, value, ...readGuarded(value), queue });
  }
}
