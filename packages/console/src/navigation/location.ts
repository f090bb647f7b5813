import { signal } from '@preact/signals';

/** What the hash of the address says, such as `#/data?prefix=jobs/`. */
export type Location = {
  /** The name of the page. Empty if the address has none. */
  readonly page: string;
  /** What the page shows. */
  readonly query: URLSearchParams;
};

const current = signal(parseHash(globalThis.location?.hash ?? ''));
let unsavedCount = 0;
/** The user who is logged in, or whose token has expired. */
let viewer: string | null = null;

globalThis.addEventListener?.('hashchange', ({ oldURL }) => {
  // The event cannot be cancelled. A replaced entry would be missing from the history after "Back".
  if (mayLeave()) followAddress();
  else history.pushState(viewer, '', oldURL);
});
globalThis.addEventListener?.('beforeunload', (event) => {
  if (unsavedCount > 0) event.preventDefault();
});

/** Called after each login and logout, so that no user gets the keys, prefixes or searches in another user's address. */
export function setViewer(user: string | null): void {
  viewer = user;
  followAddress();
}

/** The state of a history entry is the user who saw it. Anybody else gets only its page, also by "Back". */
function followAddress(): void {
  const isForeign = typeof history.state === 'string' && history.state !== viewer;
  history.replaceState(viewer, '', isForeign ? addressOf(parseHash(location.hash).page) : null);
  current.value = parseHash(location.hash);
}

/** Notes an unsaved edit, until the returned function is called. */
export function guardUnsaved(): () => void {
  unsavedCount += 1;
  return () => {
    unsavedCount -= 1;
  };
}

/** Asks the user if an edit would be lost. */
export function mayLeave(): boolean {
  return unsavedCount === 0 || confirm('Your edit is not saved. Discard it?');
}

/** Components that call this are drawn again when the user goes elsewhere. */
export function currentLocation(): Location {
  return current.value;
}

/** The address of a page for a link, with what it is to show. */
export function addressOf(page: string, query: Readonly<Record<string, string>> = {}): string {
  const text = new URLSearchParams(query).toString();
  return `#/${page}${text === '' ? '' : `?${text}`}`;
}

export function parseHash(hash: string): Location {
  const [page = '', query = ''] = hash.replace(/^#\/?/, '').split('?', 2);
  return { page, query: new URLSearchParams(query) };
}
