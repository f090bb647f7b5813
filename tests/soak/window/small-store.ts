import type { StoreOperation } from '@quorate/simulator';
import type { CallRecord } from '../../chaos/call-history.ts';
import type { StoreAccess } from '../../chaos/store-access.ts';
import { type StoreView, viewOperation, viewResult } from '../../chaos/store-view.ts';

/**
 * The keys with a prefix as a store of their own, so that clients and checks that know only whole stores can use a part
 * of one. Others may write elsewhere at the same time.
 */
export class SmallStore {
  readonly prefix: string;
  readonly #outward: StoreView;
  readonly #inward: Pick<StoreView, 'key' | 'revision'>;

  constructor(prefix: string) {
    this.prefix = prefix;
    const revision = (same: number): number => same;
    const key = (name: string): string => prefix + name;
    this.#outward = { key, end: (end) => (end === null ? afterPrefix(prefix) : key(end)), revision };
    this.#inward = { key: (full) => full.slice(prefix.length), revision };
  }

  /** Gives access to this part of a store. Revisions are those of the whole store. */
  within(access: StoreAccess): StoreAccess {
    return async (operation, signal) =>
      viewResult(await access(viewOperation(operation, this.#outward), signal), this.#inward);
  }

  /** The calls with the keys of the whole store. */
  inWholeStore(records: readonly CallRecord[]): readonly CallRecord[] {
    return records.map((record) => viewCall(record, this.#outward));
  }

  /**
   * The calls with revisions that count only the changes in this part, as if there were no others. `changes` are the
   * revisions of all these changes, in ascending order.
   */
  alone(records: readonly CallRecord[], changes: readonly number[]): readonly CallRecord[] {
    const same = (name: string): string => name;
    const view = {
      key: same,
      end: (end: string | null): string | null => end,
      revision: (revision: number): number => emptyRevision + countUntil(changes, revision),
    };
    return records.map((record) => viewCall(record, view));
  }
}

/** The revision of a store without any change. */
const emptyRevision = 1;

function viewCall(record: CallRecord, view: StoreView): CallRecord {
  const operation: StoreOperation = viewOperation(record.operation, view);
  return { ...record, operation, result: record.result && viewResult(record.result, view) };
}

/** How many of the ascending numbers are at most `limit`. */
function countUntil(numbers: readonly number[], limit: number): number {
  let low = 0;
  let high = numbers.length;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((numbers[middle] ?? 0) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first key behind all keys with this prefix, whose last character must not be the highest. */
function afterPrefix(prefix: string): string {
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}
