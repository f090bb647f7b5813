import { signal } from '@preact/signals';
import { ApiError, cancelled } from './api-error.ts';

/** The token is null after the member has refused it. All tabs in which the user has logged in have the same `id`. */
type Login = { readonly user: string | null; readonly token: string | null; readonly id: string | null };

/** The part of the browser's storage that is used here. */
export type LoginStore = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>;

const key = 'quorate-login';
const nobody: Login = { user: null, token: null, id: null };

/**
 * Who is logged in. The tab's store has the token, so it ends with the tab. The store that all tabs share has the id of
 * each user's login. A logout removes that id, which ends the login in the other tabs, even if they sleep meanwhile.
 */
export class Session {
  readonly #store: LoginStore;
  readonly #shared: LoginStore;
  readonly #login = signal(nobody);
  readonly #isLoginNeeded = signal(false);
  #ending = new AbortController();

  constructor(store: LoginStore, shared: LoginStore) {
    this.#store = store;
    this.#shared = shared;
    const saved = store.getItem(key);
    if (saved !== null) this.#login.value = JSON.parse(saved) as Login;
    this.followOtherTabs();
  }

  /** The name of the user, or null. It stays when the token expires. */
  get user(): string | null {
    return this.#login.value.user;
  }

  get token(): string | null {
    return this.#login.value.token;
  }

  /** Whether calls wait until somebody logs in. */
  get isLoginNeeded(): boolean {
    return this.#isLoginNeeded.value;
  }

  /** Aborted at the next logout or change of user. A renewed login of the same user does not end it. */
  get ended(): AbortSignal {
    return this.#ending.signal;
  }

  logIn(user: string, token: string): void {
    const id = this.#shared.getItem(`${key} ${user}`) ?? String(Math.random());
    this.#shared.setItem(`${key} ${user}`, id);
    this.#change({ user, token, id }, false, id === this.#login.value.id);
  }

  logOut(): void {
    this.#shared.removeItem(`${key} ${this.user}`);
    this.#change(nobody, true, false);
  }

  /** Ends the login if its user has logged out in another tab. */
  followOtherTabs(): void {
    const { user, id } = this.#login.peek();
    if (user !== null && this.#shared.getItem(`${key} ${user}`) !== id) this.#change(nobody, true, false);
  }

  /** For a cluster whose authentication was turned off. */
  goOnWithoutLogin(): void {
    this.#isLoginNeeded.value = false;
  }

  /** Called when the member has refused this token, or null for none. */
  refuse(token: string | null): void {
    if (token === this.token) this.#change({ ...this.#login.value, token: null }, true, this.user !== null);
  }

  /** Resolves when no login is needed. Rejects if the signal is aborted before. */
  async ready(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const abort = (): void => reject(signal.reason);
    const unsubscribe = this.#isLoginNeeded.subscribe((isNeeded) => isNeeded || resolve());
    signal.addEventListener('abort', abort);
    await promise.finally(() => {
      unsubscribe();
      signal.removeEventListener('abort', abort);
    });
  }

  #change(login: Login, isLoginNeeded: boolean, continues: boolean): void {
    this.#login.value = login;
    this.#isLoginNeeded.value = isLoginNeeded;
    if (!continues) {
      const ending = this.#ending;
      this.#ending = new AbortController();
      ending.abort(new ApiError('the login has ended', cancelled));
    }
    if (login.user === null) this.#store.removeItem(key);
    else this.#store.setItem(key, JSON.stringify(login));
  }
}
