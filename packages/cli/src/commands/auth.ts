import { type CallOptions, type QuorateClient, QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { CliError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { addAccessChange } from './access-change.ts';

const enableDescription = `Enables authentication. Users must then log in, and their roles decide what they may read and write.

The superuser root must exist: add it with "quorate user add root". The command gives that user the role root, if it is missing.`;

/** `quorate auth` */
export function addAuth(program: Command, cli: Invocation): void {
  const auth = program
    .command('auth')
    .summary('enable or disable authentication')
    .description('Enables or disables authentication.');
  addAccessChange(auth, cli, {
    usage: 'enable',
    summary: 'enable authentication',
    description: enableDescription,
    apply: (client, _args, call) => enableLogins(client, call),
    done: () => 'users must log in now',
  });
  addAccessChange(auth, cli, {
    usage: 'disable',
    summary: 'disable authentication',
    description: 'Disables authentication, which gives every client full access. Users and roles are kept.',
    apply: (client, _args, call) => client.authentication.disable(call),
    done: () => 'everybody may do everything now',
  });
  addStatus(auth, cli);
}

function addStatus(auth: Command, cli: Invocation): void {
  const command = auth
    .command('status')
    .summary('show whether authentication is enabled')
    .description('Shows whether authentication is enabled. This needs no login.')
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: RequestOptions) => {
    const { isEnabled, revision } = await cli.request(options, (client, call) =>
      client.authentication.status(call),
    );
    const text = isEnabled ? 'users must log in\n' : 'everybody may do everything\n';
    await cli.print(options, { enabled: isEnabled, revision }, text);
  });
}

async function enableLogins(client: QuorateClient, call: CallOptions): Promise<void> {
  try {
    await client.authentication.enable(call);
  } catch (error) {
    if (!hasCode(error, 'root-required')) throw error;
    await grantRoot(client, call);
    await client.authentication.enable(call);
  }
}

async function grantRoot(client: QuorateClient, call: CallOptions): Promise<void> {
  try {
    await client.users.grantRole('root', 'root', call);
  } catch (error) {
    if (!hasCode(error, 'user-not-found')) throw error;
    throw new CliError('there is no user root yet', {
      hint: 'Add that user first: "quorate user add root".',
      cause: error,
    });
  }
}

function hasCode(error: unknown, code: QuorateError['code']): boolean {
  return error instanceof QuorateError && error.code === code;
}
