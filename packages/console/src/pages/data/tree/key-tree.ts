import { signal } from '@preact/signals';
import { ApiError, permissionDenied } from '../../../api/api-error.ts';
import { type Key, shownKey } from '../store/key.ts';
import {
  allKeys,
  includes,
  intersection,
  type KeyRange,
  prefixOf,
  prefixRange,
  singleKey,
} from '../store/key-range.ts';
import type { FolderEntry, KeyStore } from '../store/key-store.ts';
import { foldersAround } from './folders.ts';

/** How many entries of a folder come at a time. */
const pageSize = 200;

/** A line of the tree as it is shown. */
export type Row = {
  /** Unique in the tree. */
  readonly id: string;
  readonly depth: number;
} & (
  | { readonly kind: 'key'; readonly key: Key; readonly name: string }
  | {
      readonly kind: 'folder';
      readonly key: Key;
      /** The part of the key that the folder above does not say. */
      readonly name: string;
      readonly folder: Folder;
      readonly isOpen: boolean;
    }
  | { readonly kind: 'more' | 'loading' | 'empty'; readonly folder: Folder }
  | { readonly kind: 'failed'; readonly folder: Folder; readonly error: Error }
);

/** All keys of the range begin with the prefix. */
export type Folder = { readonly prefix: Key; readonly range: KeyRange };

type Listed = Pick<FolderEntry, 'key' | 'isFolder'>;

type Level = {
  readonly entries: readonly Listed[];
  readonly next: Key | null;
  readonly isLoading: boolean;
  readonly error: Error | null;
};

const unread: Level = { entries: [], next: null, isLoading: false, error: null };
const root: Folder = { prefix: '', range: allKeys };

/**
 * The keys as a tree of folders, which are read when they are opened. Components that call `rows` are drawn again after a
 * change.
 */
export class KeyTree {
  readonly #store: Pick<KeyStore, 'list'>;
  readonly #readableRanges: () => Promise<readonly KeyRange[]>;
  readonly #separator: Key;
  readonly #levels = signal<ReadonlyMap<string, Level>>(new Map());
  readonly #open = signal<ReadonlySet<string>>(new Set());
  /** Where the tree begins: more than one range if the user may not read everything. */
  readonly #roots = signal<readonly KeyRange[]>([allKeys]);
  #selected: Key = '';
  /** The selected key or folder, or the innermost folder around it that exists. It is visible even beyond "Show more". */
  readonly #shown = signal<Key | null>(null);
  readonly #refreshes = signal(0);
  #started: Promise<void> | null = null;

  /** `readableRanges` is called if the user may not read all keys. */
  constructor(
    store: Pick<KeyStore, 'list'>,
    separator: Key,
    readableRanges: () => Promise<readonly KeyRange[]>,
  ) {
    this.#store = store;
    this.#separator = separator;
    this.#readableRanges = readableRanges;
  }

  /** Where the tree begins. It is all keys unless the user may only read some. */
  get roots(): readonly KeyRange[] {
    return this.#roots.value;
  }

  /** Rises when the user asks for a refresh or changes a key. What was read before may be out of date then. */
  get refreshes(): number {
    return this.#refreshes.value;
  }

  /** Reads the first level, if that has not happened yet. */
  async start(): Promise<void> {
    this.#started ??= this.#begin();
    await this.#started;
  }

