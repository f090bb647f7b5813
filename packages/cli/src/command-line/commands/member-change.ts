import type { ClusterMember, QuorateClient } from '@quorate/client';
import { clientUrlOf, parseMemberUrl, startArguments } from '@quorate/console/advice';
import type { Command } from 'commander';
import { CliError, usageError } from '../cli-error.ts';
import { type CommandParts, type ConnectionOptions, withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { formatId } from '../format/units.ts';
import { type LocatedMember, locateMembers } from '../connection/located-member.ts';
import { write, writeJson } from '../output.ts';

type ChangeOptions = ConnectionOptions & { readonly json?: boolean };
type AddOptions = ChangeOptions & {
  readonly peerUrl: string;
  readonly clientUrl?: string;
  readonly learner?: boolean;
  readonly voter?: boolean;
};

const addDescription = `Adds a member to the cluster, and prints the command that starts it.

The new member joins as a learner: it receives the data but has no vote. As soon as it has caught up, it becomes a voter automatically, unless --learner is given. The cluster works as before until the member is started.`;

/** `quorate member add`, `remove`, `update`, `promote` and `transfer` */
export function addMemberChanges(member: Command, parts: CommandParts): void {
  addAdd(member, parts);
  addRemove(member, parts);
  addUpdate(member, parts);
  addPromote(member, parts);
  addTransfer(member, parts);
}

function addAdd(member: Command, { context, clients }: CommandParts): void {
  const command = member
    .command('add')
    .summary('add a member')
    .description(addDescription)
    .argument('<name>', 'the name of the new member')
    .requiredOption(
      '--peer-url <url>',
      'the URL at which other members reach it: http://HOST:PORT or https://HOST:PORT',
    )
    .option(
      '--client-url <url>',
      'the URL at which it listens for clients (default: the port below the peer URL)',
    )
    .option('--voter', 'make it a voter when it has caught up (default)')
    .option('--learner', 'keep it a learner')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (name: string, options: AddOptions) => {
    if (options.learner === true && options.voter === true) {
      throw usageError('--learner and --voter cannot be combined');
    }
    const peer = parsePeerUrl(options.peerUrl);
    const added = await clients.use(options, context, async (client) => {
      const members = await client.members({ signal: context.signal });
      if (members.some((other) => other.name === name)) {
        throw new CliError(`there already is a member ${name}`, {
          hint: `Choose another name. To replace that member, run "quorate member remove ${name}" first.`,
        });
      }
      const learner = options.learner === true;
      return client.addMember([peer.origin], { learner, signal: context.signal });
    });
    const args = argumentsFor(name, added.member, added.members, options.clientUrl ?? clientUrlOf(peer));
    const start = ['quorate', 'serve', ...args].join(' ');
    if (options.json === true) {
      const members = added.members.map(toJson);
      await writeJson(context.stdout, { member: toJson(added.member), members, command: start, args });
      return;
    }
    const role = added.member.isLearner
      ? 'a learner'
      : 'a learner that becomes a voter when it has caught up';
    const title = `${name} (${formatId(added.member.id)}) is added as ${role}.`;
    const certificate =
      peer.protocol === 'https:'
        ? ` Make its certificate: quorate certs create --member ${name}=${peer.origin}.`
        : '';
    const text = `${title}${certificate} Start it on the host of ${peer.origin}:\n\n  ${start}\n`;
    await write(context.stdout, text);
  });
}

function addRemove(member: Command, { context, clients }: CommandParts): void {
  const command = member
    .command('remove')
    .summary('remove a member')
    .description(
      'Removes a member from the cluster for good. Its process then stops. A leader first transfers its leadership.',
    )
    .argument('<member>', 'the name or id of the member')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (which: string, options: ChangeOptions) => {
    const { target, members } = await clients.use(options, context, async (client) => {
      const target = await findMember(client, which, context);
      return { target, members: await client.removeMember(target.id, { signal: context.signal }) };
    });
    if (options.json === true) {
      await writeJson(context.stdout, { removed: toJson(target), members: members.map(toJson) });
    } else {
      const left = `${members.length} member${members.length === 1 ? ' is' : 's are'} left`;
      await write(context.stdout, `${titleOf(target)} is removed, ${left}\n`);
    }
  });
}

