import type { Command } from 'commander';
import { readText } from '../byte-source.ts';
import { usageError } from '../cli-error.ts';
import { type ConnectionOptions, withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { shown } from '../format/cells.ts';
import { formatTable } from '../format/table.ts';
import { askPassword, passwordHint, readPassword } from '../connection/password.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { addAccessChange, addNameList } from './access-change.ts';
import { type EscapeOptions, toName, withEscapes } from './key-range.ts';

type PasswordOptions = ConnectionOptions & EscapeOptions & { readonly newPasswordFile?: string };

const passwordSources =
  'The new password is asked for at a terminal. Otherwise it is the first line of standard input, or comes from a file.';

/** `quorate user` */
export function addUser(program: Command, cli: Invocation): void {
  const user = program
    .command('user')
    .summary('manage users')
    .description('Manages the users of the cluster. Their roles say what they may do: see "quorate role".');
  addAdd(user, cli);
  addPasswd(user, cli);
  addAccessChange(user, cli, {
    usage: 'delete <name>',
    summary: 'delete a user',
    apply: (client, [name = ''], call) => client.users.remove(name, call),
    done: ([name]) => `${name} is deleted`,
  });
  addNameList(user, cli, 'users');
  addGet(user, cli);
  addAccessChange(user, cli, {
    usage: 'grant-role <name> <role>',
    summary: 'grant a role to a user',
    apply: (client, [name = '', role = ''], call) => client.users.grantRole(name, role, call),
    done: ([name, role]) => `${name} has the role ${role}`,
  });
  addAccessChange(user, cli, {
    usage: 'revoke-role <name> <role>',
    summary: 'revoke a role from a user',
    apply: (client, [name = '', role = ''], call) => client.users.revokeRole(name, role, call),
    done: ([name, role]) => `${name} no longer has the role ${role}`,
  });
}

function addAdd(user: Command, cli: Invocation): void {
  const command = user
    .command('add')
    .summary('add a user')
    .description(`Adds a user, who has no permissions until granted a role. ${passwordSources}`)
    .argument('<name>', 'the name of the user; one with a colon needs --new-password-file or --no-password')
    .option('--no-password', 'let the user log in only by a certificate for this name')
    .option('--new-password-file <file>', 'the file with the password of the new user');
  withConnection(withEscapes(command)).action(
    async (text: string, options: PasswordOptions & { readonly password: boolean }) => {
      const name = toName(text, options);
      const hasFile = options.newPasswordFile !== undefined;
      if (hasFile && !options.password)
        throw usageError('--new-password-file cannot be combined with --no-password');
      // The argument may be etcdctl's NAME:PASSWORD, so the error must not print it.
      if (name.includes(':') && options.password && !hasFile) {
        throw usageError(
          'a name with a colon needs --new-password-file FILE or --no-password',
          'In place of NAME:PASSWORD, give only NAME, and write the password to standard input.',
        );
      }
      const password = options.password ? await newPassword(name, options, cli.context) : null;
      const rest = password === null ? {} : { password };
      await cli.request(options, (client, call) => client.users.add(name, { ...call, ...rest }));
      await cli.write(`${shown(name)} is added\n`);
    },
  );
}

function addPasswd(user: Command, cli: Invocation): void {
  const command = user
    .command('passwd')
    .summary('change the password of a user')
    .description(`Changes the password of a user, who then has to log in again. ${passwordSources}`)
    .argument('<name>', 'the name of the user')
    .option('--new-password-file <file>', 'the file with the new password');
  withConnection(withEscapes(command)).action(async (text: string, options: PasswordOptions) => {
    const name = toName(text, options);
    const password = await newPassword(name, options, cli.context);
    await cli.request(options, (client, call) => client.users.changePassword(name, password, call));
    await cli.write(`${shown(name)} has a new password\n`);
  });
}

function addGet(user: Command, cli: Invocation): void {
  const command = user
    .command('get')
    .summary('list the roles of a user')
    .description('Lists the roles of a user. Everybody may ask for their own.')
    .argument('<name>', 'the name of the user')
    .option('--json', 'print JSON');
  withConnection(withEscapes(command)).action(
    async (text: string, options: RequestOptions & EscapeOptions) => {
      const name = toName(text, options);
      const roles = await cli.request(options, (client, call) => client.users.roles(name, call));
      const rows = roles.map((role) => [shown(role)]);
      await cli.print(options, { name, roles }, formatTable(['ROLE'], rows));
    },
  );
}

/** A password that is to be set. At a terminal it must be typed twice, because nobody sees it. */
async function newPassword(name: string, options: PasswordOptions, context: Context): Promise<string> {
  const { newPasswordFile } = options;
  if (newPasswordFile !== undefined) return readPassword(newPasswordFile, context);
  if (context.ask !== undefined || context.scriptLine !== undefined) {
    throw usageError('the shell cannot ask for a new password', 'Give --new-password-file FILE.');
  }
  if (context.stdin.isTTY === true) {
    return askPassword([`New password of ${shown(name)}: `, 'Type it again: '], context);
  }
  const [line = ''] = (await readText('-', context, passwordHint)).split('\n', 1);
  if (line !== '') return line;
  throw usageError('no new password given', 'Write it to standard input, or give --new-password-file FILE.');
}
