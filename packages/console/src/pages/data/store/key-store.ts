import { readFittingPage } from '@quorate/protocol/pages';
import type { Api } from '../../../api/api.ts';
import { isAnswerTooLarge } from '../../../api/api-error.ts';
import { bytesOf, numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';
import type { Key } from './key.ts';
import { type KeyRange, singleKey, type WireRange, wireRange } from './key-range.ts';

/** A key with its value. */
export type Entry = {
  readonly key: Key;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** Decimal, or null. */
  readonly lease: string | null;
};

/** A key, or a folder: what the keys in it begin with, including the separator. */
export type FolderEntry = Pick<Entry, 'key' | 'version' | 'modRevision'> & {
  readonly isFolder: boolean;
  readonly preview?: Preview;
};

/** The first bytes of a value, the size of all of it, and the lease of its key. */
export type Preview = Pick<Entry, 'lease'> & { readonly beginning: Uint8Array; readonly size: number };

/** Entries in order, and where the rest begins; null if there is none. */
export type Listing<Item> = { readonly items: readonly Item[]; readonly next: Key | null };

/** A version of a key, or its deletion. */
export type PastVersion = {
  readonly modRevision: number;
  readonly createRevision: number;
  /** 0 for a deletion. */
  readonly version: number;
  /** The key had this version at this revision. */
  readonly readableRevision: number;
};

export type Versions = {
  readonly versions: readonly PastVersion[];
  readonly hasMore: boolean;
  readonly compactedRevision: number;
};

export type DeletedKey = { readonly key: Key; readonly deletedRevision: number };

/** Keys and values as they came, in base64 and without conversions, because there may be millions. */
export type RawEntry = {
  readonly key: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly lease?: string;
};

type Header = { readonly header?: { readonly revision?: string } };
type RangeRequest = WireRange & {
  readonly limit?: number;
  readonly revision?: number;
  readonly keys_only?: boolean;
  readonly count_only?: boolean;
  readonly min_mod_revision?: number;
  readonly sort_order?: 'ASCEND';
  readonly sort_target?: 'CREATE';
};
type RangeResponse = Header & { readonly kvs?: readonly RawEntry[]; readonly count?: string };
type RawPreview = { readonly beginning?: string; readonly size?: number; readonly lease?: string };
type RawListing = { readonly next?: string };

const range = method<RangeRequest, RangeResponse>('kv/range');
const rangeStream = method<RangeRequest, { readonly range_response?: RangeResponse }>(
  'quorate/kv/rangestream',
);
const list = method<
  WireRange & {
    readonly separator: string;
    readonly prefix_length: number;
    readonly limit: number;
    readonly preview_bytes: number | undefined;
  },
  RawListing & {
    readonly entries?: readonly (RawEntry & {
      readonly is_folder?: boolean;
      readonly preview?: RawPreview;
    })[];
  }
>('quorate/browse/list');
const versions = method<
  { readonly key: string; readonly before: number; readonly limit: number },
  {
    readonly versions?: readonly {
      readonly mod_revision: string;
      readonly create_revision?: string;
      readonly version?: string;
      readonly readable_revision?: string;
    }[];
    readonly more?: boolean;
    readonly compacted_revision?: string;
  }
>('quorate/browse/versions');
const deleted = method<
  WireRange & { readonly limit: number },
  RawListing & { readonly keys?: readonly { readonly key: string; readonly deleted_revision: string }[] }
>('quorate/browse/deleted');

/** Reads keys of the cluster. All calls reject with an `ApiError`. */
export class KeyStore {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Reads a key as it is now, or as it was at a revision. Null if it did not exist. */
  async read(key: Key, revision = 0, signal?: AbortSignal): Promise<Entry | null> {
    const { kvs = [] } = await this.#api.call(range, { ...wireRange(singleKey(key)), revision }, signal);
    return kvs[0] === undefined ? null : entryOf(kvs[0]);
  }

  /** Reads a key again. Returns the known entry if it is still the same, so that its value travels only once. */
  async readAgain(known: Entry, signal?: AbortSignal): Promise<Entry | null> {
    const request = { ...wireRange(singleKey(known.key)), min_mod_revision: known.modRevision + 1 };
    const { kvs = [], count } = await this.#api.call(range, request, signal);
    if (kvs[0] !== undefined) return entryOf(kvs[0]);
    return numberOf(count) === 0 ? null : known;
  }

  /** The key of the range that was created first, or null. */
  async oldest(keys: KeyRange, signal?: AbortSignal): Promise<Key | null> {
    const order = { limit: 1, keys_only: true, sort_order: 'ASCEND', sort_target: 'CREATE' } as const;
    const { kvs = [] } = await this.#api.call(range, { ...wireRange(keys), ...order }, signal);
    return kvs[0] === undefined ? null : atob(kvs[0].key);
  }

  /** The first keys of the range that were changed or created after a revision. */
  async changedSince(keys: KeyRange, revision: number, limit: number): Promise<readonly Key[]> {
    const request = { ...wireRange(keys), min_mod_revision: revision + 1, keys_only: true, limit };
    const { kvs = [] } = await this.#api.call(range, request);
    return kvs.map(({ key }) => atob(key));
  }

  /** The number of keys, now or at a revision, and the store's present revision. */
  async count(
    keys: KeyRange,
    signal?: AbortSignal,
    revision = 0,
  ): Promise<{ count: number; revision: number }> {
    const request = { ...wireRange(keys), count_only: true, revision };
    const { count, header } = await this.#api.call(range, request, signal);
    return { count: numberOf(count), revision: numberOf(header?.revision) };
  }

  /**
   * Reads a range as it was at one revision, in parts that arrive as fast as the caller takes them. So it needs little
   * memory, whatever the range has.
   */
  async *stream(
    keys: KeyRange,
    options: { readonly revision: number; readonly keysOnly: boolean },
    signal?: AbortSignal,
  ): AsyncGenerator<readonly RawEntry[]> {
    const request = { ...wireRange(keys), revision: options.revision, keys_only: options.keysOnly };
    for await (const { range_response } of this.#api.stream(rangeStream, request, signal)) {
      yield range_response?.kvs ?? [];
    }
  }

  /** Lists what is directly in a folder. `prefix` is what all keys of the range begin with. */
  async list(
    keys: KeyRange,
    options: {
      readonly prefix: Key;
      readonly separator: Key;
      readonly limit: number;
      readonly previewBytes?: number;
    },
    signal?: AbortSignal,
  ): Promise<Listing<FolderEntry>> {
    const request = {
      ...wireRange(keys),
      separator: btoa(options.separator),
      prefix_length: options.prefix.length,
      preview_bytes: options.previewBytes,
    };
    const read = (limit: number) => this.#api.call(list, { ...request, limit }, signal);
    const { entries = [], next } = (await readFittingPage(options.limit, read, isAnswerTooLarge)).page;
    const items = entries.map(({ key, is_folder = false, mod_revision, version, preview }) => ({
      key: atob(key),
      isFolder: is_folder,
      modRevision: numberOf(mod_revision),
      version: numberOf(version),
      ...(preview !== undefined && { preview: previewOf(preview) }),
    }));
    return { items, next: next === undefined ? null : atob(next) };
  }

  /** Lists versions of a key, newest first. `before` is a revision, or 0. */
  async versions(key: Key, before: number, limit: number, signal?: AbortSignal): Promise<Versions> {
    const answer = await this.#api.call(versions, { key: btoa(key), before, limit }, signal);
    return {
      versions: (answer.versions ?? []).map((each) => ({
        modRevision: numberOf(each.mod_revision),
        createRevision: numberOf(each.create_revision),
        version: numberOf(each.version),
        readableRevision: numberOf(each.readable_revision),
      })),
      hasMore: answer.more ?? false,
      compactedRevision: numberOf(answer.compacted_revision),
    };
  }

  /** Lists keys that were deleted, but can still be read. */
  async deleted(keys: KeyRange, limit: number, signal?: AbortSignal): Promise<Listing<DeletedKey>> {
    const read = (limit: number) => this.#api.call(deleted, { ...wireRange(keys), limit }, signal);
    const { keys: found = [], next } = (await readFittingPage(limit, read, isAnswerTooLarge)).page;
    const items = found.map((each) => ({
      key: atob(each.key),
      deletedRevision: numberOf(each.deleted_revision),
    }));
    return { items, next: next === undefined ? null : atob(next) };
  }
}

function previewOf({ beginning, size = 0, lease }: RawPreview): Preview {
  return { beginning: bytesOf(beginning), size, lease: lease ?? null };
}

export function entryOf(raw: RawEntry): Entry {
  return {
    key: atob(raw.key),
    value: bytesOf(raw.value),
    createRevision: numberOf(raw.create_revision),
    modRevision: numberOf(raw.mod_revision),
    version: numberOf(raw.version),
    lease: raw.lease ?? null,
  };
}
