import { readdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { DataDirectory } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import type { BackupOptions } from '../backup/backup-options.ts';
import { messageOf } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { type Comparison, compareCopies, type LogCopy } from './position.ts';
import { readDirectory } from './read-directory.ts';

export type CompareOptions = BackupOptions & { readonly backupUrl?: string };

/** In a larger folder, only so many directories are looked at for other members. */
const neighboursMax = 1000;

/** Compares data directories with each other, and with the backup if the options name one. */
export async function compareDirectories(
  paths: readonly string[],
  options: CompareOptions,
  context: Context,
): Promise<Comparison> {
  const copies: LogCopy[] = [];
  for (const path of paths) copies.push(await readDirectory(resolve(context.directory, path), path));
  return compareWithBackup(copies, options, context);
}

/**
 * Compares a data directory, which is the first copy of the result, with the backup and with the directories of its cluster in the
 * same folder. The user has not named those, so one that cannot be read gives only a note.
 */
export async function compareWithNeighbours(
  path: string,
  options: CompareOptions,
  context: Context,
): Promise<Comparison> {
  const own = await readDirectory(path, path);
  const neighbours: LogCopy[] = [];
  const notes = [...own.notes];
  for (const other of await findNeighbours(path, own.clusterId)) {
    try {
      neighbours.push(await readDirectory(other, other));
    } catch (error) {
      notes.push(`${other} was not compared: ${messageOf(error)}`);
    }
  }
  return compareWithBackup([{ ...own, notes }, ...neighbours], options, context);
}

async function findNeighbours(path: string, clusterId: bigint): Promise<string[]> {
  const fileSystem = new NodeFileSystem();
  // The folder, and most directories in it, may belong to other users and programs.
  const entries = await readdir(dirname(path), { withFileTypes: true }).catch(() => []);
  const found: string[] = [];
  for (const entry of entries.filter((each) => each.isDirectory()).slice(0, neighboursMax)) {
    const other = join(dirname(path), entry.name);
    const identity = await DataDirectory.identityOf(fileSystem, other).catch(() => null);
    if (other !== path && identity?.clusterId === clusterId) found.push(other);
  }
  return found.toSorted();
}

async function compareWithBackup(
  directories: readonly LogCopy[],
  options: CompareOptions,
  context: Context,
): Promise<Comparison> {
  if (options.backupUrl === undefined) return compareCopies(directories);
  const { readBackup } = await import('./read-backup.ts');
  const chains = await readBackup(options.backupUrl, options, directories, context);
  return compareCopies([...directories, ...chains]);
}
