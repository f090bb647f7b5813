import { tmpdir } from 'node:os';
import {
  type BackupReader,
  gapsOf,
  type Target,
  type Verification,
  verifyChain,
} from '@quorate/backup/internal/reader';
import { EngineError } from '@quorate/kv';
import { exactOptions, restoreMoment } from '@quorate/server/internal/backup';
import { CliError, usageError } from '../cli-error.ts';
import { formatTable } from '../format/table.ts';
import { counted, formatBytes, formatId, parseCount } from '../format/units.ts';
import type { Invocation, JsonOption } from '../invocation.ts';
import { type RestoreOptions, restorationOf } from '../snapshot/restore-snapshot.ts';
import { type Transfer, transfer } from '../snapshot/transfer.ts';
import type { BackupOptions } from './backup-options.ts';
import { openReader } from './open-reader.ts';
import { formatTime, parseTime } from './parse-time.ts';

export type ReadOptions = BackupOptions & JsonOption;

export type RestoreMomentOptions = BackupOptions &
  RestoreOptions & { readonly at?: string; readonly revision?: string; readonly index?: string };

type Chain = ReturnType<BackupReader['chains']>[number];

/** `quorate backup list` */
export async function listBackup(url: string, options: ReadOptions, cli: Invocation): Promise<void> {
  const reader = await openReader(url, options, cli.context, cli.context.signal);
  const chains = reader.chains();
  const rows = chains.flatMap(({ clusterId, chain, spans }) =>
    spans.map(({ start, end, snapshots, segments }) => [
      formatId(clusterId),
      chain,
      formatTime(start.wallMs),
      formatTime(end.wallMs),
      `${start.revision}-${end.revision}`,
      String(snapshots.length),
      String(segments.length),
    ]),
  );
  const table = formatTable(
    ['CLUSTER', 'CHAIN', 'FROM', 'TO', 'REVISIONS', 'SNAPSHOTS', 'SEGMENTS'],
    rows,
    5,
  );
  const sizeBytes = chains.reduce((sum, chain) => sum + chain.sizeBytes, 0);
  const gaps = chains.flatMap((chain) => gapsOf(chain).map((gap) => `chain ${chain.chain}: ${gap}\n`));
  const pointJson = ({ revision, index, wallMs }: Chain['spans'][number]['end']) => ({
    time: new Date(wallMs).toISOString(),
    revision,
    index,
  });
  const json = chains.map((chain) => ({
    clusterId: formatId(chain.clusterId),
    chain: chain.chain,
    sizeBytes: chain.sizeBytes,
    spans: chain.spans.map(({ start, end, snapshots, segments }) => ({
      from: pointJson(start),
      to: pointJson(end),
      snapshots: snapshots.length,
      segments: segments.length,
    })),
    gaps: gapsOf(chain),
  }));
  await cli.print(options, { chains: json }, `${table}${gaps.join('')}${formatBytes(sizeBytes)} in all\n`);
}

