import {
  auth,
  type AuthChange,
  AuthRoleAddRequest,
  AuthUserAddRequest,
  type Author,
} from '@quorate/protocol';
import fc from 'fast-check';
import type { CommandBody } from '../commands/command.ts';
import { type HistoryCommand, key, rangeEnd, sessionCommand } from './arbitraries.ts';

type Change = NonNullable<AuthChange['change']>;

/** Few names, so that changes often concern the same ones. */
const userName = fc.constantFrom('root', 'ada', 'ada', 'bob', 'bob', 'nobody');
const roleName = fc.constantFrom('reader', 'reader', 'writer', 'writer', 'root', 'none');

/** The revision decides whether the user has to log in again. */
export const author: fc.Arbitrary<Author> = fc.record({
  user: userName,
  revision: fc.constantFrom(1, 7, 12, 1000, 1000, 1000),
});

const permission: fc.Arbitrary<auth.Permission> = fc.record({
  permType: fc.constantFrom(...Object.values(auth.Permission_Type)),
  key,
  rangeEnd,
});

const change: fc.Arbitrary<Change> = fc.oneof(
  fc.constantFrom<Change>({ $case: 'enable', enable: {} }, { $case: 'disable', disable: {} }),
  userName.map((name) => addUser(name)),
  userName.map((name) => ({ $case: 'userDelete', userDelete: { name } }) as const),
  userName.map(
    (name) =>
      ({
        $case: 'userChangePassword',
        userChangePassword: { name, password: '', hashedPassword: 'other' },
      }) as const,
  ),
  fc.record({ user: userName, role: roleName }).map(({ user, role }) => grantRole(user, role)),
  fc
    .record({ name: userName, role: roleName })
    .map((userRevokeRole) => ({ $case: 'userRevokeRole', userRevokeRole }) as const),
  roleName.map((name) => addRole(name)),
  roleName.map((role) => ({ $case: 'roleDelete', roleDelete: { role } }) as const),
  {
    weight: 4,
    arbitrary: fc
      .record({ name: roleName, perm: fc.option(permission, { nil: undefined, freq: 20 }) })
      .map((roleGrantPermission) => ({ $case: 'roleGrantPermission', roleGrantPermission }) as const),
  },
  fc
    .record({ role: roleName, key, rangeEnd })
    .map((roleRevokePermission) => ({ $case: 'roleRevokePermission', roleRevokePermission }) as const),
);

/** Any command of any user, and many changes of users, roles and permissions. */
export const authoredCommand: fc.Arbitrary<HistoryCommand> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc
      .record({ command: sessionCommand, author: fc.option(author, { nil: undefined, freq: 12 }) })
      .map(({ command, author }) => ({ ...command, body: inName(command.body, author), author })),
  },
  {
    weight: 2,
    arbitrary: fc
      .record({
        change,
        author: fc.constantFrom({ user: 'root', revision: 1000 }, { user: 'ada', revision: 1000 }),
      })
      .map(({ change, author }) => ({ body: bodyOf(change), session: undefined, author })),
  },
);

/** Creates users and roles, and enables authentication. */
export const authenticationEnabled: readonly HistoryCommand[] = [
  addUser('root'),
  addUser('ada'),
  addUser('bob'),
  addRole('reader'),
  addRole('writer'),
  grantRole('root', 'root'),
  grantRole('ada', 'reader'),
  grantRole('ada', 'writer'),
  grantRole('bob', 'reader'),
  { $case: 'enable', enable: {} } as const,
].map((change) => ({ body: bodyOf(change), session: undefined }));

/** The writes of a batch have authors of their own. */
function inName(body: CommandBody, author: Author | undefined): CommandBody {
  if (body.$case !== 'writeBatch') return body;
  const writes = body.writeBatch.writes.map((write) => ({ ...write, author }));
  return { $case: 'writeBatch', writeBatch: { ...body.writeBatch, writes } };
}

function bodyOf(change: Change): CommandBody {
  return { $case: 'authChange', authChange: { change } };
}

function addUser(name: string): Change {
  return { $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name, hashedPassword: 'hash' }) };
}

function addRole(name: string): Change {
  return { $case: 'roleAdd', roleAdd: AuthRoleAddRequest.create({ name }) };
}

function grantRole(user: string, role: string): Change {
  return { $case: 'userGrantRole', userGrantRole: { user, role } };
}
