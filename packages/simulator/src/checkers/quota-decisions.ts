import { type CommandBody, type CommandOutcome, type Store, thisMember, toKey } from '@quorate/kv';
import { emptyStore, ModelQuotas, reserveOf, type StoreState, toStoreResult } from '@quorate/kv/testing';
import { AlarmType, operationsOf, type Quota } from '@quorate/protocol';
import type { Violation } from '../cluster/run-observer.ts';
import { rangeRequest, toBytes } from '../workload/requests.ts';

/** What the log of a run shows about quotas and the reserve. */
export type QuotaFigures = {
  /** The quotas that were set, changed or removed. */
  changes: number;
  /** The steps that have continued a first count, and the commands that changed keys during one. */
  countSteps: number;
  writesWhileCounting: number;
  refusals: number;
  /** The writes that took space under the alarm NOSPACE. */
  reserveWrites: number;
  /** The raises of the cluster version under that alarm. */
  raisesWhileFull: number;
};

/** A command that is no batch. A retry gets the answer of its first execution, and is not judged again. */
type Decided = { readonly body: CommandBody; readonly isAcknowledged: boolean; readonly isRetry: boolean };

/**
 * Follows the log with the model of quotas and of the reserve. Each write must be refused for a quota or for space
 * exactly if the model says so, a refused write must change nothing, and each usage must equal the model's recount.
 */
export class QuotaDecisions {
  readonly figures: QuotaFigures = {
    changes: 0,
    countSteps: 0,
    writesWhileCounting: 0,
    refusals: 0,
    reserveWrites: 0,
    raisesWhileFull: 0,
  };
  violation: Violation | null = null;
  readonly #store: Store;
  readonly #model: ModelQuotas;
  #latest = emptyStore;

  constructor(store: Store, countStepKeys: number | undefined) {
    this.#store = store;
    this.#model = new ModelQuotas(countStepKeys);
  }

  /** Judges the command at this index of the log, which `execute` applies to the store. */
  observe(index: number, command: Decided, execute: () => CommandOutcome | null): CommandOutcome | null {
    const { body, isRetry } = command;
    const isFull = this.#store.alarms().some(({ alarm }) => alarm === AlarmType.NOSPACE);
    if (!isFull && this.#model.size === 0 && body.$case !== 'quotaChange') return execute();
    const before = this.#state;
    const { clusterVersion } = this.#store.versions;
    const hasReserve = clusterVersion >= 7;
    // The command is judged by the leases as they are before it.
    const leases = new Map(
      leasesOfPuts(body).map((id) => [id, this.#store.lease(id) ?? this.#store.emptiedLease(id)]),
    );
    const facts = { clusterVersion, leaseOf: (id: bigint) => leases.get(id) };
    const isCounting = this.#store.quotas.uncounted.size > 0;
    const outcome = execute();
    const code = outcome?.ok === false ? outcome.error.code : null;
    const hasChanged = this.#store.revision > before.revision;
    if (hasChanged && isCounting) this.figures.writesWhileCounting += 1;
    if (isFull && this.#store.versions.clusterVersion > clusterVersion) this.figures.raisesWhileFull += 1;
    if (!isRetry && (code === null || code === 'no-space' || code === 'quota-exceeded')) {
      const halves = isFull && !command.isAcknowledged ? reserveOf(before.records, body, facts) : null;
      const lacksSpace = halves !== null && (halves === 0 || !hasReserve);
      const expected = lacksSpace
        ? 'no-space'
        : this.#model.refuses(before, body, facts)
          ? 'quota-exceeded'
          : null;
      if (code !== expected)
        this.#violated(
          index,
          `a ${body.$case} ends with ${code ?? 'success'}, not with ${expected ?? 'success'}`,
        );
      if (code !== null && hasChanged)
        this.#violated(index, `a ${body.$case} was refused, and has changed keys`);
      if (code === 'quota-exceeded') this.figures.refusals += 1;
      if (code === null && halves !== null) this.figures.reserveWrites += 1;
      if (code === null && body.$case === 'quotaChange') {
        this.#model.change(before.records, body.quotaChange);
        if (!body.quotaChange.onlyCounts) this.figures.changes += 1;
        else if (isCounting) this.figures.countSteps += 1;
      }
    }
    if (hasChanged || body.$case === 'quotaChange') this.#compareUsage(index, this.#store);
    return outcome;
  }

  /** Compares a store that has applied the same entries with their batches whole. */
  compareBatched(index: number, batched: Store): void {
    if (batched.revision !== this.#store.revision)
      this.#violated(index, 'a batch makes other changes than its writes one by one');
    else if (this.#model.size > 0) this.#compareUsage(index, batched);
  }

  #compareUsage(index: number, store: Store): void {
    const [listed, expected] = [
      describe(store.quotas.list()),
      describe(this.#model.list(this.#state.records)),
    ];
    if (listed !== expected) this.#violated(index, `the quotas are [${listed}], not [${expected}]`);
  }

  /** The live keys of the store, without a history. */
  get #state(): StoreState {
    const { revision } = this.#store;
    if (this.#latest.revision === revision) return this.#latest;
    const range = this.#store.range(
      rangeRequest({ key: toBytes('\0'), rangeEnd: toBytes('\0') }),
      thisMember,
    );
    const result = toStoreResult({ $case: 'range', range });
    this.#latest = { ...emptyStore, revision, records: result.type === 'range' ? result.records : [] };
    return this.#latest;
  }

  #violated(index: number, what: string): void {
    this.violation ??= { property: 'quota-decision', explanation: `at entry ${index}, ${what}` };
  }
}

function leasesOfPuts(body: CommandBody): bigint[] {
  if (body.$case !== 'txn') return body.$case === 'put' ? [body.put.lease] : [];
  return operationsOf(body.txn).flatMap((each) =>
    each?.$case === 'requestPut' ? each.requestPut.lease : [],
  );
}

function describe(quotas: readonly Quota[]): string {
  return quotas
    .map(({ prefix, bytes, maxBytes, keys, maxKeys, isCounting }) => {
      const usage = `${bytes} of ${maxBytes ?? 'any'} bytes, ${keys} of ${maxKeys ?? 'any'} keys`;
      return `${toKey(prefix)}: ${usage}${isCounting ? ', counting' : ''}`;
    })
    .join('; ');
}
