import type { CallOptions, QuorateClient } from '@quorate/client';
import type { Command } from 'commander';
import { type ConnectionOptions, withConnection } from '../connection/connection.ts';
import { shown } from '../format/cells.ts';
import { formatTable } from '../format/table.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type EscapeOptions, toName, withEscapes } from './key-range.ts';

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
  cli: Invocation,
  { usage, summary, description, apply, done }: AccessChange,
): void {
  const command = parent.command(usage).summary(summary);
  command.description(description ?? `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`);
  if (command.registeredArguments.length > 0) withEscapes(command);
  withConnection(command).action(async () => {
    const options = command.opts<ConnectionOptions & EscapeOptions>();
    const names = command.args.map((argument) => toName(argument, options));
    await cli.request(options, (client, call) => apply(client, names, call));
    await cli.write(`${done(names.map(shown))}\n`);
  });
}

/** Declares the subcommand `list`, which prints names. `what` is `users` or `roles`. */
export function addNameList(parent: Command, cli: Invocation, what: 'users' | 'roles'): void {
  const command = parent
    .command('list')
    .alias('ls')
    .summary(`list the ${what}`)
    .description(`Lists the ${what} of the cluster.`)
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: RequestOptions) => {
    const names = await cli.request(options, (client, call) => client[what].list(call));
    const rows = names.map((name) => [shown(name)]);
    await cli.print(options, { [what]: names }, formatTable(['NAME'], rows));
  });
}
