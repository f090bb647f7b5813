import type { CallOptions, QuorateClient } from '@quorate/client';
import type { Command } from 'commander';
import { type CommandParts, type ConnectionOptions, withConnection } from '../connection/connection.ts';
import { formatTable } from '../format/table.ts';
import { write, writeJson } from '../output.ts';

/** A subcommand that changes users or roles. */
export type AccessChange = {
  /** Its name and its arguments, such as `grant-role <name> <role>`. */
  readonly usage: string;
  readonly summary: string;
  readonly description?: string;
  readonly apply: (client: QuorateClient, args: readonly string[], call: CallOptions) => Promise<void>;
  /** What it prints when the change is made. */
  readonly done: (args: readonly string[]) => string;
};

/** Declares such a subcommand. */
export function addAccessChange(
  parent: Command,
  { context, clients }: CommandParts,
  { usage, summary, description, apply, done }: AccessChange,
): void {
  const command = parent.command(usage).summary(summary);
  command.description(description ?? `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`);
  withConnection(command).action(async () => {
    const { args } = command;
    const call = { signal: context.signal };
    await clients.use(command.opts<ConnectionOptions>(), context, (client) => apply(client, args, call));
    await write(context.stdout, `${done(args)}\n`);
  });
}

/** Declares the subcommand `list`, which prints names. `what` is `users` or `roles`. */
export function addNameList(
  parent: Command,
  { context, clients }: CommandParts,
  what: 'users' | 'roles',
): void {
  const command = parent
    .command('list')
    .alias('ls')
    .summary(`list the ${what}`)
    .description(`Lists the ${what} of the cluster.`)
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: ConnectionOptions & { readonly json?: boolean }) => {
    const call = { signal: context.signal };
    const names = await clients.use(options, context, (client) => client[what].list(call));
    if (options.json === true) await writeJson(context.stdout, { [what]: names });
    else
      await write(
        context.stdout,
        formatTable(
          ['NAME'],
          names.map((name) => [name]),
        ),
      );
  });
}
