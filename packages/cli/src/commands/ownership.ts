import { once } from 'node:events';
import { hostname } from 'node:os';
import type { Bytes, Leadership, Lock, QuorateClient, QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { fatalSignals } from '../child/fatal-signals.ts';
import {
  type Grace,
  type GraceOption,
  graceOf,
  runChild,
  tellBesideChild,
  withGrace,
} from '../child-command.ts';
import { CliError, messageOf, usageError } from '../cli-error.ts';
import { refuseOptionsInCommand } from '../command-setup.ts';
import { type ConnectionOptions, withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { exitCodeOf } from '../exit-code.ts';
import { printable } from '@quorate/text/printable';
import { parseDuration, parseTtl } from '../format/units.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation } from '../invocation.ts';
import { write } from '../output.ts';
import { type EscapeOptions, toBytes, withEscapes } from './key-range.ts';
import { heldByAnother, waitForOwnership } from './ownership-wait.ts';

type OwnershipOptions = ConnectionOptions &
  EscapeOptions &
  GraceOption & {
    readonly ttl?: string;
    readonly wait?: string;
    readonly listen?: boolean;
  };

const lockDescription = `Acquires a lock, holds it while a command runs, and releases it.

While it waits, it prints who holds the lock. If it is interrupted before it has acquired the lock, the exit code is 1.

With --wait 0 it tries once. If another owner still has the lock when --wait ends, the exit code is 4.

Without COMMAND it prints the key of the lock, and holds the lock until it is interrupted. The key exists as long as the lock is held.

COMMAND gets the key in QUORATE_LOCK_KEY and the fencing token in QUORATE_LOCK_REVISION (also in ETCD_LOCK_KEY and ETCD_LOCK_REV). Its exit code becomes the exit code of quorate. Write -- before COMMAND if it has options. Without --, an option after the first word of COMMAND is refused.

The lock is released when the process of COMMAND ends, and services that it has started keep running. If the lock is lost, COMMAND and all that it has started receive SIGTERM, and SIGKILL after the time of --grace. If quorate is interrupted, only COMMAND receives SIGTERM at first. The rest is stopped when COMMAND has ended or that time is over. Without --grace, the present step of a script receives SIGTERM after 7 seconds. On Windows only COMMAND itself is killed, at once.

A lock alone cannot stop two processes from acting at the same time. The resource that COMMAND changes should check the fencing token: see docs/guides/locks.md.`;

const electDescription = `Takes part in an election, and leads until it is interrupted.

While it waits, it prints who leads. When it leads, it prints its key and its proposal. If it is interrupted before it leads, the exit code is 1.

With --listen it does not take part. It prints the key and the proposal of each leader until it is interrupted.`;

/** `quorate lock` */
export function addLock(program: Command, cli: Invocation): void {
  const { context } = cli;
  const command = program
    .command('lock')
    .summary('hold a lock while a command runs')
    .description(lockDescription)
    .argument('<name>', 'the name of the lock')
    .argument('[command...]', 'the command to run while the lock is held');
  refuseOptionsInCommand(program, command);
  withOwnership(withGrace(command)).action(
    async (nameText: string, words: string[], options: OwnershipOptions) => {
      const name = toBytes(nameText, options);
      const grace = graceOf(options);
      const holder = `process ${process.pid} on ${hostname()}`;
      await cli.request(options, async (client) => {
        using interruption = new Interruption(context, words.length > 0 ? fatalSignals() : []);
        const { signal } = interruption;
        const title = `the lock ${printable(Buffer.from(name))}`;
        const waits = options.wait === undefined || parseDuration('--wait', options.wait, 0) > 0;
        const own = async (): Promise<Lock> => {
          if (waits) return client.lock(name, { ...toWaitOptions(options), holder, signal });
          const free = await client.tryLock(name, { ...toTtlOption(options), holder, signal });
          if (free === null) throw heldByAnother(title);
          return free;
        };
        const request = { client, name, value: holder, title, waits };
        await using lock = await waitForOwnership(request, own, interruption, context);
        if (words.length > 0) await runHolding(lock, words, grace, interruption, context);
        else await hold(lock, `${printable(lock.key)}\n`, interruption, context);
      });
    },
  );
}

/** `quorate elect` */
export function addElect(program: Command, cli: Invocation): void {
  const { context } = cli;
  const command = program
    .command('elect')
    .summary('take part in an election, or watch it')
    .description(electDescription)
    .argument('<name>', 'the name of the election')
    .argument('[proposal]', 'the value that others see while this process leads')
    .option('-l, --listen', 'print each leader, without taking part');
  withOwnership(command).action(
    async (nameText: string, proposalText: string | undefined, options: OwnershipOptions) => {
      if ((proposalText === undefined) !== (options.listen === true)) {
        throw usageError('elect needs either a proposal or --listen');
      }
      const name = toBytes(nameText, options);
      const proposal = proposalText === undefined ? undefined : toBytes(proposalText, options);
      await cli.request(options, async (client) => {
        using interruption = new Interruption(context);
        if (proposal === undefined) await listen(client, name, interruption, context);
        else await lead(client, name, proposal, options, interruption, context);
      });
    },
  );
}

function withOwnership(command: Command): Command {
  return withConnection(
    withEscapes(command)
      .option('--ttl <duration>', 'how long ownership lasts if this process dies (default: 10s)')
      .option('--wait <duration>', 'give up after waiting for this time (default: wait without a limit)'),
  );
}

function toTtlOption({ ttl }: OwnershipOptions): { ttlSeconds?: number } {
  return ttl === undefined ? {} : { ttlSeconds: parseTtl('--ttl', ttl) };
}

function toWaitOptions(options: OwnershipOptions): { ttlSeconds?: number; waitMs?: number } {
  const { wait } = options;
  return {
    ...toTtlOption(options),
    ...(wait === undefined ? {} : { waitMs: parseDuration('--wait', wait) }),
  };
}

async function lead(
  client: QuorateClient,
  name: Bytes,
  proposal: Bytes,
  options: OwnershipOptions,
  interruption: Interruption,
  context: Context,
): Promise<void> {
  const { signal } = interruption;
  await using leadership = await waitForOwnership(
    {
      client,
      name,
      value: proposal,
      title: `the leadership of ${printable(Buffer.from(name))}`,
      waits: true,
    },
    async () => client.campaign(name, proposal, { ...toWaitOptions(options), signal }),
    interruption,
    context,
  );
  const announcement = `${printable(leadership.key)}\n${printable(Buffer.from(proposal))}\n`;
  await hold(leadership, announcement, interruption, context);
}

async function listen(
  client: QuorateClient,
  name: Bytes,
  { signal }: Interruption,
  { stdout }: Context,
): Promise<void> {
  try {
    for await (const { key, entry } of client.observe(name, { signal })) {
      await write(stdout, `${printable(key)}\n${printable(entry.value)}\n`);
    }
  } catch (error) {
    // The user ends `--listen` by an interrupt: that is no failure.
    if (!signal.aborted) throw error;
  }
}

/** Prints the announcement, and waits until an interrupt or until the ownership is lost. */
async function hold(
  owner: Lock | Leadership,
  announcement: string,
  { signal }: Interruption,
  context: Context,
): Promise<void> {
  const { lost } = owner;
  await write(context.stdout, announcement);
  const end = AbortSignal.any([signal, lost]);
  if (!end.aborted) await once(end, 'abort');
  if (lost.aborted) throw lost.reason;
}

/** Runs a command while the lock is held, with the key and the fencing token in its environment. */
async function runHolding(
  lock: Lock,
  words: readonly string[],
  grace: Grace,
  { signal }: Interruption,
  context: Context,
): Promise<void> {
  const key = printable(lock.key);
  const revision = `${lock.fencingToken}`;
  const variables = {
    QUORATE_LOCK_KEY: key,
    QUORATE_LOCK_REVISION: revision,
    ETCD_LOCK_KEY: key,
    ETCD_LOCK_REV: revision,
  };
  const { lost } = lock;
  lost.throwIfAborted();
  if (signal.aborted) throw new CliError('interrupted before the command was run');
  const tellLoss = (): void =>
    tellBesideChild(context, `the lock is lost, so the command is stopped: ${messageOf(lost.reason)}`);
  lost.addEventListener('abort', tellLoss);
  await runChild(words, { variables, signal, lost, grace }, context).finally(() => {
    lost.removeEventListener('abort', tellLoss);
    if (!lost.aborted) return;
    throw new CliError('', { exitCode: exitCodeOf(lost.reason as QuorateError), isReported: true });
  });
}
