import { compareExisting, type WallClockLease, type ExistingKey, secondsLeft } from '@quorate/admin/transfer';
import type { Key } from '../store/key.ts';
import type { Entry } from '../store/key-store.ts';
import type { Change, Condition } from '../store/transaction.ts';
import { isEqual } from '../value/value-format.ts';
import { unknownLease, type Wanted } from './export-format.ts';

/** The default of `--max-txn-ops`. */
export const stepMaxKeys = 128;
/** Less than the default of `--max-request-bytes`. A larger value has a step of its own. */
const stepMaxBytes = 1_000_000;

/** Changes that are made together, if nobody has changed one of their keys meanwhile. */
export type Step = { readonly conditions: readonly Unchanged[]; readonly changes: readonly PlannedChange[] };

type Unchanged = Extract<Condition, { kind: 'unchanged' }>;

/** The TTL of an expiring key is known only when it is written. */
type PlannedChange = Change | ({ readonly kind: 'expiring' } & Required<Wanted>);

/** What must be written so that some keys have the wanted values. */
export type WritePlan = {
  readonly created: number;
  /** Keys that have other values now, or another expiry. */
  readonly differing: readonly Key[];
  /** Keys that have these values already. An interrupted plan goes on where it stopped. */
  readonly same: number;
  /** Keys that differ, but belong to a live granted lease. They are left out. */
  readonly held: number;
  /** Keys whose time has passed. They are left out. */
  readonly expired: number;
  /** The keys that the steps write. */
  readonly written: readonly Key[];
  /** The bytes that each of them adds to the live data. Negative if its value shrinks. */
  readonly growths: ReadonlyMap<Key, number>;
  readonly steps: readonly Step[];
};

/**
 * `current` has those of the wanted keys that exist. With `overwrites`, they get the wanted values. `dateMs` is the
 * cluster's time, and matters only for keys that expire. `leases` has those that `leasesToCompare` names.
 */
export function planWrites(
  all: readonly Wanted[],
  current: ReadonlyMap<Key, Entry>,
  overwrites: boolean,
  dateMs = 0,
  leases: ReadonlyMap<bigint, WallClockLease> = new Map(),
): WritePlan {
  const wanted = all.filter(({ expiry }) => expiry === undefined || secondsLeft(expiry, dateMs) > 0);
  const comparisons = new Map(
    existingKeysOf(wanted, current).map((each) => {
      if (each.expiry !== unknownLease) return [each.key, compareExisting(each, leases, dateMs)];
      return [each.key, each.hasSameValue && each.lease !== 0n ? 'same' : 'different'];
    }),
  );
  const differing = wanted.filter(({ key }) => comparisons.get(key) === 'different');
  const held = wanted.filter(({ key }) => comparisons.get(key) === 'held').length;
  const created = wanted.filter(({ key }) => !current.has(key));
  const written = overwrites ? [...created, ...differing] : created;
  const sizeOf = (each?: Wanted): number => (each === undefined ? 0 : each.key.length + each.value.length);
  const growthOf = (each: Wanted): number => sizeOf(each) - sizeOf(current.get(each.key));
  const steps = stepsOf(written, current);
  // A quota judges each step by itself. So if there are several, the writes that make room come first.
  const ordered = written.toSorted((one, other) => Math.sign(growthOf(one)) - Math.sign(growthOf(other)));
  return {
    created: created.length,
    differing: differing.map(({ key }) => key),
    same: wanted.length - created.length - differing.length - held,
    held,
    expired: all.length - wanted.length,
    written: written.map(({ key }) => key),
    growths: new Map(written.map((each) => [each.key, growthOf(each)])),
    steps: steps.length > 1 ? stepsOf(ordered, current) : steps,
  };
}

/** Pairs the wanted keys that exist with their present state. */
export function existingKeysOf(
  wanted: readonly Wanted[],
  current: ReadonlyMap<Key, Entry>,
): readonly ExistingKey[] {
  return wanted.flatMap(({ key, value, expiry = null }) => {
    const known = current.get(key);
    if (known === undefined) return [];
    return [{ key, lease: BigInt(known.lease ?? 0), hasSameValue: isEqual(known.value, value), expiry }];
  });
}

/** The changes of a step that is made `elapsedMs` after the wall-clock time of its plan. It leaves out keys that have expired since. */
export function changesOf({ changes }: Step, dateMs: number, elapsedMs: number): readonly Change[] {
  return changes.flatMap((change): Change[] => {
    if (change.kind !== 'expiring') return [change];
    const ttlSeconds = secondsLeft(change.expiry, dateMs, elapsedMs);
    return ttlSeconds === 0
      ? []
      : [{ kind: 'put-with-ttl', key: change.key, value: change.value, ttlSeconds }];
  });
}

/** A forced step overwrites its keys whatever they have by then, but no key that the plan called new. */
export function conditionsOf({ conditions }: Step, isForced: boolean): readonly Condition[] {
  return conditions.filter(({ modRevision }) => !isForced || modRevision === 0);
}

/** The keys of a step that are no longer as they were when it was planned. */
export function changedKeysOf({ conditions }: Step, current: ReadonlyMap<Key, Entry>): readonly Key[] {
  return conditions
    .filter(({ key, modRevision }) => modRevision !== (current.get(key)?.modRevision ?? 0))
    .map(({ key }) => key);
}

function stepsOf(written: readonly Wanted[], current: ReadonlyMap<Key, Entry>): readonly Step[] {
  const steps: { conditions: Unchanged[]; changes: PlannedChange[] }[] = [];
  let bytes = 0;
  for (const { key, value, expiry } of written) {
    let step = steps.at(-1);
    bytes += key.length + value.length;
    if (step === undefined || step.changes.length === stepMaxKeys || bytes > stepMaxBytes) {
      step = { conditions: [], changes: [] };
      steps.push(step);
      bytes = key.length + value.length;
    }
    step.conditions.push({ kind: 'unchanged', key, modRevision: current.get(key)?.modRevision ?? 0 });
    if (expiry !== undefined) step.changes.push({ kind: 'expiring', key, value, expiry });
    else step.changes.push({ kind: 'put', key, value, lease: null });
  }
  return steps;
}