/** `quorate backup restore` */
export async function restoreFromBackup(
  url: string,
  options: RestoreMomentOptions,
  cli: Invocation,
): Promise<void> {
  const { context } = cli;
  const target = targetOf(options);
  const { dataDir, restoration } = restorationOf(options, context);
  const warnings: string[] = [];
  const { moment, restored } = await aside(dataDir, cli, async ({ line, signal }) => {
    const reader = await openReader(url, options, context, signal);
    const located = await reader.locate(target);
    const result = await restoreMoment(reader, located, restoration, {
      progress: (portion, step) => line.update(portion, step),
      warn: (message) => warnings.push(message),
    });
    return { moment: located, restored: result };
  });
  for (const warning of warnings) context.stderr.write(`warning: ${warning}\n`);
  const { chain, span, point, rest } = moment;
  const { name, members } = restoration.configuration;
  const clusterId = formatId(restored.clusterId);
  const isNewest = point.index === chain.spans.at(-1)?.end.index;
  const sameMoment = exactOptions(moment);
  const isMarked = rest === null && point.revision + restoration.bumpRevision === restored.revision;
  const lines = [
    `restored ${counted(restored.keys, 'key')} at revision ${restored.revision} to ${dataDir}, for member ${name} of cluster ${clusterId}.`,
    ...(target.kind === 'time' ? [`--at means ${formatTime(target.wallMs)}.`] : []),
    `This is the state of cluster ${formatId(chain.clusterId)} ${isMarked ? 'at' : 'just after'} ${formatTime(point.wallMs)}, ${ageOf(point.wallMs)}.`,
    isNewest
      ? 'The chain ends there. If the cluster took writes later, they are not in it.'
      : `The backup goes on to revision ${span.end.revision}, at ${formatTime(span.end.wallMs)}.`,
    ...(members.length === 1
      ? []
      : [
          `Restore every other member before you start any of them, and name the moment exactly so: ${sameMoment}`,
        ]),
  ];
  const source = {
    clusterId: formatId(chain.clusterId),
    chain: chain.chain,
    time: new Date(point.wallMs).toISOString(),
  };
  const { keys, leases, revision, compactedRevision } = restored;
  const json = {
    keys,
    leases,
    revision,
    compactedRevision,
    clusterId,
    dataDir,
    source,
    isNewest,
    sameMoment,
    warnings,
  };
  await cli.print(options, json, `${lines.join('\n')}\n`);
}

/** `quorate backup verify` */
export async function verifyBackup(url: string, options: ReadOptions, cli: Invocation): Promise<void> {
  const results = await aside(tmpdir(), cli, async ({ line, signal }) => {
    const reader = await openReader(url, options, cli.context, signal);
    const verified: Verification[] = [];
    for (const chain of reader.chains()) {
      verified.push(await verifyChain(reader, chain, (portion, step) => line.update(portion, step)));
    }
    return verified;
  });
  const text = results.flatMap(({ chain, objects, matchingSnapshots, restored, problems }) => [
    `chain ${chain.chain} of cluster ${formatId(chain.clusterId)}: ${problems.length === 0 ? 'ok' : counted(problems.length, 'problem')}`,
    `  read ${counted(objects, 'object')}, and restored ${restored.length === 0 ? 'nothing' : `the revisions ${restored.map(({ from, to }) => `${from}-${to}`).join(', ')}`}`,
    `  the changes lead to the hash of ${counted(matchingSnapshots, 'later snapshot')}`,
    ...problems.map((problem) => `  ${problem}`),
  ]);
  const chains = results.map(({ chain, ...result }) => ({
    clusterId: formatId(chain.clusterId),
    chain: chain.chain,
    ...result,
  }));
  const ok = results.every(({ problems }) => problems.length === 0);
  await cli.print(options, { ok, chains }, `${text.join('\n')}\n`);
  if (!ok) throw new CliError('the backup has problems', { isReported: true });
}

/** Runs work that builds a store in the temporary directory. */
async function aside<Result>(
  name: string,
  cli: Invocation,
  work: (transfer: Transfer) => Promise<Result>,
): Promise<Result> {
  try {
    return await transfer(name, cli.context, work);
  } catch (cause) {
    if (!(cause instanceof EngineError)) throw cause;
    const problem = cause.code === 'disk-full' ? 'no space is left' : cause.message;
    const hint = 'Set TMPDIR to a directory with room for the whole store.';
    throw new CliError(`cannot build the state in ${tmpdir()}: ${problem}`, { hint, cause });
  }
}

function targetOf({ at, revision, index }: RestoreMomentOptions): Target {
  if ([at, revision, index].filter((value) => value !== undefined).length > 1) {
    throw usageError('give only one of --at, --revision and --index');
  }
  if (at !== undefined) return { kind: 'time', wallMs: parseTime('--at', at) };
  if (revision !== undefined) return { kind: 'revision', revision: parseCount('--revision', revision, 1) };
  return index === undefined ? { kind: 'newest' } : { kind: 'index', index: parseCount('--index', index) };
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
