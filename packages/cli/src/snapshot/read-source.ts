import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { findEtcdFile } from '@quorate/backup/files';
import type { Target } from '@quorate/backup/reader';
import { openSource, type Source, type SourceLocation } from '@quorate/backup/source';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { NodeFileSystem } from '@quorate/storage/node';
import type { SourceOptions } from '../backup/backup-options.ts';
import { openReader } from '../backup/open-reader.ts';
import { parseTime } from '../backup/parse-time.ts';
import { usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import { parseCount } from '../format/units.ts';
import { transfer } from '../transfer.ts';
import { expectFile } from './file-names.ts';

type SourceRequest = {
  /** A path or a URL, as the user wrote it. */
  readonly name: string;
  readonly options: SourceOptions;
  /** What the command writes, for errors. */
  readonly output: string;
  /** The member that a restore creates. */
  readonly configuration?: ServerConfiguration;
};

export type Reading = {
  readonly source: Source;
  readonly target: Target;
  readonly line: ProgressLine;
  readonly signal: AbortSignal;
  /** Prints a warning, and adds it to `warnings`. */
  readonly warn: (message: string) => void;
  readonly warnings: readonly string[];
};

export function isUrl(name: string): boolean {
  return /^\s*(?:file:\/|[a-z]\w+:\/\/)/i.test(name);
}

/** Opens what a command names as its source, and runs `work` as a `transfer`. */
export function readSource<Result>(
  { name, options, output, configuration }: SourceRequest,
  context: Context,
  work: (reading: Reading) => Promise<Result>,
): Promise<Result> {
  const target = targetOf(options);
  const place = { name: output, buildsStateThere: configuration !== undefined };
  return transfer(place, context, async ({ line, signal }) => {
    const warnings: string[] = [];
    const warn = (message: string): void => {
      line.clear();
      context.stderr.write(`warning: ${message}\n`);
      warnings.push(message);
    };
    const location = isUrl(name)
      ? { reader: await openReader(name, options, context, signal, configuration), target }
      : await locateFile(name, options, context);
    await using source = await openSource(location, {
      progress: (portion, step) => line.update(portion, step),
      warn,
    });
    if (source.kind === 'snapshot' && source.name !== resolve(context.directory, name)) {
      context.stderr.write(`The newest snapshot in ${name} is ${basename(source.name)}.\n`);
    }
    return await work({ source, target, line, signal, warn, warnings });
  });
}

async function locateFile(name: string, options: SourceOptions, context: Context): Promise<SourceLocation> {
  const [fileSystem, path] = [new NodeFileSystem(), resolve(context.directory, name)];
  if (!existsSync(path)) expectFile(name, context);
  if ((await findEtcdFile(fileSystem, path)) === null && statSync(path).isDirectory()) {
    const names = readdirSync(path);
    if (names.some((each) => /^[0-9a-f]{16}$/.test(each))) {
      throw usageError(`${name} has a continuous backup`, `Write ${pathToFileURL(path).href}`);
    }
    if (!names.some((each) => each.endsWith('.snapshot'))) expectFile(name, context);
  }
  const choice = (['at', 'revision', 'index', 'cluster', 'chain'] as const).find((key) => key in options);
  if (choice !== undefined) {
    throw usageError(
      `--${choice} needs the URL of a continuous backup`,
      'A snapshot has one state: name its file.',
    );
  }
  return { fileSystem, path };
}

function targetOf({ at, revision, index }: SourceOptions): Target {
  if ([at, revision, index].filter((value) => value !== undefined).length > 1) {
    throw usageError('give only one of --at, --revision and --index');
  }
  if (at !== undefined) return { kind: 'time', wallMs: parseTime('--at', at) };
  if (revision !== undefined) return { kind: 'revision', revision: parseCount('--revision', revision, 1) };
  return index === undefined ? { kind: 'newest' } : { kind: 'index', index: parseCount('--index', index) };
}
