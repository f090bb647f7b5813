import type { Api } from '../../api/api.ts';
import { numberOf } from '../../api/json-values.ts';
import { method } from '../../api/method.ts';
import type { RawEntry } from '../data/store/key-store.ts';

type Range = { readonly kvs?: readonly RawEntry[]; readonly count?: string; readonly more?: boolean };

const txn = method<
  { readonly success: readonly { readonly request_range: object }[] },
  {
    readonly header?: { readonly revision?: string };
    readonly responses?: readonly { readonly response_range?: Range }[];
  }
>('kv/txn', { onlyReads: true });

/** Reads several ranges at one revision. */
export async function readRanges(api: Api, requests: readonly object[], signal?: AbortSignal) {
  const success = requests.map((request_range) => ({ request_range }));
  const { header, responses = [] } = await api.call(txn, { success }, signal);
  return { ranges: responses.map((each) => each.response_range), revision: numberOf(header?.revision) };
}
