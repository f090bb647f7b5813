import type { CallOptions, ClusterMember, QuorateClient } from '@quorate/client';
import { parseMemberUrl, planStart, type Setting } from '@quorate/admin/findings';
import { shellWord } from '@quorate/text';
import type { Command } from 'commander';
import { CliError, messageOf, refuseEmpty, usageError } from '../cli-error.ts';
import { type ConnectionOptions, withConnection } from '../connection/connection.ts';
import { Survey } from '../doctor/survey.ts';
import { formatId } from '../format/units.ts';
import { type LocatedMember, locateMembers } from '../connection/located-member.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

type AddOptions = RequestOptions & {
  readonly peerUrl: string;
  readonly clientUrl?: string;
  readonly learner?: boolean;
  readonly voter?: boolean;
};

const addDescription = `Adds a member to the cluster, and prints the command that starts it with the leader's options for security, backups and limits.

The new member joins as a learner: it receives the data but has no vote. As soon as it has caught up, it becomes a voter automatically, unless --learner is given. The cluster works as before until the member is started.`;

/** `quorate member add`, `remove`, `update`, `promote` and `transfer` */
export function addMemberChanges(member: Command, cli: Invocation): void {
  addAdd(member, cli);
  addRemove(member, cli);
  addUpdate(member, cli);
  addPromote(member, cli);
  addTransfer(member, cli);
}

function addAdd(member: Command, cli: Invocation): void {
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
    refuseEmpty('the name', name, 'Give the name that the new member will start with.');
    if (options.learner === true && options.voter === true) {
      throw usageError('--learner and --voter cannot be combined');
    }
    const peer = parsePeerUrl(options.peerUrl);
    await checkForServe('name', name);
    await checkForServe('initialAdvertisePeerUrls', peer.origin);
    if (options.clientUrl !== undefined) await checkForServe('listenClientUrls', options.clientUrl);
    const settings = await readSettings(cli, options);
    const added = await cli.request(options, async (client, call) => {
      const members = await client.members(call);
      if (members.some((other) => other.name === name)) {
        throw new CliError(`there already is a member ${name}`, {
          hint: `Choose another name. To replace that member, run "quorate member remove ${name}" first.`,
        });
      }
      const learner = options.learner === true;
      return client.addMember([peer.origin], { ...call, learner });
    });
    const cluster = added.members.map((each) => ({
      name: each.id === added.member.id ? name : each.name || formatId(each.id),
      peerUrl: each.peerUrls[0] ?? '',
      clientUrls: each.clientUrls,
    }));
    const started = { name, peerUrl: peer.origin };
    const { args, needsCertificate, preparation } = planStart(started, cluster, options.clientUrl, settings);
    const start = ['quorate', 'serve', ...args.map(shellWord)].join(' ');

    const role = added.member.isLearner
      ? 'a learner'
      : 'a learner that becomes a voter when it has caught up';
    const title = `${name} (${formatId(added.member.id)}) is added as ${role}.`;
    const certificate = needsCertificate
      ? ` Make its certificate: quorate certs create --member ${name}=${peer.origin}.`
      : '';
    const text = `${title}${certificate}${preparation && ` ${preparation}`} Start it on the host of ${peer.origin}:\n\n  ${start}\n`;
    const members = added.members.map(memberToJson);
    await cli.print(
      options,
      { member: memberToJson(added.member), members, command: start, args, preparation },
      text,
    );
  });
}

function addRemove(member: Command, cli: Invocation): void {
  const command = member
    .command('remove')
    .summary('remove a member')
    .description(
      'Permanently removes a member from the cluster. Its process then stops. A leader first transfers its leadership.',
    )
    .argument('<member>', 'the name or id of the member')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (which: string, options: RequestOptions) => {
    const { target, members } = await cli.request(options, async (client, call) => {
      const target = await findMember(client, which, call);
      return { target, members: await client.removeMember(target.id, call) };
    });
    const left = `${members.length} member${members.length === 1 ? ' is' : 's are'} left`;
    const text = `${titleOf(target)} is removed, ${left}\n`;
    await cli.print(options, { removed: memberToJson(target), members: members.map(memberToJson) }, text);
  });
}

function addUpdate(member: Command, cli: Invocation): void {
  const command = member
    .command('update')
    .summary('change the address of a member')
    .description('Changes the peer URL of a member. Start the member at the new URL afterwards.')
    .argument('<member>', 'the name or id of the member')
    .requiredOption('--peer-url <url>', 'the URL at which other members will reach it: http://HOST:PORT')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(
    async (which: string, options: RequestOptions & { readonly peerUrl: string }) => {
      const { origin } = parsePeerUrl(options.peerUrl);
      await checkForServe('initialAdvertisePeerUrls', origin);
      await change(which, options, cli, {
        apply: (client, id, call) => client.updateMember(id, [origin], call),
        done: `now has the peer URL ${origin}`,
      });
    },
  );
}

