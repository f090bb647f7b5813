import { type CallOptions, type ClusterVersion, type QuorateClient, QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { CliError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { formatTable } from '../format/table.ts';
import { formatId } from '../format/units.ts';
import { nameOf, stageOf } from '../format/upgrade.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

const description = `Shows or raises the cluster version, which says what the members may write to their log and their disks.

After an upgrade the cluster keeps its version, so that you can roll back. The version is raised automatically when all members have run the new release for --cluster-version-delay, unless one has --hold-cluster-version. A version below 6 is raised to 6 at once, because members do not serve below it.`;

const showDescription = `Prints the cluster version, and for each member its release, the highest version that it understands, and whether it holds the version back.

With --json, "stage" is complete, mixed (some members run an earlier release), waiting (some do not answer), held or pending (the version will be raised automatically).`;

const raiseDescription = `Raises the cluster version to the highest that all members understand, even if some have --hold-cluster-version.

You cannot roll back afterwards: earlier releases refuse the data directories and all later backups. Take a backup first. The command fails if a member runs an earlier release or does not answer.`;

/** `quorate cluster-version` */
export function addClusterVersion(program: Command, cli: Invocation): void {
  const parent = program
    .command('cluster-version')
    .summary('show or raise the cluster version')
    .description(description);
  const show = parent
    .command('show', { isDefault: true })
    .summary('print the cluster version and the releases (the default)')
    .description(showDescription)
    .allowExcessArguments(false)
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(show).action(async (options: RequestOptions) => {
    const found = await cli.request(options, read);
    await cli.print(options, toJson(found), toText(found));
  });
  const raise = parent
    .command('raise')
    .summary('raise the cluster version, which ends rollback')
    .description(raiseDescription)
    .option('--json', 'print JSON');
  withConnection(raise).action(async (options: RequestOptions) => {
    const { previous, version } = await cli.request(options, async (client, call) => ({
      previous: (await read(client, call)).version,
      version: await client.raiseClusterVersion(call),
    }));
    const text =
      version === previous
        ? `the cluster version is ${version} already\n`
        : `raised the cluster version from ${previous} to ${version}\nYou can no longer roll back: earlier releases refuse the data directories and new backups.\n`;
    await cli.print(options, { version, previous }, text);
  });
}

async function read(client: QuorateClient, call: CallOptions): Promise<ClusterVersion> {
  try {
    return await client.clusterVersion(call);
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code !== 'unimplemented') throw error;
    throw new CliError(`${error.endpoint} has no cluster version: it runs etcd, or Quorate 0.1`, {
      hint: 'Give the endpoint of an upgraded member. "quorate status" shows what each member runs.',
      cause: error,
    });
  }
}

function toText(found: ClusterVersion): string {
  const rows = found.members.map((member) => {
    const { id, release, versionMax, isHolding } = member;
    if (release === null) return [nameOf(member), formatId(id), 'no answer'];
    return [nameOf(member), formatId(id), release, String(versionMax ?? 'below 3'), isHolding ? 'yes' : 'no'];
  });
  const { text, advice } = stageOf(found);
  const table = formatTable(['NAME', 'ID', 'RELEASE', 'HIGHEST VERSION', 'HOLDS'], rows);
  return `${table}cluster version ${text}\n${advice === null ? '' : `${advice}\n`}`;
}

function toJson(found: ClusterVersion): Record<string, unknown> {
  const { version, members, delayMs } = found;
  const { stage } = stageOf(found);
  return { version, stage, delayMs, members: members.map((each) => ({ ...each, id: formatId(each.id) })) };
}