  /** Finds the roots, which change with the user's roles. */
  async #begin(): Promise<void> {
    await this.#reread(root);
    const { error, isLoading } = this.#level(root);
    if (error === null && !isLoading) this.#roots.value = [allKeys];
    if (!(error instanceof ApiError) || error.code !== permissionDenied) return;
    const ranges = await this.#readableRanges().catch(() => []);
    // Without a range, the tree shows the refusal, and none of the keys that it had.
    this.#set(root, { ...unread, error });
    this.#roots.value = ranges.length > 0 ? ranges : [allKeys];
    const [only] = ranges;
    if (ranges.length === 1 && only !== undefined) await this.open(folderOf(only));
  }

  /** Opens the folders around a key or a folder, and the folder itself. */
  async show(key: Key): Promise<void> {
    this.#selected = key;
    await this.start();
    const around = this.#roots.value.find((range) => includes(range, key));
    if (around === undefined) return;
    const top = folderOf(around);
    if (around !== allKeys) await this.open(top);
    for (const prefix of foldersAround(key, this.#separator)) {
      // The tree may begin within a folder.
      if (prefix.length <= top.prefix.length) continue;
      await this.open({ prefix, range: intersection(prefixRange(prefix), around) });
    }
    await this.#findShown();
  }

  async #findShown(): Promise<void> {
    const key = this.#selected;
    const folders = foldersAround(key, this.#separator);
    const ranges = folders.map(prefixRange);
    if (key !== (folders.at(-1) ?? '')) ranges.push(singleKey(key));
    let shown = ranges.pop();
    // The details beside the tree say why a key cannot be read.
    const hasKeys = async (range: KeyRange) =>
      this.#list({ prefix: range.start, range }, 1).then(
        ({ items }) => items.length > 0,
        () => false,
      );
    while (shown !== undefined && !(await hasKeys(shown))) shown = ranges.pop();
    if (key === this.#selected) this.#shown.value = shown?.start ?? null;
  }

  async open(folder: Folder): Promise<void> {
    if (this.#open.value.has(idOf(folder))) return;
    this.#open.value = new Set([...this.#open.value, idOf(folder)]);
    await this.#read(folder, pageSize);
  }

  close(folder: Folder): void {
    const open = new Set(this.#open.value);
    open.delete(idOf(folder));
    this.#open.value = open;
  }

  /** Reads the next entries of a folder. */
  async more(folder: Folder): Promise<void> {
    const { entries, next, isLoading } = this.#level(folder);
    if (isLoading) return;
    if (next === null) {
      await this.#read(folder, pageSize);
      return;
    }
    await this.#load(folder, async () => {
      const listed = await this.#list({ ...folder, range: { ...folder.range, start: next } }, pageSize);
      return { entries: [...entries, ...listed.items], next: listed.next };
    });
  }

  /** Reads the roots and all open folders again. */
  async refresh(): Promise<void> {
    this.#refreshes.value += 1;
    await this.#readAgain();
  }

  /** Reads the tree again if it shows an error that may have gone. */
  async recover(): Promise<void> {
    const errors = this.rows().map((row) => row.kind === 'failed' && row.error);
    if (errors.some((error) => error instanceof ApiError && error.isTransient)) await this.#readAgain();
  }

  async #readAgain(): Promise<void> {
    await this.#begin();
    for (const row of this.rows()) if (row.kind === 'folder' && row.isOpen) await this.#reread(row.folder);
    await this.#findShown();
  }

  /** The visible lines in order. */
  rows(): readonly Row[] {
    if (this.#roots.value[0] === allKeys) return this.#rowsIn(root, 0);
    return this.#roots.value.flatMap((range) => {
      const folder = folderOf(range);
      const key = range.start;
      if (range.end === `${key}\0`) return [keyRow(key, shownKey(key), 0)];
      const isPrefix = prefixOf(range) !== null;
      const name = isPrefix ? shownKey(key) : `${shownKey(key)} to ${shownKey(range.end ?? '') || 'the end'}`;
      return this.#folderRows(key, name, folder, 0);
    });
  }

  async #reread(folder: Folder): Promise<void> {
    await this.#read(folder, Math.max(pageSize, this.#level(folder).entries.length));
  }

  #rowsIn(folder: Folder, depth: number): readonly Row[] {
    const { entries, next, isLoading, error } = this.#level(folder);
    const id = idOf(folder);
    const rows = entries.flatMap((entry) => this.#rowsOf(entry, folder, depth));
    if (error !== null) return [...rows, { kind: 'failed', id: `${id} failed`, depth, folder, error }];
    if (isLoading && entries.length === 0) return [{ kind: 'loading', id: `${id} loading`, depth, folder }];
    if (next !== null) {
      rows.push({ kind: 'more', id: `${id} more`, depth, folder });
      const hidden = this.#shownEntry(folder);
      if (hidden !== null && hidden.key >= next) rows.push(...this.#rowsOf(hidden, folder, depth));
    } else if (entries.length === 0) {
      rows.push({ kind: 'empty', id: `${id} empty`, depth, folder });
    }
    return rows;
  }

  /** The entry of a folder that leads to the key whose place must be visible. */
  #shownEntry({ prefix, range }: Folder): Listed | null {
    const shown = this.#shown.value;
    if (shown === null || !includes(range, shown) || shown === prefix) return null;
    const folder = foldersAround(shown, this.#separator).find((each) => each.length > prefix.length);
    return { key: folder ?? shown, isFolder: folder !== undefined };
  }

  #rowsOf({ key, isFolder }: Listed, { prefix, range }: Folder, depth: number): readonly Row[] {
    const name = shownKey(key.slice(prefix.length)) || shownKey(key);
    if (!isFolder) return [keyRow(key, name, depth)];
    return this.#folderRows(key, name, { prefix: key, range: intersection(prefixRange(key), range) }, depth);
  }

  #folderRows(key: Key, name: string, folder: Folder, depth: number): readonly Row[] {
    const isOpen = this.#open.value.has(idOf(folder));
    const row: Row = { kind: 'folder', id: `folder ${idOf(folder)}`, depth, key, name, folder, isOpen };
    return isOpen ? [row, ...this.#rowsIn(folder, depth + 1)] : [row];
  }

  #level(folder: Folder): Level {
    return this.#levels.value.get(idOf(folder)) ?? unread;
  }

  async #read(folder: Folder, limit: number): Promise<void> {
    await this.#load(folder, async () => {
      const { items, next } = await this.#list(folder, limit);
      return { entries: items, next };
    });
  }

  async #list({ prefix, range }: Folder, limit: number) {
    return this.#store.list(range, { prefix, separator: this.#separator, limit });
  }

  async #load(folder: Folder, load: () => Promise<Pick<Level, 'entries' | 'next'>>): Promise<void> {
    const known = this.#level(folder);
    const loading = { ...known, isLoading: true, error: null };
    this.#set(folder, loading);
    const read = await load().catch((error: unknown) => ({ error: error as Error }));
    // A read that has begun later has seen more changes.
    if (this.#level(folder) === loading) this.#set(folder, { ...loading, ...read, isLoading: false });
  }

  #set(folder: Folder, level: Level): void {
    this.#levels.value = new Map(this.#levels.value).set(idOf(folder), level);
  }
}

function keyRow(key: Key, name: string, depth: number): Row {
  return { kind: 'key', id: `key ${key}`, depth, key, name };
}

function folderOf(range: KeyRange): Folder {
  return { prefix: prefixOf(range) ?? '', range };
}

function idOf({ range: { start, end } }: Folder): string {
  return `${start}\0\0${end ?? ''}`;
}
