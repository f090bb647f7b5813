import type { auth, AuthChange, AuthUserAddRequest } from '@quorate/protocol';
import { toKey } from '../key-range.ts';
import { StoreError } from '../store-error.ts';
import type { AuthTable } from './auth-table.ts';
import { isValidPermission, type Permissions, rootName, type User } from './user.ts';

type Change = NonNullable<AuthChange['change']>;
type UserChange = Extract<Change, { readonly $case: `user${string}` }>;
type RoleChange = Extract<Change, { readonly $case: `role${string}` }>;

/**
 * Changes users, roles or permissions by etcd's rules. A change that is refused has no effect. Granting a role that the
 * user already has is a no-op.
 */
export function executeAuthChange(table: AuthTable, change: Change): void {
  const revision = table.revision + 1;
  switch (change.$case) {
    case 'enable':
      requireRoot(table);
      if (table.isEnabled) return;
      table.setEnabled(true);
      table.endChange(table.revision);
      return;
    case 'disable':
      if (!table.isEnabled) return;
      table.setEnabled(false);
      break;
    case 'tokenKey':
      if (table.tokenKey !== null) return;
      table.setTokenKey(change.tokenKey);
      table.endChange(table.revision);
      return;
    case 'roleAdd':
    case 'roleDelete':
    case 'roleGrantPermission':
    case 'roleRevokePermission':
      changeRole(table, change);
      break;
    case 'userAdd':
    case 'userDelete':
    case 'userChangePassword':
    case 'userGrantRole':
    case 'userRevokeRole':
      if (!changeUser(table, change, revision)) return;
  }
  table.endChange(revision);
}

/** Returns false if there is nothing to change. */
function changeUser(table: AuthTable, change: UserChange, revision: number): boolean {
  switch (change.$case) {
    case 'userAdd':
      addUser(table, change.userAdd, revision);
      return true;
    case 'userDelete': {
      const { name } = change.userDelete;
      if (table.isEnabled && name === rootName) throw new StoreError('invalid-auth-change');
      existingUser(table, name);
      table.removeUser(name);
      return true;
    }
    case 'userChangePassword': {
      const { name, hashedPassword: passwordHash } = change.userChangePassword;
      table.setUser(name, { ...existingUser(table, name), passwordHash, sinceRevision: revision });
      return true;
    }
    case 'userGrantRole': {
      const { user: name, role } = change.userGrantRole;
      const user = existingUser(table, name);
      if (role !== rootName) existingRole(table, role);
      if (user.roles.includes(role)) return false;
      table.setUser(name, { ...user, roles: [...user.roles, role].sort() });
      return true;
    }
    case 'userRevokeRole': {
      const { name, role } = change.userRevokeRole;
      if (table.isEnabled && name === rootName && role === rootName) {
        throw new StoreError('invalid-auth-change');
      }
      const user = existingUser(table, name);
      if (!user.roles.includes(role)) throw new StoreError('role-not-granted');
      table.setUser(name, without(user, role));
      return true;
    }
  }
}

function changeRole(table: AuthTable, change: RoleChange): void {
  switch (change.$case) {
    case 'roleAdd': {
      const { name } = change.roleAdd;
      if (name === '') throw new StoreError('role-name-empty');
      if (table.roles.has(name)) throw new StoreError('role-exists');
      table.setRole(name, []);
      return;
    }
    case 'roleDelete': {
      const { role } = change.roleDelete;
      if (table.isEnabled && role === rootName) throw new StoreError('invalid-auth-change');
      existingRole(table, role);
      for (const [name, user] of table.users) {
        if (user.roles.includes(role)) table.setUser(name, without(user, role));
      }
      table.removeRole(role);
      return;
    }
    case 'roleGrantPermission': {
      const { name, perm } = change.roleGrantPermission;
      if (perm === undefined) throw new StoreError('permission-not-given');
      if (!isValidPermission(perm)) throw new StoreError('invalid-auth-change');
      const others = existingRole(table, name).filter((existing) => !hasRange(existing, perm));
      table.setRole(name, [...others, perm].sort(byRange));
      return;
    }
    case 'roleRevokePermission': {
      const { role, ...range } = change.roleRevokePermission;
      const permissions = existingRole(table, role);
      const others = permissions.filter((existing) => !hasRange(existing, range));
      if (others.length === permissions.length) throw new StoreError('permission-not-granted');
      table.setRole(role, others);
      return;
    }
  }
}

/** Throws `root-user-missing` or `root-role-missing`. */
function requireRoot({ users }: AuthTable): void {
  const root = users.get(rootName);
  if (root === undefined) throw new StoreError('root-user-missing');
  if (!root.roles.includes(rootName)) throw new StoreError('root-role-missing');
}

function addUser(table: AuthTable, request: AuthUserAddRequest, sinceRevision: number): void {
  const { name, hashedPassword: passwordHash } = request;
  if (name === '') throw new StoreError('user-name-empty');
  if (table.users.has(name)) throw new StoreError('user-exists');
  table.setUser(name, { passwordHash, roles: [], sinceRevision });
}

function existingUser({ users }: AuthTable, name: string): User {
  const user = users.get(name);
  if (user === undefined) throw new StoreError('user-not-found');
  return user;
}

function existingRole({ roles }: AuthTable, name: string): Permissions {
  const permissions = roles.get(name);
  if (permissions === undefined) throw new StoreError('role-not-found');
  return permissions;
}

function without(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((each) => each !== role) };
}

type Range = Pick<auth.Permission, 'key' | 'rangeEnd'>;

function hasRange(permission: Range, { key, rangeEnd }: Range): boolean {
  return toKey(permission.key) === toKey(key) && toKey(permission.rangeEnd) === toKey(rangeEnd);
}

function byRange(a: Range, b: Range): number {
  return Buffer.compare(a.key, b.key) || Buffer.compare(a.rangeEnd, b.rangeEnd);
}
