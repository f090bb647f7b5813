import type { LoginStore } from '../session.ts';

/** A browser's storage, with its items in a map. */
export function storeOf(items = new Map<string, string>()): LoginStore {
  return {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => void items.set(key, value),
    removeItem: (key) => void items.delete(key),
  };
}
