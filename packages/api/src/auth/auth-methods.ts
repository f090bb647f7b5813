import { randomBytes as secureBytes } from 'node:crypto';
import { bcryptCostOf, type Permissions, StoreError, thisMember } from '@quorate/kv';
import {
  auth as authMessages,
  type AuthChange,
  type AuthenticateRequest,
  authService,
  type AuthUserChangePasswordRequest,
  bcryptCostMax,
  type MethodDescription,
  type ResponseHeader,
} from '@quorate/protocol';
import type { Authentication } from './authentication.ts';
import { decoyCost } from './decoy-cost.ts';
import { refuseLockOut } from './lock-out.ts';
import { attemptAt } from './login-attempts.ts';
import { isCheckable } from './password-hash.ts';
import { ApiError } from '../errors/api-error.ts';
import { AuthenticationError } from '../errors/authentication-error.ts';
import { unary, type MemberParts, type Method } from '../method.ts';
import { administers, anybody, user } from '../rules.ts';
import type { CallContext } from '../calls/call-context.ts';
import { tryToCatchUp } from '../catch-up.ts';
import type { ConnectedClients } from '../clients/connected-clients.ts';
import { authFailure } from '../errors/error-table.ts';
import { execute } from '../execute.ts';
import { currentHeader, type Member } from '../member.ts';

type AuthParts = MemberParts & {
  readonly authentication: Authentication;
  readonly clients?: ConnectedClients | undefined;
  readonly pipeline: { readonly access: { needsLogin(connection: CallContext['connection']): boolean } };
};
type Change = NonNullable<AuthChange['change']>;

const tokenKeyBytes = 32;
const unconfirmedRefusal =
  'quorate: the member has no leader, and the user name or password is wrong as far as it knows';

const { methods } = authService;

/** What the role `root` permits, whatever was granted to it, as etcd spells it. */
const rootPermissions: Permissions = [
  { permType: authMessages.Permission_Type.READWRITE, key: new Uint8Array(0), rangeEnd: new Uint8Array(1) },
];

/** etcd's Auth service: users, their roles, what roles may do, and how users log in. */
export const authMethods: readonly Method<AuthParts>[] = [
  unary({
    rpc: methods.authStatus,
    ...administers,
    access: anybody,
    effect: 'reads',
    unraised: 'serves',
    routes: ['/v3/auth/status'],
    handle: async ({ member }) => ({
      header: currentHeader(member),
      enabled: member.store.auth.isEnabled,
      authRevision: member.store.auth.revision,
    }),
  }),
  unary({
    rpc: methods.authenticate,
    ...administers,
    access: anybody,
    starting: 'serves-without-leader',
    metric: 'Authenticate',
    unraised: 'serves',
    routes: ['/v3/auth/authenticate'],
    handle: async (parts, request, context) => ({
      header: currentHeader(parts.member),
      token: await logIn(parts, request, context),
    }),
  }),
  change(methods.authEnable, '/v3/auth/enable', (enable) => ({ $case: 'enable', enable })),
  change(methods.authDisable, '/v3/auth/disable', (disable) => ({ $case: 'disable', disable })),
  change(methods.userAdd, '/v3/auth/user/add', async (request, authentication) => {
    const hashedPassword = request.options?.noPassword === true ? '' : await hashOf(authentication, request);
    return { $case: 'userAdd', userAdd: { ...request, password: '', hashedPassword } };
  }),
  change(methods.userChangePassword, '/v3/auth/user/changepw', async (request, authentication) => {
    const hashedPassword = await hashOf(authentication, request);
    return {
      $case: 'userChangePassword',
      userChangePassword: { name: request.name, password: '', hashedPassword },
    };
  }),
  change(methods.userDelete, '/v3/auth/user/delete', (userDelete) => ({ $case: 'userDelete', userDelete })),
  change(methods.userGrantRole, '/v3/auth/user/grant', (userGrantRole) => ({
    $case: 'userGrantRole',
    userGrantRole,
  })),
  change(methods.userRevokeRole, '/v3/auth/user/revoke', (userRevokeRole) => ({
    $case: 'userRevokeRole',
    userRevokeRole,
  })),
  // Users may look up themselves and their roles.
  unary({
    rpc: methods.userGet,
    ...administers,
    effect: 'discloses',
    access: user,
    routes: ['/v3/auth/user/get'],
    handle: async ({ member }, { name }, context) => {
      await member.linearize(context);
      if (context.author?.user !== name) member.store.auth.requireRoot(context.author);
      return { header: currentHeader(member), roles: [...rolesOf(member, name)] };
    },
  }),
  unary({
    rpc: methods.userList,
    ...administers,
    effect: 'discloses',
    routes: ['/v3/auth/user/list'],
    handle: async ({ member }, _request, context) => {
      await member.linearize(context);
      return { header: currentHeader(member), users: [...member.store.auth.users.keys()].sort() };
    },
  }),
  change(methods.roleAdd, '/v3/auth/role/add', (roleAdd) => ({ $case: 'roleAdd', roleAdd })),
  change(methods.roleDelete, '/v3/auth/role/delete', (roleDelete) => ({ $case: 'roleDelete', roleDelete })),
  change(methods.roleGrantPermission, '/v3/auth/role/grant', (roleGrantPermission) => ({
    $case: 'roleGrantPermission',
    roleGrantPermission,
  })),
  change(methods.roleRevokePermission, '/v3/auth/role/revoke', (roleRevokePermission) => ({
    $case: 'roleRevokePermission',
    roleRevokePermission,
  })),
  unary({
    rpc: methods.roleGet,
    ...administers,
    effect: 'discloses',
    access: user,
    routes: ['/v3/auth/role/get'],
    handle: async ({ member }, { role }, context) => {
      await member.linearize(context);
      const isOwn = context.author !== undefined && rolesOf(member, context.author.user).includes(role);
      if (!isOwn) member.store.auth.requireRoot(context.author);
      return { header: currentHeader(member), perm: [...permissionsOf(member, role)] };
    },
  }),
  unary({
    rpc: methods.roleList,
    ...administers,
    effect: 'discloses',
    routes: ['/v3/auth/role/list'],
    handle: async ({ member }, _request, context) => {
      await member.linearize(context);
      return { header: currentHeader(member), roles: [...member.store.auth.roles.keys()].sort() };
    },
  }),
];

