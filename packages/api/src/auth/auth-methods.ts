import { randomBytes as secureBytes } from 'node:crypto';
import { type Permissions, StoreError, thisMember } from '@quorate/kv';
import {
  auth as authMessages,
  type AuthChange,
  type AuthenticateRequest,
  authService,
  type AuthUserChangePasswordRequest,
  type ResponseHeader,
} from '@quorate/protocol';
import type { Authentication } from './authentication.ts';
import { AuthenticationError } from '../errors/authentication-error.ts';
import { type HandledMethod, unary } from '../method.ts';
import type { CallContext } from '../calls/call-context.ts';
import { authFailure } from '../errors/error-table.ts';
import { execute } from '../execute.ts';
import { headerAt, type Member } from '../member.ts';

const tokenKeyBytes = 32;

const { methods } = authService;

/** What the role `root` permits, whatever was granted to it, as etcd spells it. */
const rootPermissions: Permissions = [
  { permType: authMessages.Permission_Type.READWRITE, key: new Uint8Array(0), rangeEnd: new Uint8Array(1) },
];

/** etcd's Auth service: users, their roles, what roles may do, and how users log in. */
export function authMethods(member: Member, authentication: Authentication): readonly HandledMethod[] {
  const { auth } = member.store;
  const header = (): ResponseHeader => headerAt(member, member.store.revision);
  const change: MakeChange = async (change, context) => {
    await execute(member, { $case: 'authChange', authChange: { change } }, context);
    return { header: header() };
  };
  return [
    ...userMethods(member, authentication, change),
    ...roleMethods(member, change),
    unary(methods.authStatus, async () => ({
      header: header(),
      enabled: auth.isEnabled,
      authRevision: auth.revision,
    })),
    unary(methods.authenticate, async (request, context) => ({
      header: header(),
      token: await logIn(member, authentication, request, context),
    })),
    unary(methods.authEnable, async (enable, context) => change({ $case: 'enable', enable }, context)),
    unary(methods.authDisable, async (disable, context) => change({ $case: 'disable', disable }, context)),
  ];
}

/** Changes users, roles or permissions through the log. */
type MakeChange = (
  change: NonNullable<AuthChange['change']>,
  context: CallContext,
) => Promise<{ readonly header: ResponseHeader }>;

function userMethods(
  member: Member,
  authentication: Authentication,
  change: MakeChange,
): readonly HandledMethod[] {
  const { auth } = member.store;
  return [
    unary(methods.userAdd, async (request, context) => {
      const hashedPassword =
        request.options?.noPassword === true ? '' : await hashOf(authentication, request);
      return change({ $case: 'userAdd', userAdd: { ...request, password: '', hashedPassword } }, context);
    }),
    unary(methods.userChangePassword, async (request, context) => {
      const hashedPassword = await hashOf(authentication, request);
      const userChangePassword = { name: request.name, password: '', hashedPassword };
      return change({ $case: 'userChangePassword', userChangePassword }, context);
    }),
    unary(methods.userDelete, async (userDelete, context) =>
      change({ $case: 'userDelete', userDelete }, context),
    ),
    unary(methods.userGrantRole, async (userGrantRole, context) =>
      change({ $case: 'userGrantRole', userGrantRole }, context),
    ),
    unary(methods.userRevokeRole, async (userRevokeRole, context) =>
      change({ $case: 'userRevokeRole', userRevokeRole }, context),
    ),
    unary(methods.userGet, async ({ name }, context) => {
      await member.linearize(context);
      if (context.author?.user !== name) auth.requireRoot(context.author);
      return { header: headerAt(member, member.store.revision), roles: [...rolesOf(member, name)] };
    }),
    unary(methods.userList, async (_request, context) => {
      await member.linearize(context);
      return { header: headerAt(member, member.store.revision), users: [...auth.users.keys()].sort() };
    }),
  ];
}

function roleMethods(member: Member, change: MakeChange): readonly HandledMethod[] {
  const { auth } = member.store;
  return [
    unary(methods.roleAdd, async (roleAdd, context) => change({ $case: 'roleAdd', roleAdd }, context)),
    unary(methods.roleDelete, async (roleDelete, context) =>
      change({ $case: 'roleDelete', roleDelete }, context),
    ),
    unary(methods.roleGrantPermission, async (roleGrantPermission, context) =>
      change({ $case: 'roleGrantPermission', roleGrantPermission }, context),
    ),
    unary(methods.roleRevokePermission, async (roleRevokePermission, context) =>
      change({ $case: 'roleRevokePermission', roleRevokePermission }, context),
    ),
    unary(methods.roleGet, async ({ role }, context) => {
      await member.linearize(context);
      const isOwn = context.author !== undefined && rolesOf(member, context.author.user).includes(role);
      if (!isOwn) auth.requireRoot(context.author);
      return { header: headerAt(member, member.store.revision), perm: [...permissionsOf(member, role)] };
    }),
    unary(methods.roleList, async (_request, context) => {
      await member.linearize(context);
      return { header: headerAt(member, member.store.revision), roles: [...auth.roles.keys()].sort() };
    }),
  ];
}

/** Returns a token for a user with the right password. Nothing of the password stays in memory. */
async function logIn(
  member: Member,
  { passwords, attempts, tokens, randomBytes = secureBytes }: Authentication,
  { name, password }: AuthenticateRequest,
  context: CallContext,
): Promise<string> {
  const { auth } = member.store;
  await member.linearize(context);
  if (!auth.isEnabled) throw authFailure('authentication-disabled');
  const attempt = { user: name, address: context.connection.remoteAddress };
  attempts.check(attempt);
  const { revision } = auth;
  // A user without a password has an empty hash.
  const hash = auth.users.get(name)?.passwordHash || null;
  if (!(await passwords.verify({ user: name, password, hash }))) {
    attempts.addFailure(attempt);
    throw authFailure('authentication-failed');
  }
  attempts.addSuccess(attempt);
  if (auth.tokenKey === null) {
    const change = { $case: 'tokenKey', tokenKey: randomBytes(tokenKeyBytes) } as const;
    const call = { deadlineMs: context.deadlineMs, signal: context.signal, author: thisMember };
    await execute(member, { $case: 'authChange', authChange: { change } }, call);
  }
  // The revision is that of the password. If the user has got another one meanwhile, the token is of no use.
  return tokens.issue({ user: name, revision });
}

/**
 * The hash to store. An empty password leaves the user without one, so only a certificate identifies that user. etcd
 * would let every client log in with it (CVE-2020-15115).
 */
async function hashOf(
  { passwords }: Authentication,
  { password, hashedPassword }: AuthUserChangePasswordRequest,
): Promise<string> {
  if (password !== '') return passwords.hash(password);
  if (hashedPassword === '') return '';
  throw new AuthenticationError(
    'empty-password',
    'the request has a hash but no password; send the password, because members make their own hashes',
  );
}

function rolesOf({ store }: Member, user: string): readonly string[] {
  const found = store.auth.users.get(user);
  if (found === undefined) throw new StoreError('user-not-found');
  return found.roles;
}

function permissionsOf({ store }: Member, role: string): Permissions {
  const permissions = store.auth.roles.get(role);
  if (permissions === undefined) throw new StoreError('role-not-found');
  return role === 'root' ? rootPermissions : permissions;
}
