import { auth, authService } from '@quorate/protocol';
import { type CallOptions, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { checkRange, fromWireRange, type KeyRange, toWireRange } from '../keys/key-range.ts';
import { describeArgument, QuorateError } from '../quorate-error.ts';
import { named } from './users.ts';

const { methods } = authService;

/** What a role may do with a key, or with a range of keys. */
export type Access = 'read' | 'write' | 'readwrite';

export type Permission = { readonly access: Access; readonly range: KeyRange };

const accessTypes: Readonly<Record<Access, auth.Permission_Type>> = {
  read: auth.Permission_Type.READ,
  write: auth.Permission_Type.WRITE,
  readwrite: auth.Permission_Type.READWRITE,
};

/** Manages roles: `client.roles`. The caller needs the role `root`, which has every permission. */
export class Roles {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Adds a role without permissions. */
  async add(name: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('roles.add', options, arguments[2]);
    await this.#caller.write(methods.roleAdd, { name: named('role', name) }, options);
  }

  /** Deletes a role, and revokes it from all users. */
  async remove(name: string, options: CallOptions = {}): Promise<void> {
    callOptions.check('roles.remove', options, arguments[2]);
    await this.#caller.write(methods.roleDelete, { role: named('role', name) }, options);
  }

  /**
   * Gives a role access to a range of keys. The new permission replaces any permission that the role has for exactly
   * this range.
   */
  async grantPermission(
    name: string,
    access: Access,
    range: KeyRange,
    options: CallOptions = {},
  ): Promise<void> {
    checkRange('roles.grantPermission', range, 'permission');
    callOptions.check('roles.grantPermission', options, arguments[4]);
    if (!Object.hasOwn(accessTypes, access)) {
      const message = `the access must be read, write or readwrite, got ${describeArgument(access)}`;
      throw new QuorateError('invalid-argument', message);
    }
    const perm = { permType: accessTypes[access], ...toWireRange(range) };
    await this.#caller.write(methods.roleGrantPermission, { name: named('role', name), perm }, options);
  }

  /** Revokes the permission for a range. The range must be exactly the one that was granted. */
  async revokePermission(name: string, range: KeyRange, options: CallOptions = {}): Promise<void> {
    checkRange('roles.revokePermission', range, 'permission');
    callOptions.check('roles.revokePermission', options, arguments[3]);
    const request = { role: named('role', name), ...toWireRange(range) };
    await this.#caller.write(methods.roleRevokePermission, request, options);
  }

  /** The names of all roles. */
  async list(options: CallOptions = {}): Promise<readonly string[]> {
    callOptions.check('roles.list', options, arguments[1]);
    return (await this.#caller.read(methods.roleList, {}, options)).roles;
  }

  /** The permissions of a role. A user who has the role may read them without the role `root`. */
  async permissions(name: string, options: CallOptions = {}): Promise<readonly Permission[]> {
    callOptions.check('roles.permissions', options, arguments[2]);
    const request = { role: named('role', name) };
    const { perm } = await this.#caller.read(methods.roleGet, request, options);
    return perm.map((each) => ({ access: accessOf(each.permType), range: fromWireRange(each) }));
  }
}

function accessOf(type: auth.Permission_Type): Access {
  if (type === auth.Permission_Type.READ) return 'read';
  return type === auth.Permission_Type.WRITE ? 'write' : 'readwrite';
}
