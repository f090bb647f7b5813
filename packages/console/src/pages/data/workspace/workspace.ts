import type { Api } from '../../../api/api.ts';
import type { Key } from '../store/key.ts';
import { KeySearch, type SearchOptions } from '../store/key-search.ts';
import { KeyStore } from '../store/key-store.ts';
import { readableRanges } from '../store/own-ranges.ts';
import { KeyTree } from '../tree/key-tree.ts';

/** What the parts of the data page share. */
export class Workspace {
  readonly api: Api;
  readonly store: KeyStore;
  readonly tree: KeyTree;

  #lastSearch: KeySearch | null = null;

  constructor(api: Api, separator: Key) {
    this.api = api;
    this.store = new KeyStore(api);
    const { user } = api;
    this.tree = new KeyTree(this.store, separator, async () =>
      user === null ? [] : readableRanges(api, user),
    );
  }

  /** Returns the latest search if it was the same one, so that its hits are there when the user comes back to them. */
  search(options: SearchOptions): KeySearch {
    const last = this.#lastSearch?.options;
    const isSame =
      last?.text === options.text && last.prefix === options.prefix && last.inValues === options.inValues;
    const readable = async () => this.tree.start().then(() => this.tree.roots);
    if (!isSame || this.#lastSearch === null) this.#lastSearch = new KeySearch(this.store, options, readable);
    return this.#lastSearch;
  }
}
