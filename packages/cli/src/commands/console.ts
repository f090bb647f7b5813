import { once } from 'node:events';
import { resolve } from 'node:path';
import { codeOf } from '@quorate/protocol/realms';
import type { Command } from 'commander';
import { readFromMember } from '@quorate/embedded/socket-requests';
import { CliError, messageOf, usageError } from '../cli-error.ts';
import { dataDirHelp } from '../connection/connection.ts';
import { describeHost } from '../connection/directory-host.ts';
import { ConsoleProxy } from '../console/console-proxy.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation, JsonOption } from '../invocation.ts';

type ConsoleOptions = JsonOption & {
  readonly dataDir?: string;
  readonly port?: string;
  readonly timeout?: string;
};

const probeTimeoutMs = 10_000;

const description = `Serves the console of a running shared store on a loopback port, until Ctrl-C.

The command prints an address with a random token. Whoever has that address can do what the owner of the directory can, so keep it to yourself. If the store requires a login, the console asks for it. To reach the console from another machine, choose a port with --port, and forward it with "ssh -L PORT:127.0.0.1:PORT". A server has its console at its client URL, and does not need this command.`;

/** `quorate console` */
export function addConsole(program: Command, cli: Invocation): void {
  program
    .command('console')
    .summary('open the console of a shared store')
    .description(description)
    .option('--data-dir <dir>', dataDirHelp)
    .option('--port <number>', 'listen at this port of 127.0.0.1 (default: a free one)')
    .option('--timeout <duration>', 'give up if no host answers within this time (default: 5s)')
    .option('--json', 'print JSON')
    .action(async (options: ConsoleOptions) => serveConsole(options, cli));
}

async function serveConsole(options: ConsoleOptions, cli: Invocation): Promise<void> {
  const { dataDir: given = '', port = '0' } = options;
  if (given === '')
    throw usageError(
      '--data-dir is required',
      'Give the dataDir of your program. A server has its console at /console/ of its client URL.',
    );
  if (!/^\d+$/.test(port) || Number(port) > 65_535)
    throw usageError(`--port must be a number up to 65535, not "${port}"`);
  const dataDir = resolve(cli.context.directory, given);
  const { pid } = await describeHost(dataDir, options.timeout, cli.context.signal);
  // If the host ends just now, the page will say what is wrong.
  const [probe] = await Promise.allSettled([
    readFromMember(dataDir, '/console/member.json', AbortSignal.timeout(probeTimeoutMs)),
  ]);
  if (probe.status === 'fulfilled' && probe.value.status === 404)
    throw new CliError(`the host, process ${pid}, has turned the console off`, {
      hint: "Remove settings['console'] from its options.",
    });
  using interruption = new Interruption(cli.context);
  await using proxy = await ConsoleProxy.open(dataDir, Number(port)).catch((cause: unknown) => {
    const reason = codeOf(cause) === 'EADDRINUSE' ? 'it is in use' : messageOf(cause);
    throw new CliError(`cannot listen at port ${port}: ${reason}`, {
      cause,
      hint: 'Choose another --port, or leave it out.',
    });
  });
  const { url } = proxy;
  await cli.print(
    options,
    { url },
    `The console of ${dataDir} is at\n\n  ${url}\n\nKeep this address to yourself. Press Ctrl-C to stop.\n`,
  );
  if (!interruption.signal.aborted) await once(interruption.signal, 'abort');
}
