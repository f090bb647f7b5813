import { authService } from '@quorate/protocol/internal';
import { type CallOptions, callNames, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { OptionNames } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';

const { methods } = authService;

const addOptions = new OptionNames<CallOptions & { password?: string }>(
  { password: true, ...callNames },
  {
    spellings: { password: ['pass', 'passwd', 'pwd'] },
    instead: { roles: 'Call users.grantRole afterwards.' },
  },
);

/** Manages the users of the cluster, for somebody with the role `root`: `client.users`. */
export class Users {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /**
   * Adds a user, who may do nothing without a role. Without a password, a user can only log in by a certificate whose
   * common name is that of the user.
   */
  async add(name: string, options: CallOptions & { readonly password?: string } = {}): Promise<void> {
    addOptions.check('users.add', options, arguments[2]);
    const { password } = options;
    const noPassword = password === undefined;
    if (password === '') throw new QuorateError('invalid-argument', 'the password is empty');
    const request = {
      name: named('user', name),
      password: password ?? '',
      options: { noPassword },
      hashedPassword: '',
    };
    await this.#caller.write(methods.userAdd, request, options);
  }

  /** Deletes a user. Whoever has logged in as this user can do nothing more. */
  async remove(name: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('users.remove', options, arguments[2]);
    await this.#caller.write(methods.userDelete, { name: named('user', name) }, options);
  }

  async changePassword(name: string, password: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('users.changePassword', options, arguments[3]);
    if (password === '') throw new QuorateError('invalid-argument', 'the password is empty');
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

  /** The names of the roles of a user. Everybody may ask for their own. */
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
