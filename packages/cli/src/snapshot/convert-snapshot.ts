import { statSync } from 'node:fs';
import { saveContent } from '@quorate/backup/files';
import { NodeFileSystem } from '@quorate/storage/node';
import type { SourceOptions } from '../backup/backup-options.ts';
import { usageError } from '../cli-error.ts';
import { formatBytes } from '../format/units.ts';
import type { Invocation, JsonOption } from '../invocation.ts';
import { describeEtcdData, warnAbout } from './etcd-source.ts';
import { readSource } from './read-source.ts';
import { checkFormat, type FormatOptions, targetPath } from './target-file.ts';
import { describeForEtcd, writeEtcdSnapshot } from './write-etcd-snapshot.ts';

export type ConvertOptions = JsonOption & FormatOptions & SourceOptions;

/** Writes a source as a snapshot in a format that it does not have. */
export function convertSnapshot(
  name: string,
  file: string,
  options: ConvertOptions,
  cli: Invocation,
): Promise<void> {
  return readSource({ name, options, output: file }, cli.context, async ({ source, line }) => {
    const found = { snapshot: 'quorate', etcd: 'etcd', moment: null }[source.kind];
    const format = options.format ?? (found === 'quorate' ? 'etcd' : 'quorate');
    if (format === found) throw usageError(`${name} has the format ${found} already`);
    checkFormat({ ...options, format });
    const target = targetPath(file, cli.context);
    if (found !== null && isSameFile(source.name, target)) {
      throw usageError(`${file} is the file to convert`, 'Name another one, so that the original stays.');
    }
    if (format === 'etcd') {
      const settings = { disableAuth: options.disableAuth === true, dateMs: Date.now() };
      const written = await writeEtcdSnapshot(target, source.content(), settings, line);
      line.clear();
      const text = `converted ${name} to ${file}, ${formatBytes(written.sizeBytes)} in etcd's format\n`;
      return cli.print(options, { file, ...written }, text + describeForEtcd(written));
    }
    const index = source.kind === 'moment' ? source.moment.point.index : undefined;
    const { sizeBytes, digest } = await saveContent(new NodeFileSystem(), target, source, index);
    line.clear();
    const json = { file, format: 'quorate', sizeBytes, digest };
    const text = `converted ${name} to ${file}, ${formatBytes(sizeBytes)} in Quorate's format\n`;
    if (source.kind !== 'etcd') return cli.print(options, json, text);
    const etcd = await source.etcd.summary();
    warnAbout(etcd, cli.context);
    return cli.print(options, { ...json, etcd }, text + describeEtcdData(etcd));
  });
}

function isSameFile(first: string, second: string): boolean {
  const [a, b] = [first, second].map((path) => statSync(path, { bigint: true, throwIfNoEntry: false }));
  return a !== undefined && a.dev === b?.dev && a.ino === b.ino;
}