/** Declares a method that changes users, roles or permissions through the log. */
function change<Request>(
  rpc: MethodDescription<Request, { header: ResponseHeader | undefined }, false, false>,
  route: string,
  toChange: (request: Request, authentication: Authentication) => Change | Promise<Change>,
): Method<AuthParts> {
  return unary({
    rpc,
    ...administers,
    routes: [route],
    handle: async ({ member, authentication, pipeline }, request, context) => {
      const authChange = { change: await toChange(request, authentication) };
      if (authChange.change.$case === 'disable' && pipeline.access.needsLogin(context.connection))
        throw authFailure('shuts-out-caller');
      if (authentication.needsPasswords === true) refuseLockOut(member, authChange.change);
      await execute(member, { $case: 'authChange', authChange }, context);
      return { header: currentHeader(member) };
    },
  });
}

/**
 * Returns a token for a user with the right password. Only a salted digest of the password stays in memory.
 *
 * Without a leader, the member checks the password against its local user table, so that operators can still examine
 * the member. The token carries that table's revision. A member that knows a newer password therefore refuses the
 * token, and so does every write and linearizable read.
 */
async function logIn(
  { member, authentication, clients }: AuthParts,
  { name, password }: AuthenticateRequest,
  context: CallContext,
): Promise<string> {
  const { passwords, attempts, tokens, randomBytes = secureBytes } = authentication;
  const { auth } = member.store;
  let isCurrent = await tryToCatchUp(member, context);
  if (!isCurrent && !auth.isEnabled) {
    await member.linearize(context);
    isCurrent = true;
  }
  if (!auth.isEnabled) throw authFailure('authentication-disabled');
  const { revision } = auth;
  const attempt = attemptAt(member, { user: name, password }, context.connection);
  const { hash } = attempt;
  const check = async (): Promise<boolean> => {
    const deadlineMs = context.clientDeadlineMs;
    const matches = await passwords.verify({
      user: name,
      password,
      hash,
      decoyCost: decoyCost(auth, name),
      deadlineMs,
    });
    // The client is not told, because it would learn that the user exists.
    if (!matches && hash !== null && !isCheckable(hash)) {
      const message = `a user cannot log in: the hash of the password is not valid, or its bcrypt cost is above ${bcryptCostMax}; set a new password`;
      member.logger.warn({ user: name }, message);
    }
    return matches;
  };
  const isRight = await attempts.verify(attempt, check).catch((error: unknown) => {
    if (error instanceof AuthenticationError && error.code === 'too-many-attempts')
      clients?.failures.add(context.connection, 'login', 'it must wait, because too many logins have failed');
    throw error;
  });
  if (!isRight) {
    // A name that no user has may be a password in the wrong field.
    const reason = auth.users.has(name)
      ? `its password for the user ${name} is wrong`
      : 'its user does not exist';
    clients?.failures.add(context.connection, 'login', reason);
    // The password may be newer than this member's state, so the client should try another member.
    throw isCurrent
      ? authFailure('authentication-failed')
      : new ApiError('unavailable', unconfirmedRefusal, 'none');
  }
  if (auth.tokenKey === null && isCurrent && !member.isIsolated) {
    const tokenKey = { $case: 'tokenKey', tokenKey: randomBytes(tokenKeyBytes) } as const;
    const call = { deadlineMs: context.deadlineMs, signal: context.signal, author: thisMember };
    await execute(member, { $case: 'authChange', authChange: { change: tokenKey } }, call);
  }
  clients?.trafficOf(context, name);
  // The revision is the one at which the password was checked. If the password has changed since, the token is useless.
  return tokens.issue({ user: name, revision });
}

/**
 * Returns the hash to store. An empty password leaves the user without a password, so only a certificate identifies
 * that user. etcd would let every client log in with the empty password (CVE-2020-15115). A request may send a hash
 * instead of the password: bcrypt's text in base64, as in etcd.
 */
async function hashOf(
  { passwords }: Authentication,
  { password, hashedPassword }: AuthUserChangePasswordRequest,
): Promise<string> {
  if (password !== '') return passwords.hash(password);
  if (hashedPassword === '') return '';
  const hash = Buffer.from(hashedPassword, 'base64').toString();
  if (bcryptCostOf(hash) !== null && isCheckable(hash)) return hash;
  throw new AuthenticationError(
    'empty-password',
    `the request has a hash but no password; send the password, or a bcrypt hash in base64 with a cost of at most ${bcryptCostMax}`,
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
