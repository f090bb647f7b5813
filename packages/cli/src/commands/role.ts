import type { Access, KeyRange, Permission } from '@quorate/client';
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { type ConnectionOptions, withConnection } from '../connection/connection.ts';
import { shown } from '../format/cells.ts';
import { toBase64 } from '../format/entry-json.ts';
import { decodeStrictly, printable } from '@quorate/text/printable';
import { formatTable } from '../format/table.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { addAccessChange, addNameList } from './access-change.ts';
import {
  type EscapeOptions,
  type KeyRangeOptions,
  toBoundedRange,
  toKeyRange,
  toName,
  withEscapes,
  withKeyRange,
} from './key-range.ts';

type RangeOptions = ConnectionOptions & KeyRangeOptions;

/** `quorate role` */
export function addRole(program: Command, cli: Invocation): void {
  const role = program
    .command('role')
    .summary('manage roles and their permissions')
    .description(
      'Manages roles. A role permits access to keys, and users get it with "quorate user grant-role". The role root permits everything.',
    );
  addAccessChange(role, cli, {
    usage: 'add <role>',
    summary: 'add a role',
    description: 'Adds a role without permissions.',
    apply: (client, [name = ''], call) => client.roles.add(name, call),
    done: ([name]) => `the role ${name} is added`,
  });
  addAccessChange(role, cli, {
    usage: 'delete <role>',
    summary: 'delete a role',
    description: 'Deletes a role, and revokes it from all users.',
    apply: (client, [name = ''], call) => client.roles.remove(name, call),
    done: ([name]) => `the role ${name} is deleted`,
  });
  addNameList(role, cli, 'roles');
  addGet(role, cli);
  addGrant(role, cli);
  addRevoke(role, cli);
}

function addGet(role: Command, cli: Invocation): void {
  const command = role
    .command('get')
    .summary('list the permissions of a role')
    .description('Lists the permissions of a role. Users may ask for those of their own roles.')
    .argument('<role>', 'the name of the role')
    .option('--json', 'print JSON');
  withConnection(withEscapes(command)).action(
    async (text: string, options: RequestOptions & EscapeOptions) => {
      const name = toName(text, options);
      const permissions = await cli.request(options, (client, call) => client.roles.permissions(name, call));
      await cli.print(options, { name, permissions: permissions.map(toJson) }, toTable(permissions));
    },
  );
}

function addGrant(role: Command, cli: Invocation): void {
  const command = role
    .command('grant-permission')
    .summary('grant access to keys')
    .description('Lets a role read or write a key, or the keys of a range.')
    .argument('<role>', 'the name of the role')
    .argument('<access>', 'read, write or readwrite');
  withConnection(withKeyRange(command)).action(
    async (
      text: string,
      access: string,
      key: string | undefined,
      end: string | undefined,
      options: RangeOptions,
    ) => {
      const name = toName(text, options);
      const range = toBoundedRange(key, end, options);
      const checked = parseAccess(access);
      await cli.request(options, (client, call) => client.roles.grantPermission(name, checked, range, call));
      await cli.write(`${shown(name)} permits: ${checked} ${describe(range)}\n`);
    },
  );
}

function addRevoke(role: Command, cli: Invocation): void {
  const command = role
    .command('revoke-permission')
    .summary('revoke a permission')
    .description('Revokes a permission. Give the same keys as when it was granted: "role get" prints them.')
    .argument('<role>', 'the name of the role');
  withConnection(withKeyRange(command)).action(
    async (text: string, key: string | undefined, end: string | undefined, options: RangeOptions) => {
      const name = toName(text, options);
      const range = toKeyRange(key, end, options);
      await cli.request(options, (client, call) => client.roles.revokePermission(name, range, call));
      await cli.write(`${shown(name)} no longer permits access to ${describe(range)}\n`);
    },
  );
}

function parseAccess(text: string): Access {
  const access = text.toLowerCase();
  if (access === 'read' || access === 'write' || access === 'readwrite') return access;
  throw usageError(`the access must be read, write or readwrite, not ${JSON.stringify(text)}`);
}

function toTable(permissions: readonly Permission[]): string {
  const rows = permissions.map(({ access, range }) => [access, describe(range)]);
  return formatTable(['ACCESS', 'KEYS'], rows);
}

/** A range as the arguments of the commands that take it. */
function describe(range: KeyRange): string {
  const text = (bytes: Uint8Array | string): string => printable(Buffer.from(bytes as string));
  if ('key' in range) return text(range.key);
  if ('prefix' in range) return range.prefix.length === 0 ? '--all' : `${text(range.prefix)} --prefix`;
  return range.to === undefined ? `${text(range.from)} --from-key` : `${text(range.from)} ${text(range.to)}`;
}

/** The bounds of the range are given in base64 and as text, like keys elsewhere. */
function toJson({ access, range }: Permission): Readonly<Record<string, string | null>> {
  const bounds = Object.entries(range).flatMap(([name, value]: [string, string | Uint8Array]) => {
    const bytes = Buffer.from(value as string);
    return [
      [name, toBase64(bytes)],
      [`${name}Text`, decodeStrictly(bytes)],
    ] as const;
  });
  return { access, ...Object.fromEntries(bounds) };
}
