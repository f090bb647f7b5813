import { tmpdir } from 'node:os';
import { afterOpening, type EtcdSummary } from '@quorate/backup/files';
import { type SnapshotSummary, summarizeSnapshot } from '@quorate/kv';
import type { SourceOptions } from '../backup/backup-options.ts';
import { formatTable } from '../format/table.ts';
import { formatBytes, formatId } from '../format/units.ts';
import type { Invocation, JsonOption } from '../invocation.ts';
import { describeEtcdData, warnAbout } from './etcd-source.ts';
import { readSource } from './read-source.ts';

/** Checks a whole source, and prints a summary of its content. */
export function printSnapshotStatus(
  name: string,
  options: JsonOption & SourceOptions,
  cli: Invocation,
): Promise<void> {
  return readSource({ name, options, output: tmpdir() }, cli.context, async ({ source, line }) => {
    if (source.kind === 'etcd') {
      const etcd = await source.etcd.summary(afterOpening((portion) => line.update(portion, 'checking')));
      line.clear();
      return printEtcdStatus(etcd, options, cli);
    }
    let readBytes = 0;
    async function* content(): AsyncGenerator<Uint8Array> {
      for await (const bytes of source.content()) {
        yield bytes;
        readBytes += bytes.length;
      }
    }
    const summary = await summarizeSnapshot(content());
    line.clear();
    const sizeBytes = source.kind === 'snapshot' ? source.sizeBytes : readBytes;
    const figures = { sizeBytes, digest: source.digest, clusterId: formatId(source.clusterId) };
    return cli.print(options, { ...summary, ...figures }, toTable(summary, figures));
  });
}

async function printEtcdStatus(etcd: EtcdSummary, options: JsonOption, cli: Invocation): Promise<void> {
  warnAbout(etcd, cli.context);
  const { revision, compactedRevision, keys, records, leases, sizeBytes, digest } = etcd;
  const figures = { revision, compactedRevision, keys, records, leases };
  const headings = ['HASH', 'REVISION', 'COMPACTED', 'KEYS', 'RECORDS', 'LEASES', 'SIZE'];
  const row = [digest.slice(0, 16), ...Object.values(figures).map(String), formatBytes(sizeBytes)];
  const text = formatTable(headings, [row]) + describeEtcdData(etcd);
  await cli.print(options, { ...figures, sizeBytes, digest, etcd }, text);
}

type FileFigures = { readonly sizeBytes: number; readonly digest: string; readonly clusterId: string };

function toTable(summary: SnapshotSummary, { sizeBytes, digest, clusterId }: FileFigures): string {
  const headings = ['HASH', 'REVISION', 'COMPACTED', 'KEYS', 'RECORDS', 'LEASES', 'SIZE', 'INDEX', 'CLUSTER'];
  const { revision, compactedRevision, keys, records, leases, appliedIndex } = summary;
  const figures = [revision, compactedRevision, keys, records, leases].map(String);
  const row = [digest.slice(0, 16), ...figures, formatBytes(sizeBytes), String(appliedIndex), clusterId];
  return formatTable(headings, [row]);
}
