import { authService } from '@quorate/protocol/internal';
import { type CallOptions, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';

const { methods } = authService;

/** Switches on and off whether users must log in: `client.authentication`. */
export class Authentication {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** From now on, users must log in. There must be a user `root` with the role `root`, else it rejects. */
  async enable(options: CallOptions = {}): Promise<void> {
    callOptions.check('authentication.enable', options, arguments[1]);
    await this.#caller.write(methods.authEnable, {}, options);
  }

  /** From now on, everybody may do everything. Users and roles are kept. */
  async disable(options: CallOptions = {}): Promise<void> {
    callOptions.check('authentication.disable', options, arguments[1]);
    await this.#caller.write(methods.authDisable, {}, options);
  }

  /** Whether users must log in, and the number of changes of users, roles and permissions. */
  async status(
    options: CallOptions = {},
  ): Promise<{ readonly isEnabled: boolean; readonly revision: number }> {
    callOptions.check('authentication.status', options, arguments[1]);
    const { enabled, authRevision } = await this.#caller.read(methods.authStatus, {}, options);
    return { isEnabled: enabled, revision: authRevision };
  }
}
