import { readFittingPage } from '@quorate/protocol/pages';
import type { Api } from '../../../api/api.ts';
import { isAnswerTooLarge } from '../../../api/api-error.ts';
import { method } from '../../../api/method.ts';
import type { Key } from '../store/key.ts';
import { type Entry, entryOf, type RawEntry } from '../store/key-store.ts';
import type { Wanted } from './export-format.ts';
import { stepMaxKeys } from './write-plan.ts';

type Request = { readonly success: readonly { readonly request_range: { readonly key: string } }[] };
type Response = {
  readonly responses?: readonly { readonly response_range?: { readonly kvs?: readonly RawEntry[] } }[];
};

const txn = method<Request, Response>('kv/txn', { onlyReads: true });

/** Reads those of the wanted keys that exist. */
export async function readExisting(
  api: Api,
  wanted: readonly Wanted[],
  signal: AbortSignal,
): Promise<ReadonlyMap<Key, Entry>> {
  const found = await readRaw(
    api,
    wanted.map(({ key }) => btoa(key)),
    signal,
  );
  return new Map(found.filter((raw) => raw !== null).map((raw) => [atob(raw.key), entryOf(raw)]));
}

/** Reads keys, which are in base64. The result has their order, and null for a key that does not exist. */
export async function readRaw(
  api: Api,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<readonly (RawEntry | null)[]> {
  const found: (RawEntry | null)[] = [];
  let start = 0;
  const read = (limit: number): Promise<Response> => {
    const success = keys.slice(start, start + limit).map((key) => ({ request_range: { key } }));
    return api.call(txn, { success }, signal);
  };
  for (let size = stepMaxKeys; start < keys.length; start += size) {
    const { page, limit } = await readFittingPage(
      Math.min(size, keys.length - start),
      read,
      isAnswerTooLarge,
    );
    size = limit;
    for (const { response_range } of page.responses ?? []) found.push(response_range?.kvs?.[0] ?? null);
  }
  return found;
}
