import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { extendLineage, termStartIn } from '@quorate/kv';
import type { Lineage } from '@quorate/protocol';
import { toLogIndex } from '@quorate/raft';
import { DataDirectory, findLog, inspectLog, SnapshotFile, StorageError } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { CliError, messageOf } from '../cli-error.ts';
import type { LogCopy } from './position.ts';
import {
  lineageInSegments,
  lineageInSnapshot,
  lineageInSqlite,
  type StoredLineage,
} from './stored-lineage.ts';

type LogImage = Awaited<ReturnType<typeof findLog>>['image'];

const fileSystem = new NodeFileSystem();
const attemptsMax = 5;

/**
 * Reads how far the log in a data directory goes. It takes no lock and changes no data, so the member may run. `source` is the
 * user's name for `path`. Rejects with a CliError or a StorageError.
 */
export async function readDirectory(path: string, source: string): Promise<LogCopy> {
  const identity = await DataDirectory.identityOf(fileSystem, path);
  if (identity === null) throw new CliError(`${source} is no data directory of a member`);
  const image = await readLog(join(path, 'log'), source);
  const { entries, hardState } = image;
  const snapshot = await openNewestSnapshot(join(path, 'snapshot'));
  try {
    const { index = toLogIndex(0), term = 0 } = snapshot?.header.description ?? {};
    // A member that was stopped while it installed a snapshot replaces its log with it at the next start.
    const isReplaced = index >= entries.firstIndex && entries.termAt(index) !== term;
    const termAt = (at: number): number | null => {
      if (isReplaced) return at === index ? term : null;
      return entries.termAt(toLogIndex(at));
    };
    const lastIndex = isReplaced ? index : entries.lastIndex;
    const removedIndex = isReplaced ? index : entries.firstIndex - 1;
    const notes: string[] = [];
    const stored = await readStored(path, snapshot, removedIndex).catch((error: unknown) => {
      notes.push(`Only the log of ${source} was checked for another branch: ${messageOf(error)}.`);
      return { appliedIndex: removedIndex, lineage: { starts: [], isPartial: true } };
    });
    if (existsSync(join(path, 'durability'))) {
      notes.push(
        `${source} has a durability log, whose nilext writes no position counts. A recovery from it keeps them, and a backup may lack them.`,
      );
    }
    return {
      kind: 'directory',
      source,
      member: identity.name,
      clusterId: identity.clusterId,
      historyId: identity.history?.id,
      lastTerm: termAt(lastIndex) ?? 0,
      lastIndex,
      commitIndex: Math.max(hardState.commit, index, removedIndex),
      lineage: await addLoggedStarts(stored, join(path, 'log'), termAt),
      termAt,
      notes,
    };
  } finally {
    await snapshot?.close();
  }
}

/** A write that is under way looks like damage. But real damage is at the same offset each time. */
async function readLog(directory: string, source: string): Promise<LogImage> {
  let lastFailure: string | null = null;
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    try {
      return (await findLog(fileSystem, directory)).image;
    } catch (error) {
      if (!(error instanceof StorageError) || error.message === lastFailure) throw error;
      lastFailure = error.message;
    }
  }
  throw new CliError(`the log of ${source} keeps changing`, { hint: 'Stop its member first.' });
}

/** `SnapshotDirectory.open` would remove the file that a running member is writing. */
async function openNewestSnapshot(directory: string): Promise<SnapshotFile | null> {
  const names = existsSync(directory) ? await readdir(directory) : [];
  const newest = names
    .filter((name) => name.endsWith('.snapshot'))
    .toSorted()
    .at(-1);
  return newest === undefined ? null : SnapshotFile.open(fileSystem, join(directory, newest));
}

/** The lineage of the entries that the log no longer has. Rejects if it cannot be read. */
async function readStored(
  path: string,
  snapshot: SnapshotFile | null,
  removedIndex: number,
): Promise<StoredLineage> {
  if (removedIndex === 0) return { appliedIndex: 0, lineage: { starts: [], isPartial: false } };
  if (snapshot !== null && snapshot.header.description.index >= removedIndex)
    return lineageInSnapshot(snapshot.content());
  const file = join(path, 'state', 'store.sqlite');
  const has = (name: string): boolean => existsSync(join(path, 'state', name));
  const hasSegments = has('segments.manifest') && !has('discard-segments');
  if (!hasSegments && (!existsSync(file) || has('discard-sqlite')))
    throw new Error('it has no snapshot, and no database of the engine sqlite or segments');
  const stored = await (hasSegments ? lineageInSegments(join(path, 'state')) : lineageInSqlite(file));
  if (stored.appliedIndex < removedIndex) throw new Error('its state machine is older than its log');
  return stored;
}

async function addLoggedStarts(
  stored: StoredLineage,
  directory: string,
  termAt: LogCopy['termAt'],
): Promise<Lineage> {
  let { lineage } = stored;
  for await (const { entry } of inspectLog({ fileSystem, directory })) {
    if (entry?.kind !== 'command' || entry.index <= stored.appliedIndex) continue;
    // The files also have the entries that a later leader has replaced.
    const start = termAt(entry.index) === entry.term ? termStartIn(entry.data) : null;
    if (start !== null) lineage = extendLineage(lineage, start);
  }
  return lineage;
}
