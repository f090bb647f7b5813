import { type Detector, type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const map = `${kv}/mvcc/versioned-map.ts`;
const table = `${kv}/mvcc/quota-table.ts`;
const executor = `${kv}/apply/executor.ts`;
const transaction = `${kv}/apply/transaction.ts`;
const leases = `${kv}/apply/lease-commands.ts`;
const reserve = `${kv}/quotas/reserve.ts`;

const quick = [
  ...['--quotas', '--versions', 'current', '--no-slips', '--no-downtime', '--no-backup', '--no-bulk'],
  ...['--watchers', '0', '--users', '0', '--workers', '0', '--operations', '150'],
];
const tenants = simulate(40, ...quick, '--no-ballast');
const full = simulate(40, ...quick, '--ballast');
const nilext = simulate(40, ...quick, '--no-ballast', '--mode', 'nilext');
const model = tests(`${kv}/store-model.property.test.ts`);

function mutation(
  name: string,
  fault: string,
  [file, find, replace]: readonly [string, string, string],
  ...detectors: [Detector, ...Detector[]]
): Mutation {
  return { name, fault, edits: [{ file, find, replace }], detectors };
}

/** An edit after which a statement changes keys as if there were no quotas. */
function uncounted(file: string, statement: string): [string, string, string] {
  const hidden = `{ const { quotas } = map; map.quotas = new quotas.constructor(); ${statement} map.quotas = quotas; }`;
  return [file, statement, hidden];
}

/** Faults in the usage of quotas, for each path that changes a key. */
const usageMutations: readonly Mutation[] = [
  mutation(
    'put-not-counted',
    'a put leaves the usage of its quota as it is',
    uncounted(`${kv}/apply/write.ts`, 'map.put(request.key, request.value, request.lease);'),
    tenants,
    model,
  ),
  mutation(
    'put-with-previous-not-counted',
    'a put that returns the previous value leaves the usage as it is',
    uncounted(`${kv}/apply/write.ts`, 'map.put(request.key, value, lease);'),
    tenants,
    model,
  ),
  mutation(
    'batch-of-puts-not-counted',
    'the fast path for a batch of puts leaves the usage as it is',
    uncounted(executor, 'map.put(keys[index] as Uint8Array, values[index] as Uint8Array, 0n);'),
    tenants,
    model,
  ),
  mutation(
    'increment-not-counted',
    'an increment leaves the usage as it is',
    uncounted(`${kv}/apply/increment.ts`, 'map.put(key, toBytes(String(value)), lease);'),
    tenants,
    model,
  ),
  mutation(
    'deletion-not-counted',
    'deleted keys still count toward their quota',
    [map, 'if (this.quotas.size > 0) this.#account(key, history, null);', ''],
    tenants,
    model,
  ),
  mutation(
    'range-counted-as-one-key',
    'the deletion of a range frees the room of only the first key in each slice',
    [
      map,
      'for (const { key, history } of found) this.#addDeletion(key, history);',
      `const { quotas } = this;
      for (const { key, history } of found) { this.#addDeletion(key, history); this.quotas = new QuotaTable(); }
      this.quotas = quotas;`,
    ],
    tenants,
    model,
  ),
  mutation(
    'revoked-keys-not-counted',
    'the keys of a revoked lease still count toward their quota',
    uncounted(
      leases,
      "if (lease !== undefined) yield* endLease(map, lease);\n    else if (map.leases.hasExpired(id) || !map.leases.emptied.remove(id))\n      throw new StoreError('lease-not-found');",
    ),
    tenants,
    model,
  ),
  mutation(
    'expired-keys-not-counted',
    'expired keys still count toward their quota',
    uncounted(leases, 'yield* endLease(map, lease);\n    yield* endRevision();'),
    tenants,
    model,
  ),
  mutation(
    'size-cached-for-wrong-record',
    'the cache of sizes gives a record the size of the next one',
    [
      map,
      'this.#sizes.set(this.nextPosition, valueBytes)',
      'this.#sizes.set(this.nextPosition - 1, valueBytes)',
    ],
    tenants,
    model,
  ),
  mutation(
    'stored-size-is-wrong',
    'a member without a cached size, such as one that has restarted, frees a byte too many',
    [map, 'const bytes = stored ?? this', 'const bytes = stored !== null ? stored + 1 : this'],
    tenants,
    model,
  ),
  mutation(
    'counted-twice-in-first-count',
    'a key that changes before the first count reaches it counts twice',
    [table, 'key >= counter.uncountedFrom', 'key > counter.uncountedFrom'],
    tenants,
    model,
  ),
  mutation(
    'first-count-never-continued',
    'the leader does not complete the first count, so the limits never hold',
    ['packages/replica/src/integrity/quota-count.ts', "if (core.role !== 'leader') return;", 'return;'],
    tenants,
  ),
  mutation(
    'usage-not-stored',
    'a change of the usage does not reach the engine, so restarts and snapshots have an old one',
    [table, 'keys += keys;\n      this.#changed.add(counter.prefix);\n', 'keys += keys;\n'],
    tenants,
    model,
  ),
  mutation(
    'quotas-survive-a-snapshot',
    'a member that installs a snapshot keeps the quotas that were removed meanwhile',
    [table, 'of [\n      this.#byPrefix,', 'of ['],
    tenants,
  ),
];

/** Faults in the refusal of writes beyond a limit. */
const limitMutations: readonly Mutation[] = [
  mutation(
    'put-passes-quota',
    'a put exceeds the limit of its prefix',
    [executor, 'if (map.quotas.size > 0) this.#checkQuotasOfPut(body.put);', ''],
    tenants,
    model,
  ),
  mutation(
    'put-with-ttl-passes-quota',
    'a put with a TTL exceeds the limit of its prefix',
    [leases, 'if (map.quotas.size > 0) checkQuotasOfPut(map, put);', ''],
    tenants,
    model,
  ),
  mutation(
    'batch-of-puts-passes-quota',
    'the fast path takes a batch whose puts fit only one by one',
    [
      `${kv}/quotas/quota-rules.ts`,
      'fits(counter, bytes, index + 1,',
      'fits(counter, key.length + values[index].length, 1,',
    ],
    tenants,
    model,
  ),
  mutation(
    'transaction-passes-quota',
    'a transaction exceeds the limit of its prefix',
    [transaction, 'if (map.quotas.size > 0) checkQuotasOfPlan(', 'if (false) checkQuotasOfPlan('],
    tenants,
    model,
  ),
  mutation(
    'increment-passes-quota',
    'an increment is judged as if its sum had no digits',
    [transaction, 'String((sums[increments++] as Sum).value).length', '0'],
    tenants,
    model,
  ),
  mutation(
    'full-prefix-cannot-shrink',
    'a prefix above its limit refuses a write that shrinks it',
    [`${kv}/quotas/quota-rules.ts`, 'bytes <= 0 || ', ''],
    tenants,
    model,
  ),
  mutation(
    'marked-transaction-gets-no-reserve',
    "a worker's commit is refused at the limit of its prefix",
    [transaction, 'toReserveLevel(request.reserveLevel)', 'reserveLevels.none'],
    tenants,
    model,
  ),
  mutation(
    'nilext-put-under-quota',
    'a put is acknowledged after one round trip, and then refused by its quota',
    ['packages/replica/src/nilext/fast-writes.ts', 'store.quotas.covers(operation.put.key)', 'false'],
    nilext,
  ),
  mutation(
    'nilext-put-beside-new-quota',
    'a put is acknowledged after one round trip while the log has a quota that will refuse it',
    [`${kv}/commands/command.ts`, ' || tag === quotaChangeTag', ''],
    tests('packages/replica/src/nilext/fast-writes.test.ts'),
  ),
];

/** Faults in the rule that says which writes a full store takes. */
const reserveMutations: readonly Mutation[] = [
  mutation(
    'reserve-for-every-put',
    'puts that grow the data use up the reserve',
    [reserve, 'growthOfPut(map, body.put) <= 0 ? whole : none', 'whole'],
    full,
    model,
  ),
  mutation(
    'reserve-ignores-marks',
    'a full store refuses the transactions of locks and leaders',
    [
      reserve,
      'const level = levelByGrowth(',
      'if (body.txn) body = { ...body, txn: { ...body.txn, reserveLevel: 0 } }; const level = levelByGrowth(',
    ],
    model,
    full,
  ),
  mutation(
    'reserve-counts-deletion-twice',
    'a transaction that deletes a key twice may grow a full store',
    [reserve, ' || deleted.has(key)', ''],
    tests(`${kv}/quotas/reserve.test.ts`),
  ),
  mutation(
    'whole-reserve-for-long-leases',
    'long leases use up the part of the reserve that locks need',
    [reserve, 'TTL <= ephemeralTtlMaxSeconds && ', ''],
    model,
  ),
  mutation(
    'reserve-below-version-7',
    'an upgraded member executes a write that the old members of its full cluster refuse',
    [reserve, 'if (clusterVersion < quotasVersion) return none;', ''],
    model,
  ),
];

export const quotaMutations: readonly Mutation[] = [
  ...usageMutations,
  ...limitMutations,
  ...reserveMutations,
];
