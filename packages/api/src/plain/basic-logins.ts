import { hash, randomUUID } from 'node:crypto';
import { type Author, authService } from '@quorate/protocol';
import type { Authentication } from '../auth/authentication.ts';
import { attemptAt } from '../auth/login-attempts.ts';
import { RecentEntries } from '../recent-entries.ts';
import { ApiError } from '../errors/api-error.ts';
import { authErrors } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import type { PlainCall } from './plain-call.ts';
import { Refusal } from './plain-failure.ts';

export type LoginParts = { readonly member: Member; readonly authentication: Authentication };

const loginsMax = 4096;

/**
 * Logs in with HTTP basic authentication, which sends the password with every request. A password that has already
 * logged in from the same network is accepted without a call of `Auth/Authenticate`, until the user's password changes.
 * Every other password goes through that call, so the member catches up before it refuses a password.
 */
export class BasicLogins {
  readonly #options: LoginParts;
  readonly #salt = randomUUID();
  /** Digests of the credentials for which the cluster has confirmed that authentication is disabled. */
  readonly #needless = new RecentEntries<true>(loginsMax);

  constructor(options: LoginParts) {
    this.#options = options;
  }

  /** Returns the logged-in user, or undefined if authentication is disabled. Rejects like `Auth/Authenticate`. */
  async authorOf(credentials: string, call: PlainCall): Promise<Author | undefined> {
    const { member, authentication } = this.#options;
    const { revision, isEnabled } = member.store.auth;
    const [user = '', ...rest] = Buffer.from(credentials, 'base64').toString().split(':');
    const password = rest.join(':');
    const logIn = async (): Promise<Author | undefined> => this.#logIn(user, password, call);
    if (isEnabled) {
      const attempt = attemptAt(member, { user, password }, call.connection);
      // With this revision, the state machine refuses the author if the password has changed meanwhile.
      return authentication.attempts.skipIfKnown(attempt, { user, revision }, logIn);
    }
    const id = hash('sha256', [this.#salt, revision, call.connection.remoteAddress, credentials].join(' '));
    if (this.#needless.get(id) !== undefined) return undefined;
    const author = await logIn();
    if (author === undefined) this.#needless.set(id, true);
    return author;
  }

  async #logIn(name: string, password: string, call: PlainCall): Promise<Author | undefined> {
    try {
      const { token } = await call.ask(authService.methods.authenticate, { name, password });
      const author = await this.#options.authentication.tokens.verify(token);
      if (author === null) throw new Refusal(503, 'the login could not be completed; try again');
      return author;
    } catch (error) {
      if (error instanceof ApiError && error.message === authErrors['authentication-disabled'].message)
        return undefined;
      throw error;
    }
  }
}