function addPromote(member: Command, cli: Invocation): void {
  const command = member
    .command('promote')
    .summary('promote a learner to voter')
    .description('Promotes a learner to voter. It must have caught up.')
    .argument('<member>', 'the name or id of the member')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (which: string, options: RequestOptions) => {
    await change(which, options, cli, {
      apply: (client, id, call) => client.promoteMember(id, call),
      done: 'is a voter now',
    });
  });
}

function addTransfer(member: Command, cli: Invocation): void {
  const command = member
    .command('transfer')
    .summary('transfer leadership to a member')
    .description('Transfers leadership to another voter. Writes wait for a moment, but do not fail.')
    .argument('<member>', 'the name or id of the member')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (which: string, options: RequestOptions) => {
    const { target, members } = await cli.request(options, async (client, call) => ({
      target: await findMember(client, which, call),
      members: await locateMembers(client, call, cli.withDefaults(options)),
    }));
    await moveLeader(target, members, options, cli);
    await cli.print(options, { leader: memberToJson(target) }, `${titleOf(target)} leads now\n`);
  });
}

/** Finds the leader, because only the leader can transfer its leadership, and sends it the request. */
async function moveLeader(
  target: ClusterMember,
  members: readonly LocatedMember[],
  options: ConnectionOptions,
  cli: Invocation,
): Promise<void> {
  const { signal } = cli.context;
  for (const { endpoint: url } of members) {
    if (url === null) continue;
    await using client = await cli.open({ ...options, endpoints: url });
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
  readonly apply: (client: QuorateClient, id: bigint, call: CallOptions) => Promise<readonly ClusterMember[]>;
  /** The rest of the sentence that begins with the member's name. */
  readonly done: string;
};

async function change(
  which: string,
  options: RequestOptions,
  cli: Invocation,
  { apply, done }: Change,
): Promise<void> {
  const { target, members } = await cli.request(options, async (client, call) => {
    const target = await findMember(client, which, call);
    return { target, members: await apply(client, target.id, call) };
  });
  const changed = members.find((each) => each.id === target.id) ?? target;
  const text = `${titleOf(changed)} ${done}\n`;
  await cli.print(options, { member: memberToJson(changed), members: members.map(memberToJson) }, text);
}

async function findMember(client: QuorateClient, which: string, call: CallOptions): Promise<ClusterMember> {
  // A member that has not started yet has an empty name.
  refuseEmpty('the member', which, 'Give its name or its id, as "quorate member list" prints them.');
  const members = await client.members(call);
  const found =
    members.find((each) => each.name === which) ?? members.find((each) => formatId(each.id) === which);
  if (found !== undefined) return found;
  const known = members.map(titleOf).join(', ');
  throw new CliError(`there is no member ${which}`, { hint: `The members are ${known}.` });
}

function titleOf({ id, name }: ClusterMember): string {
  return name === '' ? formatId(id) : `${name} (${formatId(id)})`;
}

/** The settings of the leader, or else of the first endpoint that answers. Empty if neither tells them. */
async function readSettings(cli: Invocation, options: ConnectionOptions): Promise<readonly Setting[]> {
  const call = { signal: cli.context.signal };
  await using client = await cli.open(options);
  const members = await locateMembers(client, call);
  // A member is often added because another one hangs, so do not wait for all.
  const asked = client.endpoints.map(async (endpoint) => ({
    ...(await client.status(endpoint, call)),
    endpoint,
  }));
  const first = await Promise.any(asked).catch(() => null);
  if (first === null) return [];
  const leader = members.find(({ member }) => member.id === first.leader)?.endpoint ?? null;
  const survey = new Survey(cli, options, call);
  for (const endpoint of first.isLeader ? [first.endpoint] : [leader, first.endpoint]) {
    const { status, detail } = await survey.one({ name: '', endpoint, problem: null }, (own, url) =>
      own.diagnose(url, call),
    );
    if (status?.clusterId === first.clusterId && detail?.settings !== undefined) return detail.settings;
  }
  return [];
}

/** Throws a usage error for a value that `quorate serve` would refuse, when the cluster has already changed. */
async function checkForServe(
  option: 'name' | 'initialAdvertisePeerUrls' | 'listenClientUrls',
  text: string,
): Promise<void> {
  // Import it here, because the other commands for members do not need it.
  const { options } = await import('@quorate/server/configuration');
  try {
    options[option].type.parseText(text);
  } catch (error) {
    throw usageError(messageOf(error));
  }
}

function parsePeerUrl(text: string): URL {
  const url = parseMemberUrl(text);
  if (url === null) {
    throw usageError(`${text} is not a peer URL`, 'Write http://HOST:PORT or https://HOST:PORT.');
  }
  return url;
}

export function memberToJson(member: ClusterMember): Record<string, unknown> {
  return { ...member, id: formatId(member.id) };
}
