import { authService } from '@quorate/protocol';
import { type CallOptions, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';

const { methods } = authService;

/** Turns authentication on and off: `client.authentication`. */
export class Authentication {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Turns authentication on, so that users must log in. Rejects unless a user `root` with the role `root` exists. */
  async enable(options: CallOptions = {}): Promise<void> {
    callOptions.check('authentication.enable', options, arguments[1]);
    await this.#caller.write(methods.authEnable, {}, options);
  }

  /** Turns authentication off, so that every client has full access. Users and roles are kept. */
  async disable(options: CallOptions = {}): Promise<void> {
    callOptions.check('authentication.disable', options, arguments[1]);
    await this.#caller.write(methods.authDisable, {}, options);
  }

  /**
   * Reports whether authentication is on. The result's `revision` is the auth revision, which counts the changes to
   * users, roles and permissions.
   */
  async status(
    options: CallOptions = {},
  ): Promise<{ readonly isEnabled: boolean; readonly revision: number }> {
    callOptions.check('authentication.status', options, arguments[1]);
    const { enabled, authRevision } = await this.#caller.read(methods.authStatus, {}, options);
    return { isEnabled: enabled, revision: authRevision };
  }
}
