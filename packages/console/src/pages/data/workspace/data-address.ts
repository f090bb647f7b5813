import { addressOf } from '../../../navigation/location.ts';
import { type Key, shownKey, typedKey } from '../store/key.ts';

/** What the data page shows beside the tree. */
export type View =
  /** `isOpened`: on a narrow screen, it is shown instead of the tree. */
  | { readonly kind: 'prefix'; readonly prefix: Key; readonly isOpened: boolean }
  | { readonly kind: 'key' | 'history'; readonly key: Key }
  | { readonly kind: 'new' | 'deleted'; readonly prefix: Key }
  | { readonly kind: 'search'; readonly prefix: Key; readonly text: string; readonly inValues: boolean };

/** Reads the address, such as `#/data?prefix=jobs/`. */
export function viewOf(query: URLSearchParams): View {
  const show = query.get('show');
  const prefix = keyIn(query, 'prefix') ?? '';
  const key = keyIn(query, 'key');
  const text = query.get('find');
  if (key !== null) return { kind: show === 'history' ? 'history' : 'key', key };
  if (text !== null) return { kind: 'search', prefix, text, inValues: query.get('in') === 'values' };
  if (show === 'new' || show === 'deleted') return { kind: show, prefix };
  return { kind: 'prefix', prefix, isOpened: show === 'prefix' };
}

export function addressOfView(view: View): string {
  const prefix = 'prefix' in view && view.prefix !== '' ? { prefix: shownKey(view.prefix) } : {};
  switch (view.kind) {
    case 'prefix':
      return addressOf('data', { ...prefix, ...(view.isOpened && { show: 'prefix' }) });
    case 'key':
      return addressOf('data', { key: shownKey(view.key) });
    case 'history':
      return addressOf('data', { key: shownKey(view.key), show: 'history' });
    case 'new':
    case 'deleted':
      return addressOf('data', { ...prefix, show: view.kind });
    case 'search':
      return addressOf('data', { ...prefix, find: view.text, ...(view.inValues && { in: 'values' }) });
  }
}

/** Goes there, as a link does. */
export function goTo(view: View): void {
  globalThis.location.hash = addressOfView(view);
}

function keyIn(query: URLSearchParams, name: string): Key | null {
  const text = query.get(name);
  return text === null ? null : typedKey(text);
}
