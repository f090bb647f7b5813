import { authService } from '@quorate/protocol';
import { type CallOptions, callNames, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { isGiven, OptionNames } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';

const { methods } = authService;

const addOptions = new OptionNames<CallOptions & { password?: string }>(
  { password: true, ...callNames },
  {
    spellings: { password: ['pass', 'passwd', 'pwd'] },
    instead: { roles: 'Call users.grantRole afterwards.' },
  },
);

/** Manages the users of the cluster: `client.users`. The caller needs the role `root`. */
export class Users {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /**
   * Adds a user, who has no permissions until granted a role. A user without a password can log in only with a
   * certificate whose common name is the user's name.
   */
  async add(name: string, options: CallOptions & { readonly password?: string } = {}): Promise<void> {
    addOptions.check('users.add', options, arguments[2]);
    const { password } = options;
    const noPassword = !isGiven(password);
    if (password === '') throw new QuorateError('invalid-argument', 'the password is empty');
    const request = {
      name: named('user', name),
      password: password ?? '',
      options: { noPassword },
      hashedPassword: '',
    };
    await this.#caller.write(methods.userAdd, request, options);
  }

  /** Deletes a user. Clients that are logged in as this user lose all access. */
  async remove(name: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('users.remove', options, arguments[2]);
    await this.#caller.write(methods.userDelete, { name: named('user', name) }, options);
  }

  async changePassword(name: string, password: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('users.changePassword', options, arguments[3]);
    if (!password) throw new QuorateError('invalid-argument', 'the password is empty');
    const request = { name: named('user', name), password, hashedPassword: '' };
    await this.#caller.write(methods.userChangePassword, request, options);
  }

  async grantRole(name: string, role: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('users.grantRole', options, arguments[3]);
    const request = { user: named('user', name), role: named('role', role) };
    await this.#caller.write(methods.userGrantRole, request, options);
  }

  async revokeRole(name: string, role: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('users.revokeRole', options, arguments[3]);
    const request = { name: named('user', name), role: named('role', role) };
    await this.#caller.write(methods.userRevokeRole, request, options);
  }

  /** The names of all users. */
  async list(options: CallOptions = {}): Promise<readonly string[]> {
    callOptions.check('users.list', options, arguments[1]);
    return (await this.#caller.read(methods.userList, {}, options)).users;
  }

  /** The names of a user's roles. Every user may list their own roles. */
  async roles(name: string, options: CallOptions = {}): Promise<readonly string[]> {
    callOptions.check('users.roles', options, arguments[2]);
    const request = { name: named('user', name) };
    return (await this.#caller.read(methods.userGet, request, options)).roles;
  }
}

/** Checks the name of a user or a role. Throws `invalid-argument`. */
export function named(what: 'user' | 'role', name: string): string {
  if (name !== '') return name;
  throw new QuorateError('invalid-argument', `the name of the ${what} is empty`);
}
