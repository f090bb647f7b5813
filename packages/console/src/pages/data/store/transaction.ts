import type { Api } from '../../../api/api.ts';
import { base64Of, numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';
import type { Key } from './key.ts';
import { type KeyRange, type WireRange, wireRange } from './key-range.ts';

/** What must hold for a transaction to change anything. */
export type Condition =
  /** The latest change of the key was at this revision. 0: the key does not exist. */
  | { readonly kind: 'unchanged'; readonly key: Key; readonly modRevision: number }
  | { readonly kind: 'exists'; readonly key: Key }
  /** No key of the range was changed or created after this revision. */
  | { readonly kind: 'quiet'; readonly range: KeyRange; readonly since: number };

/** The key stays under the lease that it has. */
export const sameLease = Symbol('the same lease');

export type Change =
  /** `lease` is decimal, or null for none. */
  | {
      readonly kind: 'put';
      readonly key: Key;
      readonly value: Uint8Array;
      readonly lease: string | null | typeof sameLease;
    }
  | {
      readonly kind: 'put-with-ttl';
      readonly key: Key;
      readonly value: Uint8Array;
      readonly ttlSeconds: number;
    }
  | { readonly kind: 'delete'; readonly range: KeyRange };

type Compare = {
  readonly key: string;
  readonly range_end?: string;
  readonly target: 'MOD';
  readonly result: 'EQUAL' | 'LESS' | 'GREATER';
  readonly mod_revision: number;
};
type Operation =
  | {
      readonly request_put: {
        readonly key: string;
        readonly value: string;
        readonly lease?: string;
        readonly ignore_lease?: boolean;
      };
    }
  | { readonly request_put_with_ttl: { readonly key: string; readonly value: string; readonly ttl: number } }
  | { readonly request_delete_range: WireRange };
type Request = { readonly compare: readonly Compare[]; readonly success: readonly Operation[] };
type Response = { readonly header?: { readonly revision?: string }; readonly succeeded?: boolean };

const txn = method<Request, Response>('kv/txn');

/**
 * Makes all changes in one step if all conditions hold, and none otherwise. Returns the revision of the changes, or null
 * if a condition did not hold.
 */
export async function commit(
  api: Api,
  conditions: readonly Condition[],
  changes: readonly Change[],
): Promise<number | null> {
  const request = { compare: conditions.map(compareOf), success: changes.map(operationOf) };
  const { succeeded, header } = await api.call(txn, request);
  return succeeded === true ? numberOf(header?.revision) : null;
}

function compareOf(condition: Condition): Compare {
  const target = 'MOD';
  if (condition.kind === 'exists')
    return { key: btoa(condition.key), target, result: 'GREATER', mod_revision: 0 };
  if (condition.kind === 'unchanged') {
    return { key: btoa(condition.key), target, result: 'EQUAL', mod_revision: condition.modRevision };
  }
  return { ...wireRange(condition.range), target, result: 'LESS', mod_revision: condition.since + 1 };
}

function operationOf(change: Change): Operation {
  if (change.kind === 'delete') return { request_delete_range: wireRange(change.range) };
  const put = { key: btoa(change.key), value: base64Of(change.value) };
  if (change.kind === 'put-with-ttl') return { request_put_with_ttl: { ...put, ttl: change.ttlSeconds } };
  const { lease } = change;
  if (lease === null) return { request_put: put };
  return { request_put: lease === sameLease ? { ...put, ignore_lease: true } : { ...put, lease } };
}
