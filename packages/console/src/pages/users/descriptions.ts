import { type Permission, spanOf } from '../../api/permissions.ts';
import { shownName } from '../../components/shown-name.ts';
import { shownKey } from '../data/store/key.ts';
import { prefixOf } from '../data/store/key-range.ts';
import type { Directory } from './users-api.ts';

export const accessNames = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' } as const;

/** A sentence with all that a change of this user depends on. */
export function describeUser({ users }: Directory, name: string): string {
  const roles = users.find((user) => user.name === name)?.roles.map(shownName);
  const state = roles === undefined ? 'no longer exists' : `has these roles: ${roles.join(', ') || 'none'}`;
  return `The user ${shownName(name)} ${state}.`;
}

/** A sentence with all that a change of this role depends on. */
export function describeRole(directory: Directory, name: string): string {
  if (name === 'root') return 'The role root permits everything.';
  const role = directory.roles.find((each) => each.name === name);
  if (role === undefined) return `The role ${shownName(name)} no longer exists.`;
  const permitted = role.permissions.map(describePermission).join(', ') || 'nothing';
  return `The role ${shownName(name)} permits: ${permitted}. Its users: ${holdersOf(directory, name) || 'none'}.`;
}

/** The names of the users who have a role. */
export function holdersOf({ users }: Directory, role: string): string {
  return users.flatMap(({ name, roles }) => (roles.includes(role) ? [shownName(name)] : [])).join(', ');
}

export function describePermission(permission: Permission): string {
  const access = accessNames[permission.permType ?? 'READ'];
  const { start, end } = spanOf(permission);
  const prefix = prefixOf({ start, end });
  if (end === `${start}\0`) return `${access} the key ${shownKey(start)}`;
  if (prefix !== null) return `${access} ${prefix === '' ? 'all keys' : `the prefix ${shownKey(prefix)}`}`;
  return `${access} the keys from ${shownKey(start)}${end === null ? '' : ` to before ${shownKey(end)}`}`;
}
