import { resolve } from 'node:path';
import { shellWord } from '@quorate/text';
import { describeBump, forceNewCluster, type LostQuorum } from '@quorate/server';
import { HostAwareFileSystem } from '@quorate/server/directory-host';
import type { Command } from 'commander';
import { withBackupOptions } from '../backup/backup-options.ts';
import { openReader } from '../backup/open-reader.ts';
import { CliError } from '../cli-error.ts';
import { confirm } from '../confirm.ts';
import { formatId } from '../format/units.ts';
import type { Invocation } from '../invocation.ts';
import { write } from '../output.ts';
import { type CompareOptions, compareWithNeighbours } from '../position/compare-sources.ts';
import {
  type Comparison,
  compareCopies,
  comparisonToJson,
  describeComparison,
} from '../position/position.ts';
import { bumpDescription, noWaitDescription, waitNotice } from '../snapshot/bump-option.ts';
import { parseBump } from '../snapshot/parse-bump.ts';

type RecoverOptions = CompareOptions & {
  readonly forceNewCluster?: boolean;
  readonly dataDir: string;
  readonly peerUrl?: string;
  readonly bumpRevision?: string;
  readonly wait?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
};

const description = `Recovers from the permanent loss of the majority, by turning one surviving member into a new single-member cluster.

This is the last resort. If a majority of the members can be started again, start them. Otherwise follow the steps in docs/operating/troubleshooting.md#the-majority-is-lost.

Acknowledged writes that this member does not have are lost. Writes that were never acknowledged may take effect. So stop all members, and choose the one with the highest position in "quorate inspect position DIR". This command prints the position too. It names the newest of the cluster's data directories in the same folder, and of the backup in --backup-url.

The command changes the data directory, and asks before it does so. It needs room there for two more copies of the data. The member keeps its name and its keys. The cluster gets a new id, so that it refuses members of the old cluster that come back.

The revision rises to a number that grows with the clock, so that the revisions and fencing tokens of lost writes and of earlier recoveries are not reused. That compacts the history, so the command first saves a snapshot that has it. If no write is lost, as when all hosts have new addresses, --bump-revision 0 keeps revisions and history.

A bump also revokes all granted leases of up to 300 seconds, and so removes ephemeral keys such as locks. Their owners may still be working, so the command ends only when the longest of those TTLs has passed. If it is interrupted, run it again.`;

/** `quorate recover` */
export function addRecover(program: Command, cli: Invocation): void {
  const command = program
    .command('recover')
    .summary('recover from a lost majority, using one surviving member')
    .description(description)
    .requiredOption('--force-new-cluster', 'confirm that you want a new cluster')
    .requiredOption('--data-dir <dir>', 'the data directory of the surviving member')
    .option('--peer-url <url>', 'the new peer URL of the member, if its host has a new address')
    .option('--bump-revision <n>', bumpDescription)
    .option('--no-wait', noWaitDescription)
    .option(
      '--backup-url <url>',
      'compare the member with this continuous backup, and bump above its revisions',
    );
  withBackupOptions(command)
    .option('--yes', 'do not ask for confirmation')
    .option('--json', 'print JSON')
    .action(async (options: RecoverOptions) => recover(options, cli));
}

async function recover(options: RecoverOptions, cli: Invocation): Promise<void> {
  const { context } = cli;
  const path = resolve(context.directory, options.dataDir);
  const bumpRevision = parseBump(options.bumpRevision);
  const report = (_: unknown, message: string): void => void context.stderr.write(`${message}\n`);
  let comparison = compareCopies([]);
  const { backupUrl } = options;
  const backup =
    backupUrl === undefined ? undefined : await openReader(backupUrl, options, context, context.signal);
  const forced = await forceNewCluster({
    catalog: backup?.catalog,
    fileSystem: new HostAwareFileSystem(),
    path,
    bumpRevision,
    wait: options.wait,
    onWaiting: (reason) => report({}, waitNotice(reason)),
    signal: context.signal,
    logger: { info: report, warn: report },
    peerUrls: options.peerUrl === undefined ? undefined : [options.peerUrl],
    random: { integer: (bound) => Math.floor(Math.random() * bound) },
    confirm: async (lost) => {
      comparison = await compareWithNeighbours(path, options, context);
      await write(context.stderr, `${describeComparison(comparison)}\n${warning(lost, comparison)}`);
      return options.yes === true || confirm(context);
    },
  }).catch((cause: unknown) => {
    throw context.signal?.aborted === true
      ? new CliError('interrupted; run the command again', { cause })
      : cause;
  });
  if (forced === null) throw new CliError('nothing was changed');
  const clusterId = formatId(forced.clusterId);

  const text = `${forced.name} is the only member of the new cluster ${clusterId}: start it as before, then start the others without their data: with a cluster secret they join by themselves, and otherwise you must add them first\n${describeBump(forced)}\nTo undo a write from before the recovery, give "quorate undo" these options: --cluster ${formatId(forced.sourceClusterId)} --snapshot ${shellWord(forced.historyFile)}\n`;
  const ids = {
    memberId: formatId(forced.memberId),
    clusterId,
    sourceClusterId: formatId(forced.sourceClusterId),
  };
  const compared = comparisonToJson(comparison);
  const position = compared.sources[0]?.position;
  await cli.print(options, { ...forced, ...ids, position, ...compared }, text);
}

function warning(
  { name, members, lastIndex, commitIndex }: LostQuorum,
  { copies, newest }: Comparison,
): string {
  const isOutdated = newest.length > 0 && !newest.some((copy) => copy === copies[0]);
  const others = members.filter((member) => member !== name);
  return [
    `${name} will become the only member of a new cluster. Before you confirm:`,
    ...(isOutdated
      ? ['- It does NOT have the newest data. Use the newest instead, or writes may be lost needlessly.']
      : []),
    `- ${others.length === 0 ? 'It had no other members.' : `${others.join(' and ')} must never run with their present data again.`}`,
    `- Its log ends with entry ${lastIndex}. Later writes are lost, even acknowledged ones.`,
    `- ${uncertainty(lastIndex - commitIndex)}`,
    '',
  ].join('\n');
}

function uncertainty(uncertain: number): string {
  if (uncertain === 0) return 'All of its entries are known to be committed.';
  const entries = uncertain === 1 ? 'its last entry was' : `its last ${uncertain} entries were`;
  return `It is not known whether ${entries} committed: writes that were never acknowledged may take effect.`;
}