function addUpdate(member: Command, { context, clients }: CommandParts): void {
  const command = member
    .command('update')
    .summary('change the address of a member')
    .description('Changes the peer URL of a member. Start the member at the new URL afterwards.')
    .argument('<member>', 'the name or id of the member')
    .requiredOption('--peer-url <url>', 'the URL at which other members will reach it: http://HOST:PORT')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(
    async (which: string, options: ChangeOptions & { readonly peerUrl: string }) => {
      const { origin } = parsePeerUrl(options.peerUrl);
      await change(which, options, context, clients, {
        apply: async (client, { id }) => client.updateMember(id, [origin], { signal: context.signal }),
        done: `now has the peer URL ${origin}`,
      });
    },
  );
}

function addPromote(member: Command, { context, clients }: CommandParts): void {
  const command = member
    .command('promote')
    .summary('make a learner a voter')
    .description('Makes a learner that has caught up a voter.')
    .argument('<member>', 'the name or id of the member')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (which: string, options: ChangeOptions) => {
    await change(which, options, context, clients, {
      apply: async (client, { id }) => client.promoteMember(id, { signal: context.signal }),
      done: 'is a voter now',
    });
  });
}

function addTransfer(member: Command, { context, clients }: CommandParts): void {
  const command = member
    .command('transfer')
    .summary('transfer leadership to a member')
    .description('Transfers leadership to another voter. Writes wait for a moment, but do not fail.')
    .argument('<member>', 'the name or id of the member')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (which: string, options: ChangeOptions) => {
    const { target, members } = await clients.use(options, context, async (client) => ({
      target: await findMember(client, which, context),
      members: await locateMembers(client, { signal: context.signal }),
    }));
    const open = (url: string): Promise<QuorateClient> =>
      clients.open({ ...options, endpoints: url }, context);
    await moveLeader(target, members, open, context);
    if (options.json === true) await writeJson(context.stdout, { leader: toJson(target) });
    else await write(context.stdout, `${titleOf(target)} leads now\n`);
  });
}

/** Finds the leader, because only the leader can transfer its leadership, and sends it the request. */
async function moveLeader(
  target: ClusterMember,
  members: readonly LocatedMember[],
  open: (url: string) => Promise<QuorateClient>,
  { signal }: Context,
): Promise<void> {
  for (const { endpoint: url } of members) {
    if (url === null) continue;
    await using client = await open(url);
    const status = await client.status(url, { signal }).catch(() => null);
    if (status?.isLeader === true) {
      await client.moveLeader(url, target.id, { signal });
      return;
    }
  }
  throw new CliError('the leader could not be reached', {
    hint: 'See "quorate status": the client URL of the leader must be reachable from here.',
  });
}

type Change = {
  readonly apply: (client: QuorateClient, target: ClusterMember) => Promise<readonly ClusterMember[]>;
  /** The rest of the sentence that begins with the member's name. */
  readonly done: string;
};

async function change(
  which: string,
  options: ChangeOptions,
  context: Context,
  clients: CommandParts['clients'],
  { apply, done }: Change,
): Promise<void> {
  const { target, members } = await clients.use(options, context, async (client) => {
    const target = await findMember(client, which, context);
    return { target, members: await apply(client, target) };
  });
  const changed = members.find((each) => each.id === target.id) ?? target;
  if (options.json === true) {
    await writeJson(context.stdout, { member: toJson(changed), members: members.map(toJson) });
  } else {
    await write(context.stdout, `${titleOf(changed)} ${done}\n`);
  }
}

async function findMember(client: QuorateClient, which: string, context: Context): Promise<ClusterMember> {
  const members = await client.members({ signal: context.signal });
  const found =
    members.find((each) => each.name === which) ?? members.find((each) => formatId(each.id) === which);
  if (found !== undefined) return found;
  const known = members.map(titleOf).join(', ');
  throw new CliError(`there is no member ${which}`, { hint: `The members are ${known}.` });
}

function titleOf({ id, name }: ClusterMember): string {
  return name === '' ? formatId(id) : `${name} (${formatId(id)})`;
}

/** The arguments of `quorate serve` for the new member. */
function argumentsFor(
  name: string,
  added: ClusterMember,
  members: readonly ClusterMember[],
  clientUrl: string,
): readonly string[] {
  const cluster = members.map((each) => ({
    name: each.id === added.id ? name : each.name || formatId(each.id),
    peerUrl: each.peerUrls[0] ?? '',
  }));
  return startArguments({ name, peerUrl: added.peerUrls[0] ?? '' }, cluster, clientUrl);
}

function parsePeerUrl(text: string): URL {
  const url = parseMemberUrl(text);
  if (url === null) {
    throw usageError(`${text} is not a peer URL`, 'Write http://HOST:PORT or https://HOST:PORT.');
  }
  return url;
}

function toJson(member: ClusterMember): Record<string, unknown> {
  return { ...member, id: formatId(member.id) };
}
