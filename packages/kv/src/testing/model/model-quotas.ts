import type { Quota, QuotaChange } from '@quorate/protocol';
import type { CommandBody } from '../../commands/command.ts';
import { toBytes } from '../../key-range.ts';
import { StoreError } from '../../store-error.ts';
import { coordinationOf, deletedKeyOf, markOf, type ReserveFacts, sizeOf, writeOf } from './model-reserve.ts';
import { execute } from './store-execution.ts';
import type { KeyRecord, StoreResult, TransactionOperation } from './store-operation.ts';
import { text } from './store-protocol.ts';
import type { StoreState } from './store-state.ts';

type Limits = { readonly maxBytes: number | undefined; readonly maxKeys: number | undefined };
type Usage = { readonly bytes: number; readonly keys: number };
/** The first count has not reached the keys from `uncountedFrom` on. `lowest` is the lowest usage since it was changed or counted. */
type ModelQuota = Limits & { readonly uncountedFrom: string | null; readonly lowest: Usage };

/** The quotas of prefixes. The model keeps no counters: it finds each usage anew in the live keys. */
export class ModelQuotas {
  readonly #quotas = new Map<string, ModelQuota>();
  readonly #stepKeys: number;

  /** `stepKeys` is the number of keys in a step of the first count. */
  constructor(stepKeys = 512) {
    this.#stepKeys = stepKeys;
  }

  get size(): number {
    return this.#quotas.size;
  }

  /** Returns whether the quota existed. Throws a StoreError. */
  change(records: readonly KeyRecord[], change: QuotaChange): boolean {
    const { maxBytes, maxKeys, removes, onlyCounts } = change;
    const prefix = text(change.prefix);
    const sets = !removes && !onlyCounts;
    if (prefix === '' || prefix.length > 256 || (sets && (maxBytes ?? maxKeys) === undefined))
      throw new StoreError('invalid-quota');
    const old = this.#quotas.get(prefix);
    if (sets && old === undefined && this.size === 1024) throw new StoreError('too-many-quotas');
    const quota = sets ? { uncountedFrom: prefix, ...old, maxBytes, maxKeys } : old;
    if (removes || quota === undefined) {
      this.#quotas.delete(prefix);
    } else if (
      quota.maxBytes !== old?.maxBytes ||
      quota.maxKeys !== old?.maxKeys ||
      quota.uncountedFrom !== null
    ) {
      const left = records.filter(({ key }) => key.startsWith(prefix) && !isCounted(quota, key));
      const counted = { ...quota, uncountedFrom: left[this.#stepKeys]?.key ?? null };
      const lowest = usageOf(records, (key) => key.startsWith(prefix) && isCounted(counted, key));
      this.#quotas.set(prefix, { ...counted, lowest });
    }
    return old !== undefined;
  }

  /** What a store with these live keys must list. */
  list(records: readonly KeyRecord[]): Quota[] {
    return [...this.#quotas]
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([prefix, quota]) => {
        const { maxBytes, maxKeys, uncountedFrom } = quota;
        const usage = usageOf(records, (key) => key.startsWith(prefix) && isCounted(quota, key));
        return { prefix: toBytes(prefix), maxBytes, maxKeys, ...usage, isCounting: uncountedFrom !== null };
      });
  }

  /** Whether a valid command would grow a prefix beyond a limit. False if the keys give another reason to refuse it. */
  refuses(state: StoreState, body: CommandBody, facts: ReserveFacts): boolean {
    this.#noteLowest(state.records);
    const operation = this.size === 0 ? null : writeOf(body);
    if (operation === null) return false;
    const { state: next, result } = execute(state, operation);
    if (result.type === 'refused') return false;
    const executed = executedOf(operation, result);
    const puts = executed.filter((each) => each.type === 'put' || each.type === 'increment');
    const halves = Math.max(coordinationOf(operation, executed, facts), markOf(body));
    // The deletion of a range makes no room.
    const judged = new Set([...puts.map(({ key }) => key), ...executed.map(deletedKeyOf)]);
    const exceeds = (limit: number | undefined, lowest: number, used: number, growth: number): boolean => {
      if (limit === undefined || growth <= 0) return false;
      const start = halves === 0 ? limit : Math.max(limit, lowest);
      return used + growth > start + (start * halves) / 32;
    };
    return [...this.#quotas].some(([prefix, quota]) => {
      const isJudged = (key: string): boolean => key.startsWith(prefix) && judged.has(key);
      const [before, after] = [usageOf(state.records, isJudged), usageOf(next.records, isJudged)];
      const used = usageOf(state.records, (key) => key.startsWith(prefix) && isCounted(quota, key));
      return (
        exceeds(quota.maxBytes, quota.lowest.bytes, used.bytes, after.bytes - before.bytes) ||
        exceeds(quota.maxKeys, quota.lowest.keys, used.keys, after.keys - before.keys)
      );
    });
  }

  /** Every growth is judged first, so this meets each low point. */
  #noteLowest(records: readonly KeyRecord[]): void {
    for (const [prefix, quota] of this.#quotas) {
      const { bytes, keys } = usageOf(records, (key) => key.startsWith(prefix) && isCounted(quota, key));
      const lowest = { bytes: Math.min(bytes, quota.lowest.bytes), keys: Math.min(keys, quota.lowest.keys) };
      this.#quotas.set(prefix, { ...quota, lowest });
    }
  }
}

function isCounted({ uncountedFrom }: Pick<ModelQuota, 'uncountedFrom'>, key: string): boolean {
  return uncountedFrom === null || key < uncountedFrom;
}

function usageOf(records: readonly KeyRecord[], isIncluded: (key: string) => boolean): Usage {
  const included = records.filter(({ key }) => isIncluded(key));
  return { bytes: included.reduce((sum, { key }) => sum + sizeOf(records, key), 0), keys: included.length };
}

/** The operations of the branches that were taken. */
function executedOf(operation: TransactionOperation, result: StoreResult): TransactionOperation[] {
  if (operation.type !== 'transaction' || result.type !== 'transaction') return [operation];
  const branch = result.succeeded ? operation.success : operation.failure;
  return branch.flatMap((part, at) => executedOf(part, result.results[at] as StoreResult));
}
