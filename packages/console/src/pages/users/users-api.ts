import type { Api } from '../../api/api.ts';
import { method } from '../../api/method.ts';
import { authStatus, type Permission, roleGet, userGet } from '../../api/permissions.ts';

export type User = { readonly name: string; readonly roles: readonly string[] };
export type Role = { readonly name: string; readonly permissions: readonly Permission[] };
export type Directory = {
  readonly isEnabled: boolean;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
  /** Whether there are more than `listedMax` users or roles. */
  readonly isCut: boolean;
};

type Login = { readonly name: string; readonly password: string };

export const userAdd = method<Login, object>('auth/user/add');
export const userChangePassword = method<Login, object>('auth/user/changepw');
export const userDelete = method<{ readonly name: string }, object>('auth/user/delete');
export const userGrant = method<{ readonly user: string; readonly role: string }, object>('auth/user/grant');
export const userRevoke = method<{ readonly name: string; readonly role: string }, object>(
  'auth/user/revoke',
);
export const roleAdd = method<{ readonly name: string }, object>('auth/role/add');
export const roleDelete = method<{ readonly role: string }, object>('auth/role/delete');
export const roleGrant = method<{ readonly name: string; readonly perm: Permission }, object>(
  'auth/role/grant',
);
export const roleRevoke = method<{ readonly role: string } & Omit<Permission, 'permType'>, object>(
  'auth/role/revoke',
);
const userList = method<object, { readonly users?: readonly string[] }>('auth/user/list');
const roleList = method<object, { readonly roles?: readonly string[] }>('auth/role/list');

/** Each one takes a request. */
export const listedMax = 200;

export async function readDirectory(api: Api, signal?: AbortSignal): Promise<Directory> {
  const { users = [] } = await api.call(userList, {}, signal);
  const { roles = [] } = await api.call(roleList, {}, signal);
  const { enabled = false } = await api.call(authStatus, {}, signal);
  const readUser = async (name: string): Promise<User> => ({
    name,
    roles: (await api.call(userGet, { name }, signal)).roles ?? [],
  });
  const readRole = async (name: string): Promise<Role> => ({
    name,
    permissions: (await api.call(roleGet, { role: name }, signal)).perm ?? [],
  });
  return {
    isEnabled: enabled,
    users: await Promise.all(users.slice(0, listedMax).map(readUser)),
    roles: await Promise.all(roles.slice(0, listedMax).map(readRole)),
    isCut: Math.max(users.length, roles.length) > listedMax,
  };
}

/** A grant replaces the role's permission on the same keys, so it must include the access that the role has there. */
export function widened(wanted: Permission, role: string, { roles }: Directory): Permission {
  const held = roles
    .find(({ name }) => name === role)
    ?.permissions.find(
      ({ key, range_end = '' }) => key === wanted.key && range_end === (wanted.range_end ?? ''),
    );
  const isSame = held === undefined || (held.permType ?? 'READ') === wanted.permType;
  return isSame ? wanted : { ...wanted, permType: 'READWRITE' };
}
