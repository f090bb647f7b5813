import { type QuorateClient, QuorateError, type QuorateErrorCode } from '@quorate/client';
import type { RandomStream } from '@quorate/raft/testing';
import { rootLogin } from '../cluster/logins.ts';
import type { AccessPlan } from '../plan/plan.ts';
import { accessKeys, type AccessRecords, allAccessKeys, loginOf, otherPassword } from './access-record.ts';
import { outcomeOf, type Program } from './programs.ts';

type Change = (client: QuorateClient) => Promise<void>;

/** The refusals of a change that an earlier attempt has made, or that such an attempt has made pointless. */
const needless: ReadonlySet<QuorateErrorCode> = new Set([
  'user-exists',
  'user-not-found',
  'role-exists',
  'role-not-granted',
  'permission-not-granted',
] as const);

const toggleLogins: readonly Change[] = [
  async (client) => client.authentication.disable(),
  async (client) => client.authentication.enable(),
];

/**
 * Creates users, requires logins, and then takes permissions, roles and users away and gives them back. It retries each
 * change until it is made. Never resolves.
 */
export async function changePermissions(
  { client, process, random }: Program,
  plan: AccessPlan,
  records: AccessRecords,
  hasPlainUser: boolean,
): Promise<void> {
  const make = async (changes: readonly Change[], pauseMeanMs: number): Promise<void> => {
    for (const change of changes) {
      await process.sleep(random.exponential(pauseMeanMs));
      for (;;) {
        const outcome = await outcomeOf(change(client));
        if (!(outcome instanceof QuorateError) || needless.has(outcome.code)) break;
        await process.sleep(50);
      }
      records.changes += 1;
    }
  };
  // The user of plain HTTP comes after the others.
  const users = plan.users + (hasPlainUser ? 1 : 0);
  await make(firstChanges(users), 0);
  while (plan.onlyTogglesLogins === true) await make(toggleLogins, plan.changeMeanMs);
  for (;;) {
    const isForPlainUser = hasPlainUser && random.chance(0.25);
    await make(isForPlainUser ? passwordChanges(plan.users) : drawChanges(random, users), plan.changeMeanMs);
  }
}

function passwordChanges(number: number): readonly Change[] {
  const { name, password } = loginOf(number);
  return [otherPassword, password].map(
    (next) =>
      async ({ users }) =>
        users.changePassword(name, next),
  );
}

function firstChanges(users: number): readonly Change[] {
  const ofUsers = Array.from({ length: users }, (_, number): readonly Change[] => [
    async ({ roles }) => roles.add(roleOf(number)),
    grantAll(roleOf(number)),
    ...newUser(loginOf(number), roleOf(number)),
  ]);
  return [...newUser(rootLogin, 'root'), ...ofUsers.flat(), async (client) => client.authentication.enable()];
}

/** Draws a change that takes something away from a user, and the changes that give it back. */
function drawChanges(random: RandomStream, users: number): readonly Change[] {
  const number = random.integer(users);
  const { name, password } = loginOf(number);
  const [role, otherRole] = [roleOf(number), roleOf(random.integer(users))];
  const access = random.pick(['read', 'write'] as const);
  const one = { key: random.pick(accessKeys) };
  const revokeAll: Change = async ({ roles }) => roles.revokePermission(role, allAccessKeys);
  const restrict: Change = async ({ roles }) => roles.grantPermission(role, access, allAccessKeys);
  return random.pick<readonly Change[]>([
    [revokeAll, grantAll(role)],
    [restrict, grantAll(role)],
    [restrict, grantAll(role)],
    [
      async ({ roles }) => roles.grantPermission(role, random.pick([access, 'readwrite']), one),
      revokeAll,
      async ({ roles }) => roles.revokePermission(role, one),
      grantAll(role),
    ],
    [
      async ({ users }) => users.revokeRole(name, role),
      async ({ users }) => users.grantRole(name, otherRole),
      async ({ users }) => users.grantRole(name, role),
    ],
    [async ({ users }) => users.remove(name), ...newUser({ name, password }, role)],
    // The same password ends the logins, too.
    [async ({ users }) => users.changePassword(name, password)],
    toggleLogins,
  ]);
}

function newUser({ name, password }: { name: string; password: string }, role: string): readonly Change[] {
  return [
    async ({ users }) => users.add(name, { password }),
    async ({ users }) => users.grantRole(name, role),
  ];
}

function grantAll(role: string): Change {
  return async ({ roles }) => roles.grantPermission(role, 'readwrite', allAccessKeys);
}

function roleOf(number: number): string {
  return `role-${number}`;
}
