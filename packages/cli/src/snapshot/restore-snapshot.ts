import { resolve } from 'node:path';
import { type Moment, optionsFor, type Target } from '@quorate/backup/reader';
import type { Wording } from '@quorate/text';
import type { ParsedConfiguration } from '@quorate/server/configuration';
import { describeRevocation, restore } from '@quorate/server/restore';
import type { SourceOptions } from '../backup/backup-options.ts';
import { backupFlags } from '../backup/open-reader.ts';
import { formatTime } from '../backup/parse-time.ts';
import { usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { counted, formatId } from '../format/units.ts';
import type { Invocation } from '../invocation.ts';
import { flagsOf, readConfiguration } from '../serve/read-configuration.ts';
import { waitNotice } from './bump-option.ts';
import { parseBump } from './parse-bump.ts';
import { describeEtcdData, warnAbout } from './etcd-source.ts';
import { isUrl, readSource } from './read-source.ts';

export type RestoreOptions = SourceOptions & {
  readonly json?: boolean;
  readonly dataDir?: string;
  readonly name?: string;
  readonly initialCluster?: string;
  readonly initialClusterToken?: string;
  readonly initialAdvertisePeerUrls?: string;
  readonly bumpRevision?: string;
  readonly wait?: boolean;
  readonly markCompacted?: boolean;
};

const othersJoin =
  'Start this member, and then the others as usual, with empty data directories: they get the data from this one.';

/** `quorate snapshot restore` and `quorate backup restore`. The arguments are the source, and other flags of `serve`. */
export async function restoreSnapshot(
  [name = '', ...flags]: readonly string[],
  options: RestoreOptions,
  cli: Invocation,
): Promise<void> {
  const { context } = cli;
  const wantedBump = parseBump(options.bumpRevision);
  if (options.markCompacted === true && wantedBump === 0) {
    throw usageError('--mark-compacted needs a --bump-revision above 0');
  }
  const { configuration, warnings: doubts } = configure(name, flags, options, context);
  const { dataDir, members, discovery } = configuration;
  const request = { name, options, output: dataDir, configuration };
  const { source, target, warnings, restored } = await readSource(request, context, async (reading) => {
    const warn = (message: Wording): void => reading.warn(String(message));
    for (const doubt of doubts) warn(doubt);
    const member = { ...configuration, dataDir: resolve(context.directory, dataDir) };
    const onWaiting = (reason: Wording): void => {
      reading.line.clear();
      context.stderr.write(`${waitNotice(reason)}\n`);
    };
    const waiting = { wait: options.wait, onWaiting, signal: reading.signal };
    return {
      ...reading,
      restored: await restore(reading.source, member, { bumpRevision: wantedBump, warn, ...waiting }),
    };
  });
  const { keys, revision, etcd, bumpRevision, raisedBump } = restored;
  const clusterId = formatId(restored.clusterId);
  const json = { ...restored, clusterId, dataDir, warnings };
  const done = `restored ${counted(keys, 'key')} at revision ${revision} to ${dataDir}, for member ${configuration.name} of cluster ${clusterId}.\n${describeBump(bumpRevision, raisedBump !== undefined)}${describeRevocation(restored.revoked)}`;
  const isAlone = members.length === 1 && discovery === null;
  if (source.kind === 'moment') {
    const { lines, ...facts } = describeMoment(source.moment, target, revision - bumpRevision);
    if (bumpRevision === 0 && facts.isNewest)
      lines.push('With --bump-revision 0, their revisions and fencing tokens are reused.');
    const rest = `${othersJoin}\nTo restore another member too, select the same point with: ${facts.sameMoment}\n`;
    await cli.print(options, { ...json, ...facts }, [done, ...lines, isAlone ? '' : rest].join('\n'));
    return;
  }
  if (etcd !== undefined) warnAbout(etcd, context);
  const rest = isAlone ? '' : `\n${othersJoin}`;
  const text = `${done}${rest}\n${etcd === undefined ? '' : describeEtcdData(etcd)}`;
  await cli.print(options, { ...json, file: source.name }, text);
}

function describeBump(bumpRevision: number, isRaised: boolean): string {
  if (bumpRevision === 0) return 'The revisions and the history are kept.';
  const purpose = isRaised ? 'to stay above those of earlier restores' : 'so that no fencing token is reused';
  return `The revision rose by ${bumpRevision}, ${purpose}. That has compacted the history.`;
}

function configure(
  name: string,
  flags: readonly string[],
  options: RestoreOptions,
  context: Context,
): ParsedConfiguration {
  if (name.startsWith('--')) {
    throw usageError(`unknown option ${name}`, 'Options of "quorate serve" go after the file or URL.');
  }
  const own = flagsOf(options, [
    'name',
    'dataDir',
    'initialCluster',
    'initialClusterToken',
    'initialAdvertisePeerUrls',
  ]);
  const others = isUrl(name) ? backupFlags(name, options) : flagsOf(options, ['configFile']);
  return readConfiguration([...own, ...others, ...flags], context, { isForRestore: true });
}

type MomentReport = {
  readonly lines: string[];
  readonly source: { readonly clusterId: string; readonly chain: string; readonly time: string };
  readonly isNewest: boolean;
  /** The options that give the same moment on any host and at any later time. */
  readonly sameMoment: string;
};

/** `revision` is that of the state before the bump. */
function describeMoment(
  { chain, span, point, rest }: Moment,
  target: Target,
  revision: number,
): MomentReport {
  const isNewest = point.index === chain.spans.at(-1)?.end.index;
  const isMarked = rest === null && point.revision === revision;
  const lines = [
    ...(target.kind === 'time' ? [`--at means ${formatTime(target.wallMs)}.`] : []),
    `This is the state of cluster ${formatId(chain.clusterId)} ${isMarked ? 'at' : 'just after'} ${formatTime(point.wallMs)}, ${ageOf(point.wallMs)}.`,
    isNewest
      ? 'The chain ends there. If the cluster took writes later, they are not in it.'
      : `The backup goes on to revision ${span.end.revision}, at ${formatTime(span.end.wallMs)}.`,
  ];
  const source = {
    clusterId: formatId(chain.clusterId),
    chain: chain.chain,
    time: new Date(point.wallMs).toISOString(),
  };
  const sameMoment =
    rest === null ? optionsFor(chain, point) : `--chain ${chain.chain} --revision ${rest.revision}`;
  return { lines, source, isNewest, sameMoment };
}

function ageOf(wallMs: number): string {
  const seconds = (Date.now() - wallMs) / 1_000;
  if (seconds < 0) return "which is ahead of this host's clock";
  const steps = [
    [86_400, 'day'],
    [3_600, 'hour'],
    [60, 'minute'],
  ] as const;
  const [size, unit] = steps.find(([length]) => seconds >= 2 * length) ?? [1, 'second'];
  return `${counted(Math.floor(seconds / size), unit)} ago`;
}
