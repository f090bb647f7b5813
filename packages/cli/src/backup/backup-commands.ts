import { tmpdir } from 'node:os';
import { BackupError, compareNames } from '@quorate/backup';
import {
  type BackupReader,
  describeOrigin,
  gapsOf,
  type Verification,
  verifyChain,
} from '@quorate/backup/reader';
import { CliError } from '../cli-error.ts';
import { formatTable } from '../format/table.ts';
import { counted, formatBytes, formatId } from '../format/units.ts';
import type { Invocation, JsonOption } from '../invocation.ts';
import { transfer } from '../transfer.ts';
import type { BackupOptions } from './backup-options.ts';
import { openReader } from './open-reader.ts';
import { formatTime } from './parse-time.ts';

export type ReadOptions = BackupOptions & JsonOption;

type Chain = ReturnType<BackupReader['chains']>[number];

/** `quorate backup list` */
export async function listBackup(url: string, options: ReadOptions, cli: Invocation): Promise<void> {
  const reader = await openReader(url, options, cli.context, cli.context.signal);
  const chains = reader.chains().toSorted((a, b) => compareNames(a.chain, b.chain));
  await warnOfChoice(reader, cli);
  const rows = chains.flatMap(({ clusterId, historyId, chain, spans }) =>
    spans.map(({ start, end, snapshots, segments }) => [
      formatId(clusterId),
      chain,
      formatTime(start.wallMs),
      formatTime(end.wallMs),
      `${start.revision}-${end.revision}`,
      String(snapshots.length),
      String(segments.length),
      historyId === undefined ? '-' : formatId(historyId),
    ]),
  );
  const table = formatTable(
    ['CLUSTER', 'CHAIN', 'FROM', 'TO', 'REVISIONS', 'SNAPSHOTS', 'SEGMENTS', 'HISTORY'],
    rows,
    5,
  );
  const sizeBytes = chains.reduce((sum, chain) => sum + chain.sizeBytes, 0);
  const gaps = chains.flatMap((chain) =>
    gapsOf(chain, chains).map((gap) => `chain ${chain.chain}: ${gap}\n`),
  );
  const origins = new Map(reader.catalog.restores.map((record) => [record.clusterId, record]));
  const line = [...origins.values()]
    .sort((a, b) => a.wallMs - b.wallMs)
    .map(
      (one) =>
        `cluster ${formatId(one.clusterId)} began at ${formatTime(one.wallMs)}, ${describeOrigin(one)}\n`,
    );
  const restores = [...origins.values()].map(({ clusterId, wallMs, sourceId, sourceRevision }) => ({
    clusterId: formatId(clusterId),
    time: new Date(wallMs).toISOString(),
    source: { clusterId: formatId(sourceId), revision: sourceRevision === 0 ? null : sourceRevision },
  }));
  const pointJson = ({ revision, index, wallMs }: Chain['spans'][number]['end']) => ({
    time: new Date(wallMs).toISOString(),
    revision,
    index,
  });
  const json = chains.map((chain) => ({
    clusterId: formatId(chain.clusterId),
    chain: chain.chain,
    historyId: chain.historyId === undefined ? null : formatId(chain.historyId),
    sizeBytes: chain.sizeBytes,
    spans: chain.spans.map(({ start, end, snapshots, segments }) => ({
      from: pointJson(start),
      to: pointJson(end),
      snapshots: snapshots.length,
      segments: segments.length,
    })),
    gaps: gapsOf(chain, chains),
  }));
  await cli.print(
    options,
    { chains: json, restores },
    `${table}${line.join('')}${gaps.join('')}${formatBytes(sizeBytes)} in all\n`,
  );
}

/** `quorate backup verify` */
export async function verifyBackup(url: string, options: ReadOptions, cli: Invocation): Promise<void> {
  const results = await transfer(tmpdir(), cli.context, async ({ line, signal }) => {
    const reader = await openReader(url, options, cli.context, signal);
    await warnOfChoice(reader, cli);
    const verified: Verification[] = [];
    for (const chain of reader.chains()) {
      verified.push(await verifyChain(reader, chain, (portion, step) => line.update(portion, step)));
    }
    return verified;
  });
  const text = results.flatMap(({ chain, objects, matchingSnapshots, restored, problems }) => [
    `chain ${chain.chain} of cluster ${formatId(chain.clusterId)}: ${problems.length === 0 ? 'ok' : counted(problems.length, 'problem')}`,
    `  read ${counted(objects, 'object')}, and restored ${restored.length === 0 ? 'nothing' : `the revisions ${restored.map(({ from, to }) => `${from}-${to}`).join(', ')}`}`,
    `  ${counted(matchingSnapshots, 'later snapshot')} checked against the replayed changes`,
    ...problems.map((problem) => `  ${problem}`),
  ]);
  const chains = results.map(({ chain, ...result }) => ({
    clusterId: formatId(chain.clusterId),
    chain: chain.chain,
    sizeBytes: chain.sizeBytes,
    ...result,
  }));
  const ok = results.every(({ problems }) => problems.length === 0);
  const sizeBytes = chains.reduce((sum, chain) => sum + chain.sizeBytes, 0);
  await cli.print(
    options,
    { ok, sizeBytes, chains },
    `${text.join('\n')}\n${formatBytes(sizeBytes)} in all\n`,
  );
  if (!ok) throw new CliError('the backup has problems', { isReported: true });
}

/** Says now, and not in an emergency, that a restore would need a choice. Both commands report other faults themselves. */
async function warnOfChoice(reader: BackupReader, { context }: Invocation): Promise<void> {
  try {
    await reader.locate({ kind: 'newest' });
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    if (error.code === 'ambiguous') context.stderr.write(`warning: for a restore, ${error.message}\n`);
  }
}
